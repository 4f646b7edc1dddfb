// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

const expiryTimeout = 10 * time.Second

// A doomedClient can connect only to the servers that a test gives it, one after another.
type doomedClient struct {
	*zk.Client
	last atomic.Pointer[net.Conn]
}

func (c *cluster) doomed(timeout time.Duration, sids ...int) *doomedClient {
	d := new(doomedClient)
	dial := func(ctx context.Context, _ string) (conn net.Conn, err error) {
		if len(sids) == 0 {
			return nil, net.ErrClosed
		}
		conn, err = c.dialer(ctx, c.Addr(sids[0]))
		d.last.Store(new(conn))
		sids = sids[1:]
		return conn, err
	}
	d.Client = servertest.Connect(c.t, c.Addr(), zk.WithDialer(dial), zk.WithSessionTimeout(timeout))
	return d
}

func (d *doomedClient) conn() net.Conn { return *d.last.Load() }

func (d *doomedClient) pause() { d.conn().(*testnet.Conn).Freeze() }

func (c *cluster) hold(d *doomedClient, paths ...string) {
	for _, path := range paths {
		_, err := d.Create(c.t.Context(), path, nil, zk.OpenACL, zk.Ephemeral)
		c.must(err)
	}
}

// wantExpiryLines checks the line about a session on each server. Servers without a pattern must have none.
func (c *cluster) wantExpiryLines(d *doomedClient, patterns map[int]string) {
	c.t.Helper()
	for _, s := range c.Servers {
		lines, want := s.Log.Lines(fmt.Sprintf(`session expired" session=%s `, d.SessionID())), patterns[s.ID]
		if len(lines) != min(1, len(want)) || want != "" && !regexp.MustCompile(want).MatchString(lines[0]) {
			c.t.Errorf("server %d has the lines %q, want %q", s.ID, lines, want)
		}
	}
}

func TestExpiryIsExplainedByTheLastServer(t *testing.T) {
	const silent = ` address=127.0.0.1:\d+ silent=1[0-3](\.\d+)?s `
	for name, tc := range map[string]struct {
		end    func(*doomedClient)
		socket string
	}{
		"a paused client":  {(*doomedClient).pause, "open"},
		"a crashed client": {func(d *doomedClient) { d.Detach() }, "closed-by-client"},
	} {
		for _, role := range []string{"leader", "follower", "observer"} {
			runInBubble(t, name+" on the "+role, func(t *testing.T) {
				c := newCluster(t, "pppo", "")
				c.Start()
				lead := c.Leader()
				sid := map[string]int{"leader": lead, "follower": others(lead)[0], "observer": 4}[role]
				holder, reader := c.doomed(expiryTimeout, sid), c.doomed(expiryTimeout, sid)
				c.must(holder.AddAuth(t.Context(), "digest", []byte("billing:secret")))
				c.hold(holder, "/lock-b", "/lock-a")
				time.Sleep(time.Minute)
				tc.end(holder)
				tc.end(reader)
				time.Sleep(time.Minute)

				lines := map[int]string{lead: fmt.Sprintf("timeout=10s server=%d ephemerals=2 first=/lock-a", sid)}
				lines[sid] = `user=digest:billing` + silent + "socket=" + tc.socket + " ephemerals=2 first=/lock-a"
				c.wantExpiryLines(holder, lines)
				lines[lead] = fmt.Sprintf("server=%d ephemerals=0", sid)
				lines[sid] = silent + "socket=" + tc.socket + " ephemerals=0"
				c.wantExpiryLines(reader, lines)
			})
		}
	}
}

func TestEarlierServerDoesNotExplainAnExpiry(t *testing.T) {
	for _, election := range []bool{false, true} {
		runInBubble(t, fmt.Sprint("election=", election), func(t *testing.T) {
			c := newCluster(t, "pppoo", "")
			c.Start()
			d := c.doomed(expiryTimeout, 4, 5)
			d.conn().Close()
			time.Sleep(time.Minute)
			d.pause()
			if election {
				c.Stop(c.Leader())
			}
			time.Sleep(time.Minute)
			leader := map[bool]string{false: "server=5", true: "server=(5|unknown opened_on=4)"}[election]
			c.wantExpiryLines(d, map[int]string{c.Leader(): leader, 5: "socket=open"})
		})
	}
}

func TestExpiryAfterARejectedRequest(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "p", "")
		c.Start()
		d := c.doomed(expiryTimeout, 1)
		_, err := d.conn().Write([]byte{0x7f, 0, 0, 0}) // the length of a huge frame
		c.must(err)
		time.Sleep(time.Minute)
		c.wantExpiryLines(d, map[int]string{1: "socket=closed-by-server"})
	})
}

func TestLeaderNamesALostMember(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		runInBubble(t, role, func(t *testing.T) {
			c := newCluster(t, "ppp", "")
			c.Start()
			lost := map[string]int{"leader": c.Leader(), "follower": others(c.Leader())[0]}[role]
			d := c.doomed(expiryTimeout, lost)
			c.hold(d, "/lock")
			c.Kill(lost)
			time.Sleep(time.Minute)
			named := map[string]string{"leader": "server=unknown opened_on=%d", "follower": "server=%d"}[role]
			c.wantExpiryLines(d, map[int]string{c.Leader(): fmt.Sprintf(named, lost) + " ephemerals=1 first=/lock"})
		})
	}
}

func TestMassExpiryKeepsTheLogShort(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "p", "")
		c.Start()
		const sessions = 450
		for range sessions {
			c.doomed(expiryTimeout, 1).Detach()
		}
		time.Sleep(time.Minute)
		log := &c.Server(1).Log
		listed, counted := len(log.Lines(`"session expired"`)), 0
		for _, line := range log.Lines("more sessions expired") {
			var n int
			_, count, _ := strings.Cut(line, "sessions=")
			fmt.Sscan(count, &n)
			counted += n
		}
		if listed != 100 || listed+counted != sessions {
			t.Errorf("the log lists %d sessions, and counts %d more", listed, counted)
		}
	})
}

// endings lists the ephemeral znodes in the files of a stopped server, each with who ended its session.
func (c *cluster) endings(sid int) string {
	var got []string
	files := &past.Files{DataDir: c.data(sid)}
	c.must(files.Changes(c.t.Context(), past.Query{}, func(change past.Change) error {
		if by := change.EndedBy(); by != "" {
			got = append(got, change.Path+"="+by)
		}
		return nil
	}, func(past.Gap) error { return nil }))
	return fmt.Sprint(got)
}

func TestHistoryTellsWhoEndedASession(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		runInBubble(t, role, func(t *testing.T) {
			c := newClusterWithFiles(t, "ppp", "")
			c.Start()
			sid := map[string]int{"leader": c.Leader(), "follower": others(c.Leader())[0]}[role]
			clients := map[string]*doomedClient{}
			for _, by := range []string{"expiry", "client", "operator"} {
				clients[by] = c.doomed(expiryTimeout, sid)
				c.hold(clients[by], "/"+by)
			}
			clients["expiry"].Detach()
			c.must(clients["client"].Close())
			_, err := c.Server(sid).Local().EndSession(t.Context(), clients["operator"].SessionID())
			c.must(err)
			time.Sleep(time.Minute)
			c.stopAll()

			if got, want := c.endings(sid), "[/client=client /operator=operator /expiry=expiry]"; got != want {
				t.Errorf("got %v, want %v", got, want)
			}
			c.wantExpiryLines(clients["client"], nil)
			c.wantExpiryLines(clients["operator"], nil)
		})
	}
}

// node-zookeeper-client counts its xids from 0, also if it resumes a session.
func TestCloseWithXidZeroIsNoExpiry(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		runInBubble(t, role, func(t *testing.T) {
			c := newClusterWithFiles(t, "ppp", "")
			c.Start()
			sid := map[string]int{"leader": c.Leader(), "follower": others(c.Leader())[0]}[role]
			p := newAuthProbe(t, c.Server(sid), expiryTimeout)
			p.ask(proto.OpCreate, &proto.Create{Path: "/lock", ACL: zk.OpenACL, Flags: int32(zk.Ephemeral)})
			p.send(jute.Marshal(&proto.RequestHeader{Xid: 0, Type: proto.OpCloseSession}))
			if f := p.frame(patience); f == nil || xidOf(f) != 0 {
				t.Errorf("the response is %x", f)
			}
			time.Sleep(time.Minute)
			c.stopAll()
			if got, want := c.endings(sid), "[/lock=client]"; got != want {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}
