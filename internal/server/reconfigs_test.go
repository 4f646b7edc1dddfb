// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// absent is an observer that never runs, so that its coming and going changes
// nothing for the others.
func absent(sid int) string {
	return fmt.Sprintf("server.%d=10.0.0.%d:1:2:observer;3", sid, sid)
}

// Of several reconfigs that come in one piece the first is executed and the others
// are refused: each was asked for from a membership that the first replaces.
func TestReconfigsOfOneBurst(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
		c.slowDisks()
		c.Start()
		lead := c.Leader()
		null := jute.Null()
		for i, sid := range []int{lead, others(lead)[0]} {
			own := absent(10 + i)
			all := strings.Join(append([]string{absent(20 + i)}, c.Members...), ",")
			raw := c.dial(sid)
			var burst []byte
			for xid, q := range []proto.Reconfig{
				{Joining: own, Leaving: null, NewMembers: null, CurConfigID: -1},
				{Joining: absent(30), Leaving: null, NewMembers: null, CurConfigID: -1},
				{Joining: null, Leaving: null, NewMembers: all, CurConfigID: -1},
			} {
				b := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(xid)), uint32(proto.OpReconfig))
				b = append(b, jute.Marshal(&q)...)
				burst = append(binary.BigEndian.AppendUint32(burst, uint32(len(b))), b...)
			}
			_, err := raw.nc.Write(burst)
			c.must(err)
			for _, want := range []proto.Code{proto.OK, proto.ErrReconfigInProgress, proto.ErrReconfigInProgress} {
				if xid, code := raw.reply(); code != want {
					t.Errorf("at server %d, of which %d leads: request %d is answered %v, want %v", sid, lead, xid, code, want)
				}
			}
			if text := c.Server(lead).Local().Health().Membership.String(); !strings.Contains(text, own[:len("server.10")]) {
				t.Errorf("what was acknowledged is not in the membership:\n%s", text)
			}
		}
	})
}

// A client may send the next reconfig as soon as the previous one is acknowledged.
func TestNextReconfigAtOnce(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
		c.Start()
		lead := c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		for _, sid := range []int{lead, others(lead)[0]} {
			cl := c.connect(sid)
			for i := range 30 {
				r := zk.Reconfiguration{Joining: []string{absent(10)}, Version: -1}
				if i%2 == 1 {
					r = zk.Reconfiguration{Leaving: []string{"10"}, Version: -1}
				}
				if _, _, err := cl.Reconfig(ctx, r); err != nil {
					t.Fatalf("reconfig %d at server %d, of which %d leads: %v", i, sid, lead, err)
				}
			}
		}
	})
}

// What several ask for at the same time undoes nothing that was acknowledged.
func TestReconfigsOfSeveralClients(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
		c.slowDisks()
		c.Start()
		lead := c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		const clients, each = 6, 3
		var wg sync.WaitGroup
		for w := range clients {
			cl := c.connect(w%3 + 1)
			wg.Go(func() {
				for done := 0; done < each; {
					_, _, err := cl.Reconfig(ctx, zk.Reconfiguration{Joining: []string{absent(10 + each*w + done)}, Version: -1})
					switch {
					case err == nil:
						done++
					case errors.Is(err, zk.ErrReconfigInProgress):
						time.Sleep(flushTime / 2)
					default:
						t.Errorf("client %d: %v", w, err)
						return
					}
				}
			})
		}
		wg.Wait()
		if text := c.Server(lead).Local().Health().Membership.String(); strings.Count(text, ":observer") != clients*each {
			t.Errorf("of %d servers that were acknowledged there are\n%s", clients*each, text)
		}
	})
}

// Servers whose data was removed, and whose members are those of an earlier life, take a
// reconfig as any others do: its version has to be later than theirs.
func TestReconfigAfterTheDataIsGone(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
		file := filepath.Join(c.Dir, "members.500000007")
		c.must(os.WriteFile(file, []byte(strings.Join(c.Members, "\n")), 0o644))
		c.Members = []string{"dynamicConfigFile=" + file}
		c.Start()
		lead := c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		text, _, err := c.connect(lead).Reconfig(ctx, zk.Reconfiguration{Joining: []string{absent(10)}, Version: -1})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Server(lead).Local().Health().Membership.String(); got != string(text) {
			t.Errorf("the answer is\n%s\nand the members are\n%s", text, got)
		}
	})
}

// A tool that puts the first zoo.cfg back brings the first ensemble back, beside the
// present one: the server says so.
func TestConfigurationOfEarlierMembers(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
		c.Start()
		lead := c.Leader()
		null := jute.Null()
		if _, code := c.reconfig(lead, proto.Reconfig{Joining: null, Leaving: fmt.Sprint(others(lead)[0]), NewMembers: null, CurConfigID: -1}); code != proto.OK {
			t.Fatal(code)
		}
		const warning = "the configuration file names earlier members than the data"
		sid := others(lead)[1]
		c.with("two members", func(text string) bool { return strings.Count(text, "server.") == 2 })
		c.Stop(sid)
		c.Start(sid)
		c.Leader()
		if strings.Contains(c.Server(sid).Log.String(), warning) {
			t.Error("it warns of a file that is up to date")
		}
		c.Stop(sid)
		c.must(os.Remove(filepath.Join(c.Dir, fmt.Sprintf("zoo%d.cfg", sid))))
		c.Start(sid)
		c.said(sid, warning)
	})
}

// What the servers would refuse to start with is no membership.
func TestReconfigThatNobodyCouldStartWith(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes\nextendedTypesEnabled=true")
		c.Start()
		lead := c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		cl := c.connect(lead)
		for name, line := range map[string]string{
			"several addresses": "server.9=10.0.0.1:1:2|10.0.0.2:1:2:observer;3", "an id that session ids have no room for": "server.255=10.0.0.1:1:2:observer;3",
		} {
			for _, r := range []zk.Reconfiguration{{Joining: []string{line}}, {Members: append([]string{line}, c.Members...)}} {
				r.Version = -1
				if _, _, err := cl.Reconfig(ctx, r); !errors.Is(err, zk.ErrBadArguments) {
					t.Errorf("%s: %v", name, err)
				}
			}
		}
	})
}

// Power fails while an ensemble of one grows: what both servers have on disk is that
// the second is to be a member. Neither has a quorum without the other.
func TestPowerFailsWhileGrowing(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "pp", "reconfigEnabled=true\nstandaloneEnabled=false")
		file := filepath.Join(c.Dir, "members.100000000")
		c.must(os.WriteFile(file, []byte(c.Members[0]), 0o644))
		for sid := 1; sid <= 2; sid++ {
			next := strings.Join(append(c.Members, "version=100000005"), "\n")
			c.must(os.WriteFile(filepath.Join(c.Dir, fmt.Sprintf("zoo%d.cfg.dynamic.next", sid)), []byte(next), 0o644))
		}
		c.Members = []string{"dynamicConfigFile=" + file}
		c.Start()
		c.Leader()
		c.with("two members", func(text string) bool { return strings.Contains(text, "server.2=") })
	})
}
