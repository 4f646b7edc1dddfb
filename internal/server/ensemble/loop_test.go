// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/request/pipeline"
	"paddock/internal/security/acl"
	"paddock/internal/server/replica"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// scripted is a peer that does what a test says: the first answer whose when
// holds of an event is given, once. It wakes every 10 ms.
type scripted struct {
	mu      sync.Mutex
	answers []answer
	seen    []zab.Event
	ticking func() // runs in the next Tick, after which the peer sleeps
	asleep  bool
}

type answer struct {
	when func(zab.Event) bool
	out  zab.Out
}

func (s *scripted) Step(now time.Duration, ev zab.Event) *zab.Out {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, tick := ev.(zab.Tick); !tick {
		s.seen = append(s.seen, ev)
	} else if s.ticking != nil {
		s.ticking()
		s.ticking, s.asleep = nil, true
	}
	out := new(zab.Out)
	for i, a := range s.answers {
		if a.when(ev) {
			out = &a.out
			s.answers = slices.Delete(s.answers, i, i+1)
			break
		}
	}
	out.Wake = now + 10*time.Millisecond
	if s.asleep {
		out.Wake = now + time.Hour
	}
	return out
}

// then adds an answer to the next event of type E for which ok, if not nil, holds.
func then[E zab.Event](s *scripted, ok func(E) bool, out zab.Out) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answers = append(s.answers, answer{func(ev zab.Event) bool { e, is := ev.(E); return is && (ok == nil || ok(e)) }, out})
}

// driverRig is a driver of a scripted peer: server 1 of two, of which the other
// does not run. Its network is in memory, so it works in a synctest bubble too.
type driverRig struct {
	*Driver
	peer    *scripted
	fatal   chan error
	other   net.Listener  // the quorum port of server 2, which never accepts
	clients *testnet.Host // for the connections that the test makes
}

func newDriverRig(t *testing.T) *driverRig {
	t.Helper()
	return newDriverRigOn(t, storageOn(vfs.NewMem()), slog.New(slog.DiscardHandler))
}

func newDriverRigOn(t *testing.T, files storage.Options, log *slog.Logger) *driverRig {
	t.Helper()
	r := &driverRig{peer: &scripted{}, fatal: make(chan error, 10)}
	network := testnet.New(false)
	t.Cleanup(network.Close)
	r.clients = network.Client()
	host := network.Host(1)
	ports := peernet.Options{Listen: host.Listen, Dial: host.Dial}
	ln, err := network.Host(2).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r.other = ln
	store, err := storage.Open(files)
	if err != nil {
		t.Fatal(err)
	}
	tr := tree.New()
	if _, err := treefile.Recover(store, tr, log); err != nil {
		t.Fatal(err)
	}
	authority, err := acl.New(acl.Options{DigestEnabled: true})
	if err != nil {
		t.Fatal(err)
	}
	pipe := pipeline.New(tr, pipeline.Options{Logger: log, ACL: authority, Tick: time.Second, ServerID: 1, MaxRecord: 1 << 20,
		MinSessionTimeout: time.Second, MaxSessionTimeout: time.Minute, ContainerPeriod: time.Minute})
	snapshotter := replica.NewSnapshotter(store, tr, replica.SnapshotterOptions{Logger: log})
	members := &quorum.Config{Members: []quorum.Member{
		{ID: 1, Addrs: []quorum.Addr{{Host: "127.0.0.1"}}},
		{ID: 2, Addrs: []quorum.Addr{{Host: "127.0.0.1", QuorumPort: ln.Addr().(*net.TCPAddr).Port}}}}}
	r.Driver, err = start(context.Background(), Options{Logger: log, Sid: 1, State: zab.State{Sid: 1, Committed: members},
		Zab: zab.Options{Tick: time.Second}, Store: store, Tree: tr, Pipeline: pipe, Snapshotter: snapshotter,
		Ballots: peernet.BallotOptions{Options: ports, BindRetry: 1}, Links: peernet.LinkOptions{Options: ports, FirstPacket: patience},
		OnFatal: func(err error) { r.fatal <- err }}, r.peer)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		pipe.Stop()
		r.Close()
		snapshotter.Close()
		store.Log().Close()
		ln.Close()
		tr.Close()
	})
	return r
}

// patience is how long a test waits for what must happen.
const patience = testutil.Patience

// await waits until the peer has seen an event of type E for which ok holds.
func await[E zab.Event](t *testing.T, r *driverRig, ok func(E) bool) (found E) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for {
		r.peer.mu.Lock()
		for _, ev := range r.peer.seen {
			if e, is := ev.(E); is && (ok == nil || ok(e)) {
				r.peer.mu.Unlock()
				return e
			}
		}
		seen := slices.Clone(r.peer.seen)
		r.peer.mu.Unlock()
		if time.Now().After(deadline) {
			t.Fatalf("no %T came; the peer has seen %v", found, seen)
		}
		time.Sleep(50 * time.Microsecond)
	}
}

// What comes while the loop does what is due is stepped then, not when the peer
// wakes the next time.
func TestAnEventDuringATick(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		r.peer.mu.Lock()
		r.peer.ticking = func() { r.events.put(zab.Barrier{Token: 7}) }
		r.peer.mu.Unlock()
		await(t, r, func(b zab.Barrier) bool { return b.Token == 7 })
	})
}

// become gives the driver a status, and returns when the loop has taken it on.
func (r *driverRig) become(t *testing.T, s zab.Status) {
	t.Helper()
	then[zab.Oracle](r.peer, nil, zab.Out{Became: &s})
	r.events.put(zab.Oracle{})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := r.view.await(ctx, func(now zab.Status) bool { return now == s }); err != nil {
		t.Fatal(err)
	}
}

func leading(epoch int64) zab.Status {
	return zab.Status{Role: proto.Leading, Stage: zab.Broadcast, Leader: 1, Epoch: epoch}
}

func (r *driverRig) propose(epoch int64, z proto.Zxid) {
	r.events.put(proposals{zab.Propose{Entries: []zab.Entry{entry(z)}}, epoch})
}

func (r *driverRig) awaitProposal(t *testing.T, z proto.Zxid) zab.Propose {
	t.Helper()
	return await(t, r, func(p zab.Propose) bool { return p.Entries[len(p.Entries)-1].Zxid == z })
}

// However events meet, each is stepped without a later event or tick to bring it up.
func TestEveryEventIsStepped(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		r.become(t, leading(1))
		r.peer.mu.Lock()
		r.peer.asleep = true
		r.peer.mu.Unlock()
		for i := range uint64(500) {
			go r.events.put(zab.Barrier{Token: i})
			go r.propose(1, proto.Zxid(i+1))
			go r.events.put(zab.Saved{Ops: i})
			await(t, r, func(b zab.Barrier) bool { return b.Token == i })
			await(t, r, func(s zab.Saved) bool { return s.Ops == i })
			r.awaitProposal(t, proto.Zxid(i+1))
		}
	})
}

// A report that a server is unreachable is stale if its connection is back.
func TestAServerThatCameBackIsNotLost(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		c, err := r.clients.Dial(t.Context(), r.ballots.Addrs()[0].String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.Write(binary.BigEndian.AppendUint64(nil, 2))
		await(t, r, func(e zab.Reachable) bool { return e.Up })
		r.events.put(zab.Reachable{Sid: 2})
		r.events.put(zab.Reachable{Sid: 3})
		if lost := await(t, r, func(e zab.Reachable) bool { return !e.Up }); lost.Sid != 3 {
			t.Errorf("server %d is connected and reported as lost", lost.Sid)
		}
		c.Close()
		await(t, r, func(e zab.Reachable) bool { return !e.Up && e.Sid == 2 })
	})
}

// learner connects to the quorum port of a rig that leads.
func (r *driverRig) learner(t *testing.T) net.Conn {
	t.Helper()
	then[zab.Tick](r.peer, nil, zab.Out{Became: &zab.Status{Role: proto.Leading, Stage: zab.Broadcast, Leader: 1, Epoch: 1}})
	deadline := time.Now().Add(patience)
	for len(r.links.Addrs()) == 0 {
		if time.Now().After(deadline) {
			t.Fatal("the quorum port is not open")
		}
		time.Sleep(time.Millisecond)
	}
	nc, err := r.clients.Dial(t.Context(), r.links.Addrs()[0].String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	info := jute.Marshal(&proto.LearnerInfo{ServerID: 2, Protocol: proto.QuorumProtocol})
	if _, err := nc.Write(peernet.Encode(&proto.Packet{Type: proto.PacketFollowerInfo, Data: info})); err != nil {
		t.Fatal(err)
	}
	return nc
}

func TestDriverSavesAndTells(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		accepted := int64(4)
		then[zab.Tick](r.peer, nil, zab.Out{Disk: []zab.DiskOp{{AcceptedEpoch: &accepted}, {Append: []zab.Entry{entry(1), entry(2)}}}})
		await(t, r, func(s zab.Saved) bool { return s.Ops == 2 })
		if got, err := r.opt.Store.ReadEpoch(storage.AcceptedEpoch); got != accepted || err != nil {
			t.Errorf("acceptedEpoch is %d, %v", got, err)
		}
	})
}

func TestDriverStopsForGood(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		broken := errors.New("broken")
		then[zab.Tick](r.peer, nil, zab.Out{Stop: broken})
		if err := <-r.fatal; !errors.Is(err, broken) {
			t.Errorf("fatal: %v", err)
		}
		r.loop.Wait()
		r.events.put(zab.Barrier{Token: 1})
		if err := r.Close(); !errors.Is(err, broken) {
			t.Errorf("Close returns %v", err)
		}
		if len(r.fatal) > 0 || len(r.peer.seen) > 0 {
			t.Errorf("it goes on: %d more failures, events %v", len(r.fatal), r.peer.seen)
		}
	})
}

func TestDriverTellsOfAFailedDial(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		member, _ := r.view.membership().Member(2)
		r.other.Close()
		then[zab.Tick](r.peer, nil, zab.Out{Dial: &zab.Dial{Leader: 2, Member: member, Timeout: 5 * time.Second}})
		if down := await[zab.LinkDown](t, r, nil); down.Link != 0 || down.Err == nil {
			t.Errorf("a failed dial is reported as %+v", down)
		}
	})
}

// A later dial takes the place of an earlier one, of which nothing is heard.
func TestDriverForgetsAnEarlierDial(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		member, _ := r.view.membership().Member(2)
		dead := member
		dead.Addrs = []quorum.Addr{{Host: "127.0.0.1", QuorumPort: 1}}
		then[zab.Tick](r.peer, nil, zab.Out{Dial: &zab.Dial{Leader: 2, Member: dead, Timeout: 20 * time.Second}})
		then[zab.Tick](r.peer, nil, zab.Out{Dial: &zab.Dial{Leader: 2, Member: member, Timeout: 20 * time.Second}})
		up := await(t, r, func(u zab.LinkUp) bool { return u.Dialed })
		r.peer.mu.Lock()
		defer r.peer.mu.Unlock()
		for _, ev := range r.peer.seen {
			if down, ok := ev.(zab.LinkDown); ok && (down.Link == 0 || down.Link == up.Link) {
				t.Errorf("the earlier dial is heard of: %+v", down)
			}
		}
	})
}

func TestDriverAnswersARestoreOfALinkThatIsGone(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		then[zab.Tick](r.peer, nil, zab.Out{Restore: &zab.Restore{Link: 77, Zxid: 5}})
		if got := await[zab.Restored](t, r, nil); got.Err == nil {
			t.Error("a tree is said to be loaded from a link that is gone")
		}
	})
}

func TestDriverCutsAndReloads(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		then[zab.Tick](r.peer, nil, zab.Out{Disk: []zab.DiskOp{{Append: []zab.Entry{entry(1), entry(2), entry(3)}}}})
		then(r.peer, func(s zab.Saved) bool { return s.Ops == 1 },
			zab.Out{Commit: []zab.Entry{entry(1), entry(2), entry(3)}})
		await(t, r, func(s zab.Saved) bool { return s.Ops == 1 })
		then[zab.Tick](r.peer, nil, zab.Out{Restore: &zab.Restore{Zxid: 2, Reload: true}})
		if got := await[zab.Restored](t, r, nil); got.Err != nil || got.Zxid != 2 {
			t.Fatalf("restored: %+v", got)
		}
		v := r.opt.Tree.View(0)
		defer v.Close()
		if _, there := v.HasSession(3); there || v.Zxid() != 2 {
			t.Errorf("the tree is at %s and has what was truncated: %t", v.Zxid(), there)
		}
		if _, there := v.HasSession(2); !there {
			t.Error("the tree lacks what was left")
		}
	})
}

// A snapshot that is due does not take a leader's tree, whole or half, for this server's
// own: beside this log it would be a history that never was.
func TestNoSnapshotOfALeadersTree(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		files, said := storageOn(vfs.NewMem()), new(testutil.Log)
		files.SnapCount = 2
		r := newDriverRigOn(t, files, slog.New(slog.NewTextHandler(said, nil)))
		if err := r.loadSnap(bufio.NewReader(strings.NewReader("half")), 1, false); err == nil {
			t.Fatal("half a tree is loaded")
		}
		then[zab.Tick](r.peer, nil, zab.Out{Disk: []zab.DiskOp{{Append: []zab.Entry{entry(1), entry(2), entry(3)}}}})
		snapshot := func(i int) string {
			testutil.Await(t, "a snapshot that is due", func() bool { return len(said.Lines("snapshot")) > i })
			return said.Lines("snapshot")[i]
		}
		if line := snapshot(0); !strings.Contains(line, "snapshot abandoned") {
			t.Errorf("of half a tree: %s", line)
		}
		then[zab.Tick](r.peer, nil, zab.Out{Restore: &zab.Restore{Zxid: 3, Reload: true}})
		await[zab.Restored](t, r, nil)
		then[zab.Tick](r.peer, nil, zab.Out{Disk: []zab.DiskOp{{Append: []zab.Entry{entry(4), entry(5), entry(6)}}}})
		if line := snapshot(1); !strings.Contains(line, "written") {
			t.Errorf("of the tree from disk: %s", line)
		}
	})
}

// Work queued for a leader's tree in the step that discards the tree does not run after
// the reload.
func TestDriverCommitsBeforeItReloads(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		then[zab.Tick](r.peer, nil, zab.Out{Disk: []zab.DiskOp{{Append: []zab.Entry{entry(1), entry(2)}}}})
		await(t, r, func(s zab.Saved) bool { return s.Ops == 1 })
		var more []zab.Entry
		for z := range 20_000 {
			more = append(more, entry(proto.Zxid(z+3)))
		}
		then[zab.Tick](r.peer, nil, zab.Out{Commit: more, Restore: &zab.Restore{Zxid: 2, Reload: true}})
		if got := await[zab.Restored](t, r, nil); got.Err != nil || got.Zxid != 2 {
			t.Fatalf("restored: %+v", got)
		}
		v := r.opt.Tree.View(0)
		defer v.Close()
		if v.Zxid() != 2 {
			t.Errorf("the tree is at %s", v.Zxid())
		}
	})
}

// The name of a client port may take long to be resolved. The ensemble goes on, and
// the port ends up where the last membership has it.
func TestDriverGoesOnWhileTheClientPortMoves(t *testing.T) {
	// The second move waits for a mutex, which would stop the clock of a bubble.
	r := newDriverRig(t)
	began, resolved, at := make(chan struct{}, 2), make(chan struct{}), make(chan quorum.HostPort, 2)
	resolve := sync.OnceFunc(func() { close(resolved) })
	defer resolve()
	r.opt.ClientPort = func(own quorum.Member) bool {
		to := *own.Client
		began <- struct{}{}
		<-resolved
		at <- to
		return to.Port != 2183
	}
	moves := func(port int) zab.Out {
		c := &quorum.Config{Version: int64(port), Members: slices.Clone(r.view.membership().Members)}
		c.Members[0].Client = &quorum.HostPort{Port: port}
		return zab.Out{Membership: c}
	}
	then[zab.Tick](r.peer, nil, moves(2182))
	<-began
	then[zab.Barrier](r.peer, nil, moves(2183))
	for token := range uint64(2) { // with the second one the first has been executed
		r.events.put(zab.Barrier{Token: token})
		await(t, r, func(b zab.Barrier) bool { return b.Token == token })
	}
	resolve()
	<-at
	if last := <-at; last.Port != 2183 {
		t.Errorf("the client port ends up at %d", last.Port)
	}
	// That one could not be opened, and the next membership has it tried again.
	again := moves(2183)
	again.Membership.Version++
	then[zab.HandOver](r.peer, nil, again)
	r.events.put(zab.HandOver{})
	if last := <-at; last.Port != 2183 {
		t.Errorf("the client port is tried at %d", last.Port)
	}
}

// A step may be in progress when Close begins. Close waits for the work that it starts.
func TestCloseWaitsForWhatTheLastStepBegins(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		closed, done := make(chan struct{}), make(chan struct{})
		r.opt.ClientPort = func(quorum.Member) bool {
			defer close(done)
			select {
			case <-closed:
				t.Error("the client port moves after the end")
			case <-time.After(20 * time.Millisecond):
			}
			return true
		}
		c := &quorum.Config{Version: 1, Members: slices.Clone(r.view.membership().Members)}
		c.Members[0].Client = &quorum.HostPort{Port: 2182}
		stepping := make(chan struct{})
		then(r.peer, func(zab.Tick) bool { close(stepping); <-r.stop.Done(); return true }, zab.Out{Membership: c})
		<-stepping
		r.Close()
		close(closed)
		<-done
	})
}

func TestLeaderClosesALinkThatMakesNoSense(t *testing.T) {
	for name, p := range map[string]proto.Packet{
		"short request":    {Type: proto.PacketRequest, Data: make([]byte, 15)},
		"short revalidate": {Type: proto.PacketRevalidate, Data: make([]byte, 11)},
		"uneven touches":   {Type: proto.PacketPing, Data: make([]byte, 13)},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				r := newDriverRig(t)
				r.learner(t)
				up := await[zab.LinkUp](t, r, nil)
				then[zab.Tick](r.peer, nil, zab.Out{Requests: []zab.Forwarded{{Link: up.Link, Sid: 2, Packet: p}}})
				await(t, r, func(d zab.LinkDown) bool { return d.Link == up.Link })
			})
		})
	}
}

// A tree may take long to be sent: the peer hears that it is being taken.
func TestDriverTellsThatATreeIsTaken(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		r.learner(t)
		up := await[zab.LinkUp](t, r, nil)
		then[zab.Tick](r.peer, nil, zab.Out{Send: []zab.Sending{{Link: up.Link, Packets: []zab.Packet{{Packet: proto.Packet{Type: proto.PacketSnap}}}}}})
		await(t, r, func(k zab.Takes) bool { return k.Link == up.Link })
	})
}

// A learner's sync becomes a barrier behind what it asked for before.
func TestLeaderPutsASyncBehindRequests(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		r.learner(t)
		up := await[zab.LinkUp](t, r, nil)
		request := func(cxid int32, op proto.OpCode, body []byte) zab.Forwarded {
			var u [requestHead]byte
			u[7], u[11], u[15] = 9, byte(cxid), byte(op)
			return zab.Forwarded{Link: up.Link, Sid: 2, Packet: proto.Packet{Type: proto.PacketRequest, Zxid: -1, Data: append(u[:], body...)}}
		}
		create := jute.Marshal(&proto.Create{Path: "/a", ACL: []proto.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}})
		then[zab.Tick](r.peer, nil, zab.Out{Requests: []zab.Forwarded{request(1, proto.OpCreate, create), request(2, proto.OpSync, nil)}})
		barrier := await[zab.Barrier](t, r, nil)
		if barrier.Link != up.Link {
			t.Errorf("the barrier is for link %d, not %d", barrier.Link, up.Link)
		}
		r.peer.mu.Lock()
		defer r.peer.mu.Unlock()
		var order []string
		for _, ev := range r.peer.seen {
			switch ev := ev.(type) {
			case zab.Propose:
				order = append(order, "propose")
				if z := ev.Entries[0].Zxid; z != 1<<32|1 {
					t.Errorf("the first proposal of epoch 1 is %s", z)
				}
			case zab.Barrier:
				order = append(order, "barrier")
			}
		}
		if fmt.Sprint(order) != "[propose barrier]" {
			t.Errorf("order: %v", order)
		}
		if got := r.Health(); got.PendingSyncs != 1 || got.Learners != 1 || got.SyncedFollowers != 0 {
			t.Errorf("health: %+v", got)
		}
	})
}

// Syncs are pending until they are answered or no client waits for them any more.
func TestPendingSyncs(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		r.learner(t)
		up := await[zab.LinkUp](t, r, nil)
		u := make([]byte, requestHead)
		u[15] = byte(proto.OpSync)
		ask := zab.Forwarded{Link: up.Link, Sid: 2, Packet: proto.Packet{Type: proto.PacketRequest, Zxid: -1, Data: u}}
		then[zab.Tick](r.peer, nil, zab.Out{Requests: []zab.Forwarded{ask, ask, ask}})
		until := func(want int) {
			t.Helper()
			testutil.Await(t, fmt.Sprint(want, " pending syncs"), func() bool { return r.Health().PendingSyncs == want })
		}
		until(3)
		then[zab.Tick](r.peer, nil, zab.Out{Send: []zab.Sending{{Link: up.Link, Packets: []zab.Packet{{Packet: proto.Packet{Type: proto.PacketSync}}}}}})
		until(2)
		then[zab.Tick](r.peer, nil, zab.Out{Close: []zab.Closing{{Link: up.Link, Why: "it is silent"}}})
		until(0)
	})
}
