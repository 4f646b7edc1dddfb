// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"strconv"
	"testing"

	"paddock/proto"
)

// The servers of zktest share a process, and their zxids are often equal.
func TestServersShareNoStates(t *testing.T) {
	const znodes = 3000 // more than inflight.spare keeps
	setAll := func(f *inflight, zxid proto.Zxid) {
		for i := range znodes {
			path, hash := "/"+strconv.Itoa(i), uint32(i)
			old, _ := f.lookup(path, hash)
			old.hash = hash
			f.set(path, &old, &state{exists: true, zxid: zxid})
		}
	}
	var one, other inflight
	one.init()
	other.init()

	setAll(&one, 1)
	one.begin()
	setAll(&one, 2)
	one.rollback()
	one.forget(1) // frees the states, to which the failed multi's touches still point
	setAll(&other, 2)
	one.forget(2)

	if one.states.n != 0 {
		t.Errorf("the first server has %d states left", one.states.n)
	}
	for i := range znodes {
		if s, ok := other.lookup("/"+strconv.Itoa(i), uint32(i)); !ok || s.zxid != 2 {
			t.Fatalf("the other server has lost the state of /%d", i)
		}
	}
}
