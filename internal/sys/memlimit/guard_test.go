// SPDX-License-Identifier: Apache-2.0

package memlimit

import (
	"testing"
	"time"
)

func TestGuard(t *testing.T) {
	for _, c := range []struct {
		name, env string
		freeMiB   []int64
		want      error
	}{
		{"a tree takes most of its machine", "", []int64{4000, 2000, 500}, nil},
		{"a small tree in a small container", "", []int64{40, 38}, nil},
		{"too little to begin", "", []int64{30}, ErrLow},
		{"nearly all is gone", "1GiB", []int64{4000, 400}, ErrLow},
		{"the failed load has freed its tree", "", []int64{4000, 400, 4000}, ErrLow},
		{"turned off", "off", []int64{1}, nil},
	} {
		t.Setenv("GOMEMLIMIT", c.env)
		var g Guard
		var err error
		for _, free := range c.freeMiB {
			g.Available, g.looked = func() int64 { return free << 20 }, time.Time{}
			err = g.Check()
		}
		if err != c.want {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
	}
}
