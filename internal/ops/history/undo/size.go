// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"fmt"

	"paddock/internal/ops/znodes/subtree"
)

const (
	defaultMaxBuffer = 0xfffff // a server's jute.maxbuffer
	requestFraming   = 64      // the part of jute.maxbuffer that is left for a request's header
	usualRequest     = defaultMaxBuffer - requestFraming
	maxOtherValues   = 16e6 // bytes of an atomic plan beyond its largest value; more would stall the servers
	repeatsPerRaise  = 1000 // bytes of repeated values for each unit of MaxRaise: 1 GB by default
)

// chooseSizes sets the limits of a transaction.
func (p *Plan) chooseSizes() {
	largest, accepted := p.largestValue(), max(1, p.opt.MaxBuffer-requestFraming)
	switch {
	case p.opt.MaxRequest > 0:
		p.MaxRequest = p.opt.MaxRequest
	case p.opt.MaxBuffer == 0:
		p.MaxRequest = subtree.MaxRequest
	case largest > subtree.MaxRequest: // only a larger value proves that all servers have a raised limit
		p.MaxRequest = min(accepted, largest+maxOtherValues)
	default:
		p.MaxRequest = min(accepted, usualRequest)
	}
	// The room that a user has allowed for a large value must not fill with small operations.
	p.MaxOverhead = min(p.MaxRequest, max(usualRequest, p.opt.MaxRequest-largest))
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
	default:
		remedy += fmt.Sprintf(", or --max-raise %d if the disks have room", e.Bytes/repeatsPerRaise+1)
	}
	return fmt.Sprintf("raising the versions of large znodes would write %s of repeated values "+
		"to the transaction log of every server, which exceeds the limit: %s %s",
		subtree.FormatSize(e.Bytes), e.verb, remedy)
}

// checkRepeats returns a *RepeatError if the plan needs one.
func (p *Plan) checkRepeats() error {
	limit := repeatsPerRaise * float64(max(p.opt.MaxRaise, subtree.DefaultMaxRaise))
	bytes := p.RepeatedBytes(p.MaxRequest, p.MaxOverhead)
	if float64(bytes) <= limit {
		return nil
	}
	e := &RepeatError{Bytes: bytes, verb: p.advise("add", "run paddock undo with")}
	largest, known := p.largestValue(), p.opt.MaxBuffer
	safe := largest + subtree.MaxRequest // a larger size would raise MaxOverhead
	sizes := []int{min(known-requestFraming, safe)}
	if known < largest { // the servers have accepted that value, so a smaller limit is not theirs
		sizes = []int{usualRequest, safe}
	}
	for _, size := range sizes {
		if float64(p.RepeatedBytes(size, usualRequest)) <= limit {
			e.MaxRequest, e.unverified = size, known < largest
			break
		}
	}
	return e
}
