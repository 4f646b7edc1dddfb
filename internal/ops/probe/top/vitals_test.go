// SPDX-License-Identifier: Apache-2.0

package top

import (
	"fmt"
	"testing"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/wordstest"
)

func TestVitals(t *testing.T) {
	poll := 0
	zxids := map[string]string{"leader": "0x200000010", "behind": "0x20000000b", "ahead": "0x200000011", "old": "0x100000500"}
	c := words.Client{Timeout: time.Minute, Dial: wordstest.Dial(func(addr, word string) string {
		switch {
		case addr == "down":
			return ""
		case word == "mntr":
			return fmt.Sprintf("zk_cnt_readlatency\t%d\nzk_sum_readlatency\t%d\nzk_cnt_updatelatency\t0\nzk_sum_updatelatency\t0\n"+
				"zk_cnt_fsynctime\t%d\nzk_sum_fsynctime\t%d\n", 10*poll, 20*poll, 100+4*poll, 900+12*poll)
		case addr == "leader":
			return "Mode: leader\nConnections: 3\nZxid: " + zxids[addr]
		}
		return "Mode: follower\nConnections: 1\nZxid: " + zxids[addr]
	})}
	p := New(c, []string{"leader", "behind", "ahead", "old", "down"})
	if first := p.Vitals(t.Context())[0]; first.Requests.Known() || first.FlushMs.Known() || first.Connections != 2 {
		t.Errorf("the first poll: %+v", first)
	}
	for began := time.Now(); time.Since(began) == 0; { // a coarse clock would give no rate
	}
	poll++
	got := ""
	for _, v := range p.Vitals(t.Context()) {
		got += fmt.Sprintf("%v %.1f %.1f, ", v.Lag, v.LatencyMs, v.FlushMs)
	}
	if want := "0 2.0 3.0, 5 2.0 3.0, 0 2.0 3.0, 16 2.0 3.0, NaN NaN NaN, "; got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}
