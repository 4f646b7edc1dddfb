// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testutil"
	"paddock/proto"
)

// slowRig returns a client of a server that logs requests of a second or more.
func slowRig(t *testing.T) (*peer, *testutil.Log) {
	log := new(testutil.Log)
	r := newRig(t, func(o *Options) { o.SlowRequest, o.Logger = time.Second, slog.New(slog.NewTextHandler(log, nil)) })
	time.Sleep(time.Minute)
	return r.connect(), log
}

// slowly sends requests, and commits their writes after so long.
func (w *peer) slowly(flush time.Duration, list ...step) {
	go func() {
		for _, s := range list {
			w.send(s.op, s.rec)
		}
		w.end()
	}()
	time.Sleep(flush)
	w.commitAll()
	synctest.Wait()
}

func TestSlowRequestLog(t *testing.T) {
	const secret = "hunter2"
	write := set("/", secret, -1)
	for _, tc := range []struct {
		name string
		run  func(w *peer)
		want [][]string // parts of each line
	}{
		{"a quick write and read", func(w *peer) { w.slowly(999*time.Millisecond, write, get("/", false)) }, nil},
		{"a slow flush", func(w *peer) { w.slowly(2*time.Second, write) }, [][]string{{
			`level=WARN msg="slow request" op=setData path=/ session=0x1`,
			"peer=127.0.0.1:1 result=ok request_bytes=32 reply_bytes=88 took=2s queue=0s prepare=0s replicate=2s apply=0s reply=0s"}}},
		{"a read and a ping behind it", func(w *peer) { w.slowly(time.Second, write, get("/none", false), step{proto.OpPing, noFields}) }, [][]string{
			{"op=getData path=/none", `result="no such znode"`, "took=1s queue=0s session_queue=1s build=0s"}, {"op=setData"}}},
		{"a multiRead behind it", func(w *peer) {
			w.slowly(time.Second, write, step{proto.OpMultiRead, steps{get("/zookeeper", false), get("/", false)}})
		}, [][]string{{"op=setData"}, {"op=multiRead path=/zookeeper steps=2", "session_queue=1s"}}},
		{"a read at a limit", func(w *peer) {
			w.p.SetLimits(Options{SlowRequest: time.Second, Limits: Limits{ThrottleMax: 1}})
			w.slowly(3*time.Second, write, get("/", false))
		}, [][]string{{"op=setData"}, {"op=getData", "took=3s queue=3s session_queue=0s"}}},
		{"a multi with a long path", func(w *peer) { w.slowly(time.Second, all(set("/"+strings.Repeat("n", 5000), secret, -1), write)) },
			[][]string{{"op=multi path=/" + strings.Repeat("n", slowPathBytes-1) + "... steps=2"}}},
		{"a write that is never answered", func(w *peer) {
			w.send(write.op, write.rec)
			w.end()
			time.Sleep(5 * time.Second)
			w.p.DisconnectAll()
		}, [][]string{{"op=setData", `result="connection lost before the reply"`, "reply_bytes=0 took=5s queue=0s replicate=5s"}}},
		{"switched off", func(w *peer) {
			w.p.SetLimits(Options{})
			w.slowly(time.Minute, write)
		}, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				w, log := slowRig(t)
				tc.run(w)
				if n := len(log.Lines("slow request")); n != len(tc.want) || w.p.counts.SlowRequests.Load() != int64(n) || len(log.Lines(secret)) > 0 {
					t.Errorf("%d requests are counted, want %d and no data:\n%s", w.p.counts.SlowRequests.Load(), len(tc.want), log)
				}
				for _, parts := range tc.want {
					if len(log.Lines(parts...)) != 1 {
						t.Errorf("no line has %q:\n%s", parts, log)
					}
				}
			})
		})
	}
}

func TestSlowRequestLogIsBounded(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		w, log := slowRig(t)
		var flood []step
		for range slowLinesPerSecond + 15 {
			flood = append(flood, set("/", "", -1))
		}
		w.slowly(2*time.Second, flood...)
		w.slowly(2*time.Second, flood[0])
		if len(log.Lines("slow request")) != slowLinesPerSecond+1 || len(log.Lines("similar_lines_left_out=15")) != 1 {
			t.Errorf("the log:\n%s", log)
		}
		if n := w.p.counts.SlowRequests.Load(); n != int64(len(flood)+1) {
			t.Errorf("%d requests are counted", n)
		}
	})
}
