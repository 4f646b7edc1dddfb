// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"
	"testing"
	"time"

	"paddock/internal/config/limit"
	"paddock/internal/security/acl"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// dyingLink is that of a client whose host acknowledges until it dies.
type dyingLink struct {
	*peer
	dies time.Duration
}

func (l dyingLink) Silence(time.Duration) time.Duration { return max(0, l.p.now()-l.dies) }

// The client has sent requests for more than a minute. Neither their wait nor their service is a sign of life.
func TestHeldSessionLastsWhileItsHostIsHeard(t *testing.T) {
	const timeout, dies = 4 * time.Second, 20 * time.Second
	for name, rate := range map[string]int64{"long waits": 1, "short waits": 1000} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				r := newRig(t, func(o *Options) {
					o.Tick, o.MinSessionTimeout, o.MaxSessionTimeout = 100*time.Millisecond, timeout, timeout
					who := acl.ID{Scheme: limit.Path, ID: "/"}
					o.Rules = []limit.Rule{{Name: "app", Who: who, Bytes: rate, Connections: limit.Unlimited}}
				})
				w := r.connect()
				w.c.link = dyingLink{w, dies}
				read := get("/", false)
				for range rate + 1 {
					if !w.hung {
						w.send(read.op, read.rec)
					}
				}
				ended := r.p.now()
				if r.p.counts.Expired.Load() != 1 || ended < dies+timeout || ended > dies+timeout+time.Second/2 {
					t.Errorf("the hold ends at %v, with %d expired sessions", ended, r.p.counts.Expired.Load())
				}
			})
		})
	}
}

// A learner's report has no time, so each one gives the session a whole timeout.
func TestSignOfLifeIsReportedOnce(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newRig(t, nil)
		w := r.connect()
		w.c.link = dyingLink{w, time.Second}
		for i, want := range []int{1, 0, 0} {
			time.Sleep(time.Second)
			w.c.touchIfHeard()
			if got := r.p.leases.Touches(r.p.now()); len(got) != want {
				t.Errorf("report %d is %v", i, got)
			}
		}
	})
}

// FuzzCensus checks that the counts do not depend on how the bytes are cut.
func FuzzCensus(f *testing.F) {
	ping, end := frameOf(proto.XidPing, proto.OpPing, noFields), frameOf(2, proto.OpCloseSession, noFields)
	disguised := set("/a", string(withLengths(ping, end)), -1)
	stream := withLengths(ping, frameOf(1, disguised.op, disguised.rec), ping)
	var got frameCounter
	got.count(stream)
	if got.frames != 3 || got.pings != 2 || got.closes {
		f.Errorf("the census is %+v", got)
	}
	for step := range uint8(20) {
		f.Add(slices.Concat(stream, withLengths(end), []byte("\xff\xff\xff\xff12345678")), step)
	}
	f.Fuzz(func(t *testing.T, stream []byte, step uint8) {
		var whole, pieces frameCounter
		whole.count(stream)
		for piece := range slices.Chunk(stream, 1+int(step)) {
			pieces.count(piece)
		}
		if whole != pieces {
			t.Errorf("%+v at once, %+v in pieces", whole, pieces)
		}
	})
}
