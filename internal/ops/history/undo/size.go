// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"fmt"

	"paddock/internal/ops/znodes/subtree"
)

const (
	defaultMaxBuffer = 0xfffff // a server's jute.maxbuffer
	requestFraming   = 64      // the part of jute.maxbuffer that is left for a request's header
	maxOverhead      = 16e6    // bytes of a request beyond its largest value; more would stall the servers
	repeatsPerRaise  = 1000    // bytes of repeated values for each unit of MaxRaise: 1 GB by default
)

// requestSize returns the size of a transaction for a server with this jute.maxbuffer, which is 0 if unknown.
func (p *Plan) requestSize(maxBuffer int) int {
	if maxBuffer == 0 {
		return subtree.MaxRequest
	}
	return max(1, min(maxBuffer-requestFraming, p.largestValue()+maxOverhead))
}

func (p *Plan) largestValue() (size int) {
	for _, w := range p.Writes {
		if w.Create || w.Sets > 0 {
			size = max(size, len(w.Data))
		}
	}
	return size
}

// A RepeatError refuses a plan that would write large values too many times.
type RepeatError struct {
	Bytes      int64
	MaxRequest int // a size that avoids the error, or 0

	unverified bool // the servers may not accept MaxRequest
	verb       string
}

func (e *RepeatError) Error() string {
	remedy := "--no-versions"
	switch {
	case e.unverified:
		remedy = fmt.Sprintf("--max-request %d if the servers' jute.maxbuffer is larger, or else %s", e.MaxRequest, remedy)
	case e.MaxRequest > 0:
		remedy = fmt.Sprintf("--max-request %d, or %s", e.MaxRequest, remedy)
	}
	return fmt.Sprintf("raising the versions of large znodes would write %s of repeated values "+
		"to the transaction log of every server, which exceeds the limit: %s %s",
		subtree.FormatSize(e.Bytes), e.verb, remedy)
}

// checkRepeats returns a *RepeatError if the plan needs one.
func (p *Plan) checkRepeats() error {
	limit := repeatsPerRaise * float64(max(p.opt.MaxRaise, subtree.DefaultMaxRaise))
	fits := func(size int) bool { return float64(p.RepeatedBytes(size)) <= limit }
	if fits(p.MaxRequest) {
		return nil
	}
	e := &RepeatError{Bytes: p.RepeatedBytes(p.MaxRequest), verb: p.advise("add", "run paddock undo with")}
	largest, known := p.largestValue(), p.opt.MaxBuffer
	sizes := []int{p.requestSize(known)}
	if known < largest { // the servers have accepted that value, so a smaller limit is not theirs
		sizes = []int{p.requestSize(defaultMaxBuffer), largest + subtree.MaxRequest, largest + maxOverhead}
	}
	for _, size := range sizes {
		if fits(size) {
			e.MaxRequest, e.unverified = size, known < largest
			break
		}
	}
	return e
}
