// SPDX-License-Identifier: Apache-2.0

package audit_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/observe/audit"
	"paddock/internal/observe/logging"
	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

var (
	open     = []zk.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}
	readOnly = []zk.ACL{{Perms: proto.PermRead, Scheme: "world", ID: "anyone"}}

	layout  = regexp.MustCompile(`(?m)^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} (\w+) audit\.Slf4jAuditLogger:`)
	varying = regexp.MustCompile(`(session=0x)[0-9a-f]+|(user=)[^\t]+(\toperation=ephemeral)`)
)

func masked(text string) string {
	return varying.ReplaceAllString(layout.ReplaceAllString(text, "$1"), "$1$2$3")
}

// audited gives a server that has not started an audit log.
func audited(s *servertest.Server) *servertest.Log {
	log := new(servertest.Log)
	s.Hooks.Audit = audit.New(log, logging.Text)
	return log
}

func ensemble(t *testing.T, settings map[string]string) (*servertest.Ensemble, map[int]*servertest.Log) {
	e, all := servertest.NewEnsemble(t, "ppp", servertest.Options{Settings: settings}), map[int]*servertest.Log{}
	for _, s := range e.Servers {
		all[s.ID] = audited(s)
	}
	e.Start()
	return e, all
}

func single(t *testing.T, settings map[string]string) (*zk.Client, *servertest.Log) {
	s := servertest.New(t, servertest.Options{Settings: settings})
	log := audited(s)
	if err := s.Start(); err != nil {
		t.Fatal(err)
	}
	return servertest.Connect(t, s.Addr()), log
}

// playRecording sends the requests for which Apache's server 3.9 wrote the events in testdata/apache.txt.
func playRecording(t *testing.T, c *zk.Client, log *servertest.Log) {
	ctx, session := t.Context(), c.SessionID()
	for _, path := range []string{"/a", "/a", "/a/b", "/a/c", "/x/y"} {
		c.Create(ctx, path, nil, open, 0)
	}
	c.Create(ctx, "/a/seq-", nil, open, zk.Sequential)
	c.CreateWithStat(ctx, "/a/seq-", nil, open, zk.Sequential)
	c.Create(ctx, "/a/eph", nil, open, zk.Ephemeral)
	c.Create(ctx, "/a/es-", nil, open, zk.Ephemeral|zk.Sequential)
	c.Create(ctx, "/a/eph/kid", nil, open, 0)
	c.CreateContainer(ctx, "/a/cont", nil, open)
	c.CreateTTL(ctx, "/a/ttl", nil, open, 0, time.Hour)
	c.CreateTTL(ctx, "/a/ttls-", nil, open, zk.Sequential, time.Hour)
	c.Get(ctx, "/a")
	c.Set(ctx, "/a", nil, 0)
	c.Set(ctx, "/a", nil, 0)
	c.SetACL(ctx, "/a/b", readOnly, -1)
	c.SetACL(ctx, "/a/b", open, -1)
	c.Multi(ctx, zk.CreateOp("/m1", nil, open, 0), zk.CheckOp("/m1", 0), zk.SetOp("/m1", nil, -1), zk.DeleteOp("/m1", -1))
	c.Multi(ctx, zk.CreateOp("/m1", nil, open, 0), zk.DeleteOp("/nope", -1))
	c.AddAuth(ctx, "digest", []byte("joe:secret"))
	c.Create(ctx, "/sec", nil, open, 0)
	c.Delete(ctx, "/sec", -1)
	c.Delete(ctx, "/nope", -1)
	c.Reconfig(ctx, zk.Reconfiguration{Leaving: []string{"3"}})
	c.Close()
	want, err := os.ReadFile("testdata/apache.txt")
	if err != nil || masked(log.String()) != masked(string(want)) {
		t.Errorf("got\n%swant\n%s%v", log, want, err)
	}
	if n := len(log.Lines(fmt.Sprintf(" session=%#x\t", uint64(session)))); n != len(log.Lines()) {
		t.Errorf("only %d events name the session %v", n, session)
	}
}

func TestEventsOfASingleServer(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, log := single(t, map[string]string{"extendedTypesEnabled": "true"})
		playRecording(t, c, log)
	})
}

func TestEventsOfAnEnsemble(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e, all := ensemble(t, map[string]string{"extendedTypesEnabled": "true"})
		follower := e.Leader()%3 + 1
		playRecording(t, servertest.Connect(t, e.Addr(follower)), all[follower])
		delete(all, follower)
		for id, log := range all {
			if log.Await(t, "OrExpire\tznode=/a/es-"); len(log.Lines()) != 2 {
				t.Errorf("server %d has more than the end of the ephemeral znodes:\n%s", id, log)
			}
		}
	})
}

func TestReconfig(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e, all := ensemble(t, map[string]string{"reconfigEnabled": "true", "skipACL": "yes"})
		leader := e.Leader()
		change := zk.Reconfiguration{Leaving: []string{fmt.Sprint(leader%3 + 1)}, Version: -1}
		if _, _, err := servertest.Connect(t, e.Addr(leader)).Reconfig(t.Context(), change); err != nil {
			t.Fatal(err)
		}
		all[leader].Await(t, "operation=reconfig\tznode=/zookeeper/config\tresult=success")
	})
}

func TestRefusalWithoutATransaction(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e, all := ensemble(t, map[string]string{"enableEagerACLCheck": "true", "localSessionsEnabled": "true"})
		follower := e.Leader()%3 + 1
		c := servertest.Connect(t, e.Addr(follower))
		c.Create(t.Context(), "/a", nil, readOnly, 0)
		c.Set(t.Context(), "/a", nil, -1)
		c.Create(t.Context(), "/b", nil, open, zk.Ephemeral)
		if log := all[follower]; len(log.Lines("znode=/", "result=failure")) != 2 {
			t.Error(log)
		}
	})
}

// A client cannot avoid the log by leaving a follower before its write is committed.
func TestClientLeavesEarly(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e, all := ensemble(t, map[string]string{"flushDelay": "500", "maxWriteQueuePollTime": "500"})
		follower := e.Leader()%3 + 1
		c := servertest.Connect(t, e.Addr(follower))
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		_, err := c.Multi(ctx, zk.SetOp("/", nil, -1))
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("the write is not in flight when its client leaves: %v", err)
		}
		c.Detach()
		all[follower].Await(t, "ip=127.0.0.1\toperation=setData\tznode=/\tresult=invoked")
	})
}

func TestClientsCannotForgeAuditEvents(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, log := single(t, nil)
		c.AddAuth(t.Context(), "digest", []byte("eve\tip=elsewhere:secret"))
		c.SetACL(t.Context(), "/", []zk.ACL{{Perms: proto.PermRead, Scheme: "digest", ID: "a\nb:hash"}, open[0]}, -1)
		want := `INFO session=0x|user=eve\u0009ip=elsewhere,127.0.0.1|ip=127.0.0.1|operation=setAcl|znode=/|` +
			`acl=digest:a\u000ab:x:rworld:anyone:cdrwa|result=success` + "\n"
		if got := strings.ReplaceAll(masked(log.String()), "\t", "|"); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	})
}

func TestMistypedSchemeHidesTheID(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, log := single(t, nil)
		c.SetACL(t.Context(), "/", []zk.ACL{
			{Perms: proto.PermRead, Scheme: "digets", ID: "joe:hunter2"},
			{Perms: proto.PermRead, Scheme: "joe", ID: "hunter2"},
			{Perms: proto.PermRead, Scheme: "x509", ID: "CN=shop"},
		}, -1)
		if got := log.String(); !strings.Contains(got, "acl=digets:x:rjoe:x:rx509:CN=shop:r\t") {
			t.Errorf("got %s", got)
		}
	})
}

func TestBarePasswordIsNoUser(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, log := single(t, nil)
		c.AddAuth(t.Context(), "digest", []byte("secret"))
		c.SetACL(t.Context(), "/", open, -1)
		if got := log.String(); !strings.Contains(got, "\tuser=127.0.0.1\t") {
			t.Errorf("got %s", got)
		}
	})
}

func TestRepeatsInAMultiAreOneEvent(t *testing.T) {
	create, remove := zk.CreateOp("/a", nil, open, 0), zk.DeleteOp("/a", -1)
	set, numbered := zk.SetOp("/", nil, -1), zk.CreateOp("/n-", nil, open, zk.Sequential)
	for name, tt := range map[string]struct {
		ops    []zk.Op
		events int
		want   string // the end of the log
	}{
		"ten":        {slices.Repeat([]zk.Op{set}, 10), 10, "operation=setData|znode=/|result=success\n"},
		"eleven":     {slices.Repeat([]zk.Op{set}, 11), 1, "operation=setData|znode=/|result=success|repeats=11\n"},
		"sequential": {slices.Repeat([]zk.Op{numbered}, 11), 11, "0010|znode_type=persistent_sequential|result=success\n"},
		"interleaved": {append(slices.Repeat([]zk.Op{create, set, remove}, 20), create), 3,
			"operation=create|znode=/a|znode_type=persistent|result=success|repeats=21\n"},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				c, log := single(t, nil)
				if _, err := c.Multi(t.Context(), tt.ops...); err != nil {
					t.Fatal(err)
				}
				got := strings.ReplaceAll(log.String(), "\t", "|")
				if len(log.Lines()) != tt.events || !strings.HasSuffix(got, tt.want) {
					t.Errorf("got\n%swant %d events that end with\n%s", got, tt.events, tt.want)
				}
			})
		})
	}
}

func TestRepeatsOfAClientThatLeavesEarly(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e, all := ensemble(t, map[string]string{"flushDelay": "500", "maxWriteQueuePollTime": "500"})
		follower := e.Leader()%3 + 1
		c := servertest.Connect(t, e.Addr(follower))
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		c.Multi(ctx, slices.Repeat([]zk.Op{zk.CreateOp("/n-", nil, open, zk.Sequential), zk.SetOp("/", nil, -1)}, 11)...)
		c.Detach()
		log := all[follower]
		log.Await(t, "operation=setData\tznode=/\tresult=invoked\trepeats=11")
		if len(log.Lines("znode=/n-")) != 11 {
			t.Errorf("want each sequential create:\n%s", log)
		}
	})
}

func TestRepeatsInJSON(t *testing.T) {
	var log strings.Builder
	audit.New(&log, logging.JSON).Record(audit.Event{Result: audit.Success, Repeats: 11})
	if want := `"result":"success","repeats":11}` + "\n"; !strings.HasSuffix(log.String(), want) {
		t.Errorf("got %swant %s", &log, want)
	}
}
