// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"

	"paddock/proto"
)

func TestAdmissionCountsARequestOnce(t *testing.T) {
	opt := Options{Limits: Limits{LargeThreshold: 100, LargeMax: 1000}}
	var a admission
	a.init(&opt)
	write := func(size int) *queuedRequest {
		return &queuedRequest{request: request{operation: lookup(proto.OpSetData), body: make([]byte, size-headerLen)}}
	}
	first := write(600)
	a.countLarge(first)
	a.count(first)
	for size, want := range map[int]bool{100: true, 400: true, 401: false} {
		if got := a.largeFits(&opt.Limits, &write(size).request); got != want {
			t.Errorf("%d bytes fit beside 600 of 1000: %t", size, got)
		}
	}
	if !a.outstanding.reached(1) {
		t.Error("the write is not in flight")
	}
	a.uncount(first)
	a.uncount(first)
	if n, bytes := a.outstanding.n.Load(), a.largeBytes.Load(); n != 0 || bytes != 0 {
		t.Errorf("%d requests and %d bytes are left", n, bytes)
	}
}
