// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/request/pipeline"
	"paddock/internal/security/acl"
	"paddock/jute"
	"paddock/proto"
)

func newScenario(t *testing.T, options words) *scenario {
	leaderless := options.has("leaderless")
	s := &scenario{ensemble: newLeaderless(t, func(o *pipeline.Options) {
		w := slices.Clone(options)
		only, local := w.value("localSessions")
		o.LocalSessions = local && (only == "" || strings.Contains(only, fmt.Sprint(o.ServerID)))
		o.LocalUpgrades, o.EagerACL = w.has("upgrading"), w.has("eagerACLCheck")
		o.Reconfig, o.LeaderAlone = w.has("reconfigEnabled"), w.has("leaderServesNoClients")
		var err error
		if o.ACL, err = acl.New(acl.Options{DigestEnabled: true, SkipACL: w.has("skipACL")}); err != nil {
			t.Fatal(err)
		}
		w.end()
	})}
	if !leaderless {
		s.elect(s.servers[0])
	}
	return s
}

// command is a line of a script, and the arguments of the pattern that it matched.
type command struct {
	words []string
	arg   []string
}

// is reports whether the line matches a pattern, in which _ is one word and ... is
// the rest of the line.
func (c *command) is(pattern string) bool {
	c.arg = nil
	parts := strings.Fields(pattern)
	for i, part := range parts {
		switch {
		case part == "...":
			c.arg = append(c.arg, strings.Join(c.words[i:], " "))
			return true
		case i == len(c.words), part != "_" && part != c.words[i]:
			return false
		case part == "_":
			c.arg = append(c.arg, c.words[i])
		}
	}
	return len(parts) == len(c.words)
}

func (s *scenario) run(text string) {
	c := &command{words: strings.Fields(strings.Replace(text, ": ", " : ", 1))}
	if !s.runClient(c) && !s.runNetwork(c) && !s.runServer(c) && !s.runPeer(c) && !s.runShow(c) {
		panic(syntaxError(text))
	}
}

func (s *scenario) runClient(c *command) bool {
	switch {
	case c.is("_ connects to _ ..."):
		s.connect(c.arg[0], "", s.server(c.arg[1]), strings.Fields(c.arg[2]))
	case c.is("_ resumes _ at _ ..."):
		s.connect(c.arg[0], c.arg[1], s.server(c.arg[2]), strings.Fields(c.arg[3]))
	case c.is("_ : ..."):
		var packet []request
		for text := range strings.SplitSeq(c.arg[1], ";") {
			packet = append(packet, parse(text))
		}
		s.client(c.arg[0]).send(packet...)
	case c.is("_ stalls after reading : ..."):
		s.client(c.arg[0]).serve(parse(c.arg[1]))
	case c.is("_ continues"):
		s.client(c.arg[0]).reader.SubmitWrites()
	case c.is("_ closes"):
		s.client(c.arg[0]).close()
	case c.is("_ gives up"):
		s.client(c.arg[0]).gaveUp.Store(true)
	case c.is("ignore replies to _"):
		s.client(c.arg[0]).ignored = true
	default:
		return false
	}
	return true
}

func (s *scenario) connect(name, resumed string, to *server, w words) {
	if s.find(name) != nil {
		panic(syntaxError("a second " + name))
	}
	c := &namedClient{client: to.newClient(), name: name}
	timeout, _ := w.value("timeout")
	c.request = proto.ConnectRequest{TimeOut: int32(duration(cmp.Or(timeout, "30s")).Milliseconds()),
		ReadOnly: w.has("readOnly"), LastZxidSeen: w.number("lastZxid", 0)}
	if resumed != "" {
		c.request.SessionID = s.sessionID(resumed)
		password := session.Password(c.request.SessionID)
		c.request.Passwd = password[:]
	}
	if old := s.find(resumed); old != nil {
		c.xid, c.request.Passwd = old.xid, old.hello.Passwd
	}
	if w.has("wrongPassword") {
		c.request.Passwd = make([]byte, 16)
	}
	c.xid = int32(w.number("firstXid", int64(c.xid)+1)) - 1
	c.gaveUp.Store(w.has("gaveUp"))
	w.end()
	s.clients = append(s.clients, c)
	c.handshake(c.request)
}

func (s *scenario) runNetwork(c *command) bool {
	switch {
	case c.is("hold"):
		s.held = true
	case c.is("release"):
		s.held = false
	case c.is("deliver _ -> leader"):
		s.server(c.arg[0]).deliverToLeader(all)
	case c.is("deliver leader -> _"):
		s.server(c.arg[0]).deliverFromLeader(all)
	case c.is("commit"):
		s.commit(all)
	case c.is("confirm quorum"):
		s.confirmQuorum()
	case c.is("election"):
		s.beginElection(all)
	case c.is("election keeps _ uncommitted"):
		s.beginElection(int(number(c.arg[0])))
	case c.is("wait _"):
		s.clock.advance(duration(c.arg[0]))
	case c.is("expire _"):
		if !s.expire(s.client(c.arg[0]).client) {
			s.printf("the session has ended already")
		}
	case c.is("ping _"):
		from := s.server(c.arg[0])
		touches := slices.Compact(from.p.Leases().Touches(from.p.Now())) // a repetition means nothing
		s.printList("active", len(touches), func(i int) string {
			return fmt.Sprint(s.sessionName(touches[i].Session), " timeout=", time.Duration(touches[i].TimeoutMs)*time.Millisecond)
		})
		s.leader.p.TouchRemote(from.id, touches)
	case c.is("new configurations lack a quorum"):
		s.checkReconfig = func() proto.Code { return proto.ErrNewConfigNoQuorum }
	default:
		return false
	}
	return true
}

func (s *scenario) runServer(c *command) bool {
	subject := func() *server { return s.server(c.arg[0]) }
	switch {
	case c.is("_ leads"):
		s.elect(subject())
	case c.is("_ leads with one zxid left"):
		s.lead(subject(), math.MaxUint32-1)
		s.follow()
	case c.is("_ is cut off"):
		subject().cutOff = true
		subject().loseLeader()
	case c.is("_ joins"):
		subject().join()
	case c.is("_ loads a snapshot of _"):
		subject().loadSnapshotOf(s.server(c.arg[1]))
	case c.is("_ becomes read-only"):
		subject().p.ReadOnly()
	case c.is("_ joins through a follower"):
		subject().relayed = true
		subject().join()
	case c.is("_ leads with a grace of _"):
		s.grace = subject().p.Now() + duration(c.arg[1])
		s.elect(subject())
	case c.is("_ hears a quorum"):
		subject().hear(func(k *pipeline.LeaderContact, now time.Duration) { k.LeaderValidAt, k.ReportsAckedUpTo = now, now })
	case c.is("_ hears a leader that last heard it _ ago"):
		subject().hear(func(k *pipeline.LeaderContact, now time.Duration) {
			k.LeaderValidAt, k.ReportsAckedUpTo = now, now-duration(c.arg[1])
		})
	case c.is("_ hears a quorum after a silence of _"):
		subject().hear(func(k *pipeline.LeaderContact, now time.Duration) {
			k.LeaderValidAt, k.GracePeriod = now, 2*tick
			k.TotalPause += duration(c.arg[1])
		})
	case c.is("_ hears a quorum that may have paused in the last _"):
		subject().hear(func(k *pipeline.LeaderContact, now time.Duration) {
			k.LeaderValidAt = now
			k.UndecidedSpan = duration(c.arg[1])
		})
	case c.is("_ hears that a quorum has no leader"):
		subject().hear(func(k *pipeline.LeaderContact, now time.Duration) {
			k.PauseStart = k.LeaderValidAt
			k.LeaderValidAt, k.PauseEnd, k.GracePeriod = now, now, 2*tick
		})
	case c.is("_ hears of a pause of _"):
		subject().hear(func(k *pipeline.LeaderContact, now time.Duration) {
			k.PauseStart = now - duration(c.arg[1])
			k.LeaderValidAt, k.PauseEnd, k.GracePeriod = now, now, 2*tick
		})
	case c.is("_ is of no use"):
		subject().hear(func(k *pipeline.LeaderContact, _ time.Duration) { k.ClientsShouldMove = true })
		subject().p.Isolated()
	case c.is("_ checks its clients"):
		subject().p.Isolated()
	case c.is("_ cannot confirm its quorum"):
		subject().barriers = nil
		subject().p.BarrierFailed(subject().lastToken)
	case c.is("_ tries to expire _"):
		subject().p.ProposeExpiry(s.sessionID(c.arg[1]))
	case c.is("_ disconnects all clients"):
		subject().p.DisconnectAll()
	default:
		return false
	}
	return true
}

// runPeer plays messages between servers that no client of the script has caused.
func (s *scenario) runPeer(c *command) bool {
	relayed := func() { s.printf("relayed to the leader") }
	switch {
	case c.is("_ forwards for _ : ..."):
		q := parse(c.arg[2])
		s.leader.p.ProposeForwarded([]pipeline.ForwardedRequest{{From: number(c.arg[0]), Session: s.sessionID(c.arg[1]), Cxid: 1, Op: q.op, Body: q.body}})
	case c.is("_ revalidates _"):
		s.printf("valid: %t", s.leader.p.RevalidateRemote(number(c.arg[0]), s.sessionID(c.arg[1]), 30000))
	case c.is("_ reports _ as active"):
		s.leader.p.TouchRemote(number(c.arg[0]), []pipeline.Touch{{Session: s.sessionID(c.arg[1]), TimeoutMs: 30000}})
	case c.is("_ receives a stray sync reply"):
		s.server(c.arg[0]).p.Synced()
	case c.is("_ applies a foreign _ with the xid of _"):
		s.applyForeign(s.server(c.arg[0]), c.arg[1], s.client(c.arg[2]))
	case c.is("observer _ revalidates _ through _"):
		s.server(c.arg[2]).p.RelayRevalidate(number(c.arg[0]), s.sessionID(c.arg[1]), relayed)
	case c.is("observer _ writes for _ through _"):
		if s.server(c.arg[2]).p.Relay(number(c.arg[0]), s.sessionID(c.arg[1]), proto.OpSetData, relayed) {
			s.printf("refused as late")
		}
	default:
		return false
	}
	return true
}

func (s *scenario) applyForeign(to *server, op string, c *namedClient) {
	body := map[string]jute.Record{
		"error":        &proto.ErrorTxn{Err: proto.ErrBadArguments},
		"failure":      &proto.ErrorTxn{Err: proto.ErrNodeExists},
		"setData":      &proto.SetDataTxn{Path: "/", Version: 1},
		"closeSession": &proto.CloseSessionTxn{},
	}[op]
	if body == nil {
		panic(syntaxError(op))
	}
	s.diverged = true
	txn := &proto.Txn{Session: c.session(), Cxid: c.xid, Zxid: s.epoch + 1<<32, Type: opcodes[op], Body: body}
	if _, failed := body.(*proto.ErrorTxn); failed {
		txn.Type = proto.OpError
	}
	s.must(to.p.Commit([]pipeline.Entry{entryOf(txn)}))
}

func (s *scenario) runShow(c *command) bool {
	switch {
	case c.is("show log"):
		txns := s.txns(min(s.shownLog, len(s.log)))
		s.shownLog = len(s.log)
		s.printList("proposed", len(txns), func(i int) string {
			if code := codeOf(txns[i]); code != proto.OK {
				return "error " + codeName(code)
			}
			return txns[i].Type.String()
		})
	case c.is("show _ -> leader"):
		list := s.server(c.arg[0]).toLeader
		s.printList("in flight", len(list), func(i int) string { return list[i].name })
	case c.is("show znodes"):
		paths := s.leader.znodes()
		s.printList("znodes", len(paths), func(i int) string { return paths[i] })
	case c.is("show session _"):
		var places []string
		for _, at := range s.servers {
			if known := at.p.Sessions().Get(s.sessionID(c.arg[0])); known != nil && known.Global() {
				places = append(places, fmt.Sprint("global at ", at.id))
			} else if known != nil {
				places = append(places, fmt.Sprint("local at ", at.id))
			}
		}
		s.printList("session", len(places), func(i int) string { return places[i] })
	case c.is("show server _"):
		p := s.server(c.arg[0]).p
		global, local := p.Sessions().Count()
		s.printf("sessions: %d global, %d local, %d expired; requests: %d outstanding", global, local, p.Counts().Expired.Load(), p.Outstanding())
	case c.is("show client _"):
		s.printf("requests: %d queued", s.client(c.arg[0]).conn.Waiting())
	default:
		return false
	}
	return true
}

func (s *scenario) printList(label string, n int, item func(i int) string) {
	items := make([]string, n)
	for i := range items {
		items[i] = item(i)
	}
	s.printf("%s: %s", label, cmp.Or(strings.Join(items, ", "), "none"))
}

func (s *scenario) server(name string) *server {
	switch name {
	case "1", "2", "3":
		return s.servers[number(name)-1]
	case "standalone":
		if s.standalone == nil {
			s.standalone = s.newStandalone()
		}
		return s.standalone.server
	}
	panic(syntaxError(name))
}

func (s *scenario) find(name string) *namedClient {
	for _, c := range s.clients {
		if c.name == name {
			return c
		}
	}
	return nil
}

func (s *scenario) client(name string) *namedClient {
	c := s.find(name)
	if c == nil {
		panic(syntaxError(name))
	}
	return c
}

func (s *scenario) sessionID(name string) int64 {
	if server, ok := strings.CutPrefix(name, "unknown@"); ok {
		return session.FirstID(number(server), 1)
	}
	return s.client(name).session()
}

func duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		panic(syntaxError(text))
	}
	return d
}
