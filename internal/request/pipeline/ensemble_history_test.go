// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// TestEnsembleHistory plays random histories: clients come, go and move, messages
// are delayed, elections lose proposals, links break, servers load snapshots.
// ensemble_verdict_test.go has what must hold at the end. A seed repeats its history.
func TestEnsembleHistory(t *testing.T) {
	first := testutil.Seed(t)
	for i := range testutil.Sample(1, 4) {
		seed := first + uint64(i)
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			playHistory(t, seed, 4000)
		})
	}
}

// FuzzEnsembleHistory looks for a history that breaks a promise.
func FuzzEnsembleHistory(f *testing.F) {
	f.Add(uint64(1))
	f.Fuzz(func(t *testing.T, seed uint64) { playHistory(t, seed, 400) })
}

type history struct {
	*ensemble
	*rand.Rand
	localSessions bool // at any server
	players, live []*player
	unjoined      []*server // since the last election
}

// player is a client of a history.
type player struct {
	*client
	sent  []sentRequest
	rearm *proto.SetWatches // to be sent first
}

type sentRequest struct {
	xid       int32
	write     bool
	committed proto.Zxid // when it was sent
}

const reaperPeriod = 10 * time.Millisecond

func playHistory(t *testing.T, seed uint64, events int) {
	h := &history{Rand: rand.New(rand.NewPCG(seed, 7))}
	local, upgrading := max(0, h.IntN(12)-4), h.IntN(4) > 0 // local has a bit for each server
	h.localSessions = local != 0
	h.ensemble = newEnsemble(t, func(o *pipeline.Options) {
		o.LocalSessions, o.LocalUpgrades = local>>(o.ServerID-1)&1 == 1, upgrading
		o.ContainerPeriod, o.ContainerUnused, o.ContainerMax = reaperPeriod, reaperPeriod, int(time.Minute/reaperPeriod)
	})
	for range 6 {
		h.connect(proto.ConnectRequest{})
	}
	for range events {
		if h.event(); t.Failed() {
			t.Fatalf("seed %d", seed)
		}
		if h.IntN(2) == 0 {
			h.clock.advance(0) // the servers' goroutines may be late too
		}
	}
	h.joinAll()
	h.settle()
	for _, p := range h.players {
		if p.disconnected.Load() {
			p.close()
		}
	}
	h.checkConsistent()
	for _, p := range h.players {
		if !p.closed && !p.conn.Gone() && p.established() {
			h.send(p, parse("getData /"), false) // all events must come before this reply
		}
	}
	h.settle()
	h.verdict()
	t.Logf("local sessions %03b, upgrading %t: %d connections, %d transactions, %d epochs", local, upgrading, len(h.players), len(h.log), h.epoch>>32)
}

func (h *history) event() {
	p, s := h.live[h.IntN(len(h.live))], h.anyServer()
	switch k := h.IntN(1000); {
	case p.disconnected.Load():
		p.close()
		h.reconnect(p)
	case k < 550:
		for range 1 + h.IntN(4) {
			h.sendAny(p)
		}
	case k < 800:
		s.deliverToLeader(h.IntN(6))
		if h.IntN(2) == 0 {
			h.commit(h.IntN(6))
			h.confirmQuorum()
		}
		h.anyServer().deliverFromLeader(h.IntN(6))
	case k < 900:
		h.settle()
	case k < 935 && !p.established(): // the next three need a session
	case k < 920:
		if h.IntN(2) == 0 { // else the old connection lingers
			p.close()
		}
		h.reconnect(p)
	case k < 930:
		if p.conn.Waiting() < 20 {
			h.send(p, parse("closeSession"), true)
			h.retire(p)
			h.connect(proto.ConnectRequest{})
		}
	case k < 935:
		h.expire(p.client)
	case k < 945:
		h.clock.advance(reaperPeriod)
	case k < 960:
		h.beginElection(h.IntN(len(h.log) - h.committed + 1))
		h.sendSome()
		h.lead(s, 0)
		h.unjoined = without(h.servers, s)
		if h.IntN(2) == 0 {
			h.joinAll()
		}
	case k < 975:
		if s != h.leader {
			s.loseLeader()
			h.sendSome()
			if h.IntN(3) == 0 {
				s.loadSnapshotOf(h.leader)
			}
			s.join()
			h.unjoined = without(h.unjoined, s)
		}
	default:
		h.joinAll()
	}
}

func without[T comparable](list []T, x T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(y T) bool { return y == x })
}

func (h *history) joinAll() {
	for _, s := range take(&h.unjoined, all) {
		s.join()
	}
}

func (h *history) connect(q proto.ConnectRequest) *player {
	p := &player{client: h.anyServer().connect(q)}
	h.players, h.live = append(h.players, p), append(h.live, p)
	return p
}

func (h *history) retire(p *player) { h.live = without(h.live, p) }

// reconnect replaces a connection. The new one resumes the session, if there is one.
func (h *history) reconnect(old *player) {
	h.retire(old)
	if old.receive(); old.session() == 0 {
		h.connect(proto.ConnectRequest{})
		return
	}
	var seen int64
	if old.rearm != nil {
		seen = old.rearm.RelativeZxid
	}
	for _, r := range old.received {
		seen = max(seen, int64(r.zxid))
	}
	p := h.connect(proto.ConnectRequest{SessionID: old.session(), Passwd: old.hello.Passwd, LastZxidSeen: seen})
	p.xid = old.xid
	p.rearm = &proto.SetWatches{RelativeZxid: seen, Data: h.paths(4), Exist: h.paths(2), Child: h.paths(4)}
}

func (h *history) send(p *player, q request, write bool) {
	sent := sentRequest{xid: p.send(q), write: write}
	if h.committed > 0 {
		sent.committed = h.log[h.committed-1].Zxid
	}
	p.sent = append(p.sent, sent)
}

func (h *history) sendSome() {
	for range h.IntN(4) {
		h.sendAny(h.live[h.IntN(len(h.live))])
	}
}

func (h *history) sendAny(p *player) {
	if !p.established() || p.disconnected.Load() || p.conn.Waiting() > 20 { // a longer queue would block the reader
		return
	}
	if p.rearm != nil {
		h.send(p, request{op: proto.OpSetWatches, body: jute.Marshal(p.rearm)}, false)
		p.rearm = nil
	}
	switch k := h.IntN(100); {
	case k < 10:
		h.send(p, parse("sync /"), false)
	case k < 40:
		h.send(p, parse(h.oneOf("getData ", "exists ", "getChildren2 ")+h.path()+h.oneOf("", " watch")), false)
	case k < 41:
		h.send(p, parse("addWatch "+h.path()+h.oneOf("", " recursive")), false)
	default:
		h.send(p, parse(h.write(false)), true)
	}
}

// write returns a write that has a fair chance to succeed.
func (h *history) write(inMulti bool) string {
	path, version := h.path(), h.oneOf("", fmt.Sprint(" version=", h.IntN(4)))
	data := fmt.Sprintf(" %q", strings.Repeat("x", h.IntN(50)))
	switch k := h.IntN(100); {
	case k < 35:
		return "create " + path + data + h.oneOf("", " ephemeral") + h.oneOf("", " sequential")
	case k < 40:
		return "create2 " + path + data
	case k < 45:
		return "createContainer " + path
	case k < 48:
		return "createTTL " + path + h.oneOf(" ttl=10", " ttl=500000000000")
	case k < 68:
		return "delete " + path + version
	case k < 69:
		return "setData /" + data + version
	case k < 80:
		return "setData " + path + data + version
	case k < 85 && inMulti:
		return "check " + path + version
	case k < 85:
		return "setACL " + path + version // stays open, so that every watcher gets every event
	case inMulti:
		return "setData " + path
	}
	steps := make([]string, h.IntN(5))
	for i := range steps {
		steps[i] = h.write(true)
	}
	return "multi " + strings.Join(steps, ", ")
}

func (h *history) anyServer() *server          { return h.servers[h.IntN(len(h.servers))] }
func (h *history) oneOf(list ...string) string { return list[h.IntN(len(list))] }

func (h *history) path() (path string) {
	for range 1 + h.IntN(3) {
		path += h.oneOf("/a", "/b", "/c", "/d")
	}
	return path
}

// paths returns fewer than n paths.
func (h *history) paths(n int) []string {
	list := make([]string, h.IntN(n))
	for i := range list {
		list[i] = h.path()
	}
	return list
}
