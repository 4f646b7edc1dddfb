// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testutil"
	"paddock/proto"
)

func TestReplaceSpreadsClientsEvenly(t *testing.T) {
	for _, tc := range []struct {
		from, to string  // a letter is a server
		moved    float64 // the smallest share of the clients that evens out the load
	}{
		{"abc", "abcde", 0.4}, {"abcde", "abc", 0.4}, {"abc", "abd", 1.0 / 3},
		{"abcde", "abf", 0.6}, {"abc", "abdef", 0.6}, {"abc", "de", 1},
	} {
		const each = 3000
		from, to := strings.Split(tc.from, ""), strings.Split(tc.to, "")
		load, moved, share := map[string]float64{}, 0.0, 1/float64(each*len(from))
		for i := range each {
			for _, server := range from {
				if l := (serverList{all: from}); l.replace(to, server, float64(i)/each) {
					server, moved = l.next(), moved+share
				}
				load[server] += share
			}
		}
		for _, server := range to {
			if math.Abs(load[server]-1/float64(len(to))) > 0.035 || math.Abs(moved-tc.moved) > 0.001 {
				t.Fatalf("%s to %s: %.3f moved, and the load is %.3v", tc.from, tc.to, moved, load)
			}
		}
	}
}

func TestSetServers(t *testing.T) {
	bubble(t, "a move fails no call", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		before := c.Async(t.Context(), DeleteOp("/before", -1))
		xid := fc.request(proto.OpDelete, nil)
		wantErr(t, "SetServers", c.SetServers("two"), nil)
		after := c.Async(t.Context(), DeleteOp("/after", -1))
		synctest.Wait()
		fc.reply(xid, 1, 0, nil)
		if fc = f.accept().welcome(); fc.server != "two:2181" || fc.hello.SessionID != fakeSession {
			t.Errorf("moved to %s with session %#x", fc.server, fc.hello.SessionID)
		}
		fc.reply(fc.request(proto.OpDelete, nil), 2, 0, nil)
		wantErr(t, "call in flight", waitErr(before), nil)
		wantErr(t, "queued call", waitErr(after), nil)
	})
	bubble(t, "during a handshake", func(t *testing.T, f *fake, c *Client, fc *fakeConn) {
		fc.Close()
		fc = f.accept()
		c.SetServers("two")
		go fc.welcome().answer(proto.OpPing)
		wantStrings(t, "server", []string{f.accept().server}, "two:2181")
	})
	bubble(t, "the same list and bad lists change nothing", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		wantErr(t, "same list", c.SetServers("one,one:2181"), nil)
		for _, bad := range []string{"", "two/app", "dns-srv://two"} {
			if c.SetServers(bad) == nil {
				t.Errorf("%q was accepted", bad)
			}
		}
		wantStrings(t, "servers", c.Servers(), "one:2181")
		fc.request(proto.OpPing, nil)
	})
}

func TestClientFollowsSRV(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		answers := []string{"", "one:1", "", "two:2", "three:3"} // "" is a failure
		f := newFake(t)
		c, fc := f.open("dns-srv://zk.test", func(o *options) {
			o.lookupSRV = func(context.Context, string) (list []string, err error) {
				if list, answers = answers[:1], answers[1:]; list[0] == "" {
					return nil, errors.New("no answer")
				}
				return list, nil
			}
		})
		defer c.Detach()
		begun := time.Now()
		fc.answer(proto.OpPing)
		if d := time.Since(begun); fc.server != "one:1" || d != 2*srvRefresh {
			t.Errorf("left %s after %v", fc.server, d)
		}
		for fc = f.accept(); fc.server == "two:2"; fc = f.accept() {
			fc.Close()
		}
		if d := time.Since(begun) - 2*srvRefresh; fc.server != "three:3" || d > srvRetry+maxPause {
			t.Errorf("tried %s after %v without a connection", fc.server, d)
		}
	})
}
