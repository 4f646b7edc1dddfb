// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

// others are the servers of a cluster of three but one.
func others(sid int) []int { return []int{sid%3 + 1, (sid+1)%3 + 1} }

// fill makes n znodes by way of one client and returns their paths.
func (c *cluster) fill(cl *zk.Client, name string, n int) (paths []string) {
	c.t.Helper()
	for i := range n {
		p := fmt.Sprintf("/%s-%d", name, i)
		c.create(cl, p)
		paths = append(paths, p)
	}
	return paths
}

// Three servers: writes through each are read from each; without the leader the
// others go on; it comes back and gets what it missed, as a DIFF. This test uses real sockets
// and disks, for the wiring.
func TestEnsembleOutlivesItsLeader(t *testing.T) {
	c := newCluster(t, "ppp", "")
	c.Start()
	lead := c.Leader()
	var paths []string
	for sid := 1; sid <= 3; sid++ {
		cl := c.connect(sid)
		paths = append(paths, c.fill(cl, fmt.Sprintf("through-%d", sid), 5)...)
		cl.Close()
	}
	for sid := 1; sid <= 3; sid++ {
		c.has(sid, paths...)
	}
	c.agree()

	c.Kill(lead)
	if next := c.Leader(); next == lead {
		t.Fatalf("server %d leads and is dead", lead)
	}
	cl := c.connect(others(lead)...)
	paths = append(paths, c.fill(cl, "without", 5)...)
	cl.Close()
	c.Start(lead)
	c.Leader()
	c.has(lead, paths...)
	c.agree()
	c.said(lead, "following - synchronization - diff")
}

// A member that has missed many writes to a small tree gets the log, unless snapshotSizeFactor asks for the tree.
func TestEnsembleSendsTheLogOfASmallTree(t *testing.T) {
	for way, extra := range map[string]string{"diff": "", "snap": "snapshotSizeFactor=0.33"} {
		t.Run(way, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				c := newClusterWithFiles(t, "ppp", extra)
				c.Start()
				lead := c.Leader()
				cl := c.connect(lead)
				paths := c.fill(cl, "value", 1)
				away := others(lead)[0]
				c.has(away, paths...)
				c.Stop(away)
				for range 600 { // more than the leader keeps in memory
					_, err := cl.Set(t.Context(), paths[0], make([]byte, 100), -1)
					if err != nil {
						t.Fatal(err)
					}
				}
				earlier := len(c.Server(away).Log.String())
				c.Start(away)
				c.Leader()
				c.agree()
				if log := c.Server(away).Log.String()[earlier:]; !strings.Contains(log, "following - synchronization - "+way) {
					t.Errorf("server %d has not caught up by %s", away, way)
				}
			})
		})
	}
}

// A server that lost its disk is sent the tree.
func TestEnsembleServesAWipedServer(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterOnDisk(t, "ppp", "snapshotSizeFactor=-1")
		c.Start()
		lead := c.Leader()
		cl := c.connect(lead)
		paths := c.fill(cl, "before", 20)
		lost := others(lead)[0]
		c.Stop(lost)
		c.wipe(lost)
		paths = append(paths, c.fill(cl, "meanwhile", 20)...)
		c.Start(lost)
		c.Leader()
		c.said(lost, "following - synchronization - snap")
		paths = append(paths, c.fill(cl, "after", 20)...)
		c.has(lost, paths...)
		c.agree()

		// What it was sent is on its disk.
		c.Stop(lost)
		c.Start(lost)
		c.Leader()
		c.has(lost, paths...)
		c.agree()
	})
}

// A server that has missed more than the leader keeps in memory gets the log or the tree,
// whichever the size of the present tree favours. The leader's only snapshot is of an empty tree.
func TestEnsembleChoosesByThePresentTree(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "snapshotSizeFactor=0.33")
		c.Start()
		lead := c.Leader()
		cl, away := c.connect(lead), others(lead)[0]
		large := make([]byte, 900_000)
		for _, tc := range []struct {
			data []byte
			want string
		}{{large, "diff"}, {nil, "snap"}} {
			c.create(cl, "/"+tc.want)
			_, err := cl.Set(t.Context(), "/diff", tc.data, -1)
			c.must(err)
			c.agree()
			c.Stop(away)
			before := len(c.Server(away).Log.String())
			paths := c.fill(cl, tc.want, 600)
			c.Start(away)
			c.Leader()
			c.has(away, paths[len(paths)-1])
			c.agree()
			if log := c.Server(away).Log.String()[before:]; !strings.Contains(log, "synchronization - "+tc.want) {
				t.Errorf("want a %s:\n%s", tc.want, log)
			}
		}
	})
}

// A server truncates a transaction that was never committed from its log.
func TestEnsembleTruncates(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterOnDisk(t, "ppp", "")
		c.Start()
		lead := c.Leader()
		cl := c.connect(others(lead)...)
		paths := c.fill(cl, "before", 5)
		c.agree()
		c.Kill(lead)
		c.proposeAlone(lead, "/never")
		c.Leader()
		paths = append(paths, c.fill(cl, "after", 5)...)
		c.Start(lead)
		c.Leader()
		c.said(lead, "following - synchronization - trunc")
		c.has(lead, paths...)
		c.agree()
		own := c.connect(lead)
		defer own.Close()
		if _, there, err := own.Exists(context.Background(), "/never"); there || err != nil {
			t.Errorf("the transaction that was truncated is visible: %t, %v", there, err)
		}

		// And it does not come back with a restart.
		c.Stop(lead)
		c.Start(lead)
		c.Leader()
		c.has(lead, paths...)
		c.agree()
	})
}

// A leader may send a tree with an uncommitted transaction and fail before it serves. The
// learner then has no older history to truncate to.
func TestEnsembleReplacesATree(t *testing.T) {
	for name, writes := range map[string]int{"a later history": 5, "nothing new": 0} {
		runInBubble(t, name, func(t *testing.T) {
			c := newClusterOnDisk(t, "pppo", "")
			c.Start()
			lead := c.Leader()
			cl := c.connect(1, 2, 3)
			paths := c.fill(cl, "before", 5)
			c.agree()
			c.Stop(4)
			c.proposeAlone(4, "/never")
			c.keepTree(4)
			c.Stop(lead)
			c.Start(lead)
			c.Leader()
			paths = append(paths, c.fill(cl, "after", writes)...)
			c.Start(4)
			c.Leader()
			c.said(4, "observing - synchronization - trunc")
			c.said(4, "observing - synchronization - snap")
			for range 2 {
				c.has(4, paths...)
				c.agree()
				c.Stop(4)
				c.Start(4)
				c.Leader()
			}
		})
	}
}

// keepTree leaves a server that does not run with what it has if it was sent its
// tree: a snapshot and no log.
func (c *cluster) keepTree(sid int) {
	c.t.Helper()
	log := slog.New(slog.DiscardHandler)
	store, err := storage.Open(server.StorageOptions(c.load(sid), log, nil))
	c.must(err)
	tr := tree.New()
	defer tr.Close()
	_, err = treefile.Recover(store, tr, log)
	c.must(err)
	c.must(treefile.Snapshot(store, tr))
	c.must(store.Log().Close())
	for _, path := range c.logs(sid) {
		c.must(os.Remove(path))
	}
}

// proposeAlone logs a create on a server that does not run, as a leader does
// whose followers are gone.
func (c *cluster) proposeAlone(sid int, path string) {
	c.t.Helper()
	store, err := storage.Open(server.StorageOptions(c.load(sid), slog.New(slog.DiscardHandler), nil))
	c.must(err)
	var none discard
	rec, err := store.Recover(&none)
	c.must(err)
	txn := proto.Txn{Session: 1, Zxid: rec.LastZxid + 1, Type: proto.OpCreate,
		Body: &proto.CreateTxn{Path: path, ACL: zk.OpenACL, ParentCversion: -1}}
	var b storage.Batch
	b.Add(&txn)
	c.must(store.Log().Append(&b))
	c.must(store.Log().Sync())
	c.must(store.Log().Close())
}

// discard is a recovery that keeps nothing.
type discard struct{}

func (discard) Reset()                                                      {}
func (discard) LoadSession(int64, int32)                                    {}
func (discard) LoadACL(int64, []proto.ACL)                                  {}
func (discard) LoadNode(_, _ []byte, _ int64, _ *proto.StatPersisted) error { return nil }
func (discard) LoadDone(proto.Zxid, *storage.SnapDigest) error              { return nil }
func (discard) Replay(*proto.Txn) error                                     { return nil }

// An observer takes writes and shows them, and does not count.
func TestEnsembleWithAnObserver(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppo", "")
		c.Start()
		lead := c.Leader()
		if lead == 3 {
			t.Fatal("the observer leads")
		}
		cl := c.connect(3)
		defer cl.Close()
		paths := c.fill(cl, "by-observer", 10)
		for sid := 1; sid <= 3; sid++ {
			c.has(sid, paths...)
		}
		c.agree()
		c.await("the leader counting its observer", func() bool {
			h := c.Server(lead).Local().Health()
			return h.SyncedObservers == 1 && h.SyncedFollowers == 1 && h.Learners == 2 && h.Voters == 2
		})
		if mode := c.Server(3).Local().Health().Mode; mode != "observer" {
			t.Errorf("server 3 is a %s", mode)
		}
		c.Kill(3)
		late := c.fill(c.connect(1, 2), "without-observer", 5)
		c.Start(3)
		c.Leader()
		c.has(3, late...)
		c.agree()
	})
}

// A session outlives the server that its client was connected to, with its
// ephemeral znode.
func TestSessionMovesBetweenServers(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start()
		c.Leader()
		cl := c.connect()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if _, err := cl.Create(ctx, "/mine", nil, zk.OpenACL, zk.Ephemeral); err != nil {
			t.Fatal(err)
		}
		id, at := cl.SessionID(), cl.Server()
		dead := 0
		for _, n := range c.Servers {
			if strings.HasSuffix(at, fmt.Sprintf(":%d", n.Port())) {
				dead = n.ID
			}
		}
		c.Kill(dead)
		c.Leader()
		c.create(cl, "/after-the-move")
		if cl.SessionID() != id || cl.Server() == at {
			t.Errorf("session %v at %s, was %v at %s", cl.SessionID(), cl.Server(), id, at)
		}
		for _, sid := range others(dead) {
			own := c.connect(sid)
			stat, there, err := own.Exists(ctx, "/mine")
			if err != nil || !there || stat.EphemeralOwner != int64(id) {
				t.Errorf("server %d shows the ephemeral znode: %t, owner %#x, %v", sid, there, stat.EphemeralOwner, err)
			}
			own.Close()
		}
		if err := cl.Close(); err != nil {
			t.Fatal(err)
		}
		own := c.connect(others(dead)...)
		defer own.Close()
		c.await("the ephemeral znode gone with its session", func() bool {
			_, there, err := own.Exists(ctx, "/mine")
			return err == nil && !there
		})
	})
}

// No acknowledged write is lost, whichever server dies.
func TestEnsembleKeepsWhatItAcknowledged(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.slowDisks()
		c.Start()
		c.Leader()
		var (
			mu    sync.Mutex
			acked []string
			wg    sync.WaitGroup
		)
		ctx, stop := context.WithCancel(context.Background())
		defer stop()
		for w := range 3 {
			cl := c.connect()
			wg.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					p := fmt.Sprintf("/w%d-%d", w, i)
					if _, err := cl.Create(ctx, p, []byte(p), zk.OpenACL, 0); err == nil {
						mu.Lock()
						acked = append(acked, p)
						mu.Unlock()
					} else {
						time.Sleep(retryPause)
					}
				}
			})
		}
		count := func() int {
			mu.Lock()
			defer mu.Unlock()
			return len(acked)
		}
		for round := range 3 {
			had := count()
			c.await("some writes", func() bool { return count() > had+50 })
			dead := c.Leader()
			if round == 1 {
				dead = others(dead)[0]
			}
			c.Kill(dead)
			c.Leader()
			had = count()
			c.await("writes without one server", func() bool { return count() > had+50 })
			c.Start(dead)
			c.Leader()
		}
		stop()
		wg.Wait()
		c.agree()
		for sid := 1; sid <= 3; sid++ {
			c.has(sid, acked...)
		}
		t.Logf("%d writes", len(acked))
	})
}

// A leader that is stopped hands over, and its clients' requests are answered
// meanwhile.
func TestEnsembleHandsOver(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterOnDisk(t, "ppp", "")
		c.Start()
		lead := c.Leader()
		keep := others(lead)[0]
		cl := c.connect(keep)
		defer cl.Close()
		paths := c.fill(cl, "before", 5)
		connections := c.Server(keep).Local().Pipe().Counts().Connections.Load()
		c.Stop(lead)
		c.said(lead, "transferring leadership")
		c.Leader()
		paths = append(paths, c.fill(cl, "after", 5)...)
		if now := c.Server(keep).Local().Pipe().Counts().Connections.Load(); now != connections {
			t.Errorf("the client of a follower has connected %d times more", now-connections)
		}
		for _, sid := range others(lead) {
			c.has(sid, paths...)
		}
		c.agree()
	})
}

// All servers stop and start again with what they had.
func TestEnsembleComesBack(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "snapCount=20")
		c.Start()
		lead := c.Leader()
		cl := c.connect(lead)
		paths := c.fill(cl, "before", 60)
		epoch := c.Server(lead).Local().Health().Epoch
		cl.Detach()
		for sid := 1; sid <= 3; sid++ {
			c.Kill(sid)
		}
		c.Start()
		lead = c.Leader()
		if now := c.Server(lead).Local().Health().Epoch; now <= epoch {
			t.Errorf("epoch %d follows %d", now, epoch)
		}
		for sid := 1; sid <= 3; sid++ {
			c.has(sid, paths...)
		}
		c.agree()
		text := c.ask(lead, "conf")
		if !strings.Contains(text, "membership: \nserver.1=127.0.0.1:") || !strings.HasSuffix(text, "\nversion=0") {
			t.Errorf("conf says %q", text)
		}
		shown := c.connect(1)
		defer shown.Close()
		data, _, err := shown.Get(context.Background(), proto.ConfigPath)
		if err != nil || !strings.HasPrefix(string(data), "server.1=127.0.0.1:") || !strings.HasSuffix(string(data), "\nversion=0") {
			t.Errorf("%s is %q, %v", proto.ConfigPath, data, err)
		}
	})
}

// ask is what a server answers to a four-letter word.
func (c *cluster) ask(sid int, word string) string {
	return string(c.Server(sid).Local().Words().FourLetter(word))
}

func TestWordsWithoutALeader(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start(1)
		const not = "This ZooKeeper instance is not currently serving requests\n"
		for word, want := range map[string]string{"srvr": not, "mntr": not, "conf": not, "cons": not, "dump": not, "wchs": not, "ruok": "imok", "isro": "null"} {
			if got := c.ask(1, word); got != want {
				t.Errorf("%s: %q, want %q", word, got, want)
			}
		}
		if got := c.ask(1, "envi"); !strings.HasPrefix(got, "Environment:\n") {
			t.Errorf("envi: %q", got)
		}
		c.Start(2, 3)
		lead := c.Leader()
		for sid := 1; sid <= 3; sid++ {
			mode, state := "follower", "following - broadcast"
			if sid == lead {
				mode, state = "leader", "leading - broadcast"
			}
			if got := c.ask(sid, "srvr"); !strings.Contains(got, "\nMode: "+mode+"\n") {
				t.Errorf("srvr of server %d: %q, want %s", sid, got, mode)
			}
			if got := c.ask(sid, "mntr"); !strings.Contains(got, "zk_server_state\t"+mode+"\nzk_peer_state\t"+state+"\n") || !strings.Contains(got, "zk_quorum_size\t3\n") {
				t.Errorf("mntr of server %d: %q", sid, got)
			}
			if got := c.ask(sid, "isro"); got != "rw" {
				t.Errorf("isro of server %d: %q", sid, got)
			}
		}
		c.await("mntr of a leader with its followers", func() bool {
			got := c.ask(lead, "mntr")
			return strings.Contains(got, "zk_learners\t2\nzk_synced_followers\t2\n")
		})
	})
}

// Clients that cannot be served in time are disconnected.
func TestClientsAreDismissed(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start()
		lead := c.Leader()
		keep := others(lead)[0]
		cl := c.connect(keep)
		c.create(cl, "/before")
		c.Kill(lead)
		c.Kill(others(lead)[1])
		c.await("the client disconnected", func() bool { return c.Server(keep).Local().Port().Open() == 0 || cl.State() != zk.Connected })
	})
}

func TestReadOnlyWithoutALeader(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "readonlymode.enabled=true")
		c.Start()
		lead := c.Leader()
		cl := c.connect(lead)
		paths := c.fill(cl, "before", 3)
		cl.Close()
		keep := others(lead)[0]
		c.Kill(lead)
		c.Kill(others(lead)[1])
		c.await("a read-only server", func() bool { return c.ask(keep, "isro") == "ro" })
		if got := c.ask(keep, "srvr"); !strings.Contains(got, "\nREAD-ONLY mode; serving only read-only clients\n") || !strings.Contains(got, "\nMode: read-only\n") {
			t.Errorf("srvr: %q", got)
		}
		c.Start(lead)
		c.Leader()
		c.has(keep, paths...)
		if got := c.ask(keep, "isro"); got != "rw" {
			t.Errorf("isro with a leader: %q", got)
		}
	})
}

// Ensembles of other shapes serve as well.
func TestEnsemblesOfOtherShapes(t *testing.T) {
	for _, tc := range []struct{ name, roles, extra string }{
		{"one voter", "p", "standaloneEnabled=false"},
		{"one voter and an observer", "po", "standaloneEnabled=false"},
		{"two", "pp", ""},
		{"seven, and an observer", "pppppppo", ""},
		{"groups, of which one has no weight", "pppp", "group.1=1:2:3\ngroup.2=4\nweight.1=1\nweight.2=1\nweight.3=1\nweight.4=0"},
		{"batches that wait for company", "ppp", "flushDelay=2\nmaxBatchSize=3"},
	} {
		runInBubble(t, tc.name, func(t *testing.T) {
			c := newCluster(t, tc.roles, tc.extra)
			c.Start()
			c.Leader()
			var paths []string
			for _, n := range c.Servers {
				cl := c.connect(n.ID)
				paths = append(paths, c.fill(cl, fmt.Sprintf("by-%d", n.ID), 5)...)
				cl.Close()
			}
			for _, n := range c.Servers {
				c.has(n.ID, paths...)
			}
			c.agree()
		})
	}
}

// A server that must not take an empty directory for a new database does not
// vote for what it has forgotten, and is sent the tree.
func TestEnsembleWithAServerThatForgot(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "db.autocreate=false")
		for sid := 1; sid <= 3; sid++ {
			disk := c.Server(sid).Disk()
			c.must(disk.MkdirAll(c.data(sid), 0o755))
			c.must(vfs.WriteFileAtomic(disk, filepath.Join(c.data(sid), "initialize"), nil))
		}
		c.Start()
		lead := c.Leader()
		cl := c.connect(lead)
		paths := c.fill(cl, "before", 5)
		lost := others(lead)[0]
		c.agree()
		c.Stop(lost)
		c.wipe(lost)
		c.Start(lost)
		c.Leader()
		c.said(lost, "following - synchronization - snap")
		c.has(lost, paths...)
		c.agree()

		// What it was sent it does not forget: it votes again.
		c.Kill(lead)
		c.Leader()
		c.has(lost, append(paths, c.fill(c.connect(lost), "after", 5)...)...)
	})
}

// Apache's server would truncate another ensemble's data to where the zxids seem to diverge, and serve the mixture.
func TestEnsembleWithAStranger(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		other := newClusterWithFiles(t, "p", "standaloneEnabled=false")
		for i := range 3 { // epochs
			other.Start()
			other.Leader()
			other.fill(other.connect(1), fmt.Sprint("theirs", i), 1)
			other.Stop(1)
		}
		c := newClusterWithFiles(t, "ppp", "")
		c.Start(1, 2)
		c.Leader()
		c.fill(c.connect(1, 2), "ours", 5)
		for range 2 { // as many epochs: else it would not follow
			c.Kill(1)
			c.Kill(2)
			c.Start(1, 2)
			c.Leader()
		}
		c.must(os.CopyFS(filepath.Join(c.data(3), "version-2"), os.DirFS(filepath.Join(other.data(1), "version-2"))))
		c.servedByOther(3) // so no note keeps it out
		c.Start(3)
		c.staysOut(3, "their logs have different transactions with the same zxid")
	})
}

// Nothing of a server runs on after its end. Every Bubble checks that too, but this test uses real
// sockets and disks, which have goroutines of their own.
func TestNoGoroutineIsLeft(t *testing.T) {
	before := runtime.NumGoroutine()
	c := newCluster(t, "ppo", "")
	c.Start()
	lead := c.Leader()
	cl := c.connect()
	c.fill(cl, "some", 5)
	c.Kill(3 - lead) // the other voter
	c.Start(3 - lead)
	c.Leader()
	cl.Close()
	for sid := 1; sid <= 3; sid++ {
		c.Stop(sid)
	}
	deadline := time.Now().Add(patience)
	for runtime.NumGoroutine() > before {
		if time.Now().After(deadline) {
			buf := make([]byte, 1<<20)
			t.Fatalf("%d goroutines before, %d after:\n%s", before, runtime.NumGoroutine(), buf[:runtime.Stack(buf, true)])
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// With enableEagerACLCheck a write that its client may not do costs no transaction.
func TestEagerACLCheck(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "enableEagerACLCheck=true")
		c.Start()
		lead := c.Leader()
		for sid := 1; sid <= 3; sid++ {
			cl := c.connect(sid)
			path := fmt.Sprint("/closed-", sid)
			if _, err := cl.Create(context.Background(), path, nil, []proto.ACL{{Perms: proto.PermRead, Scheme: "world", ID: "anyone"}}, 0); err != nil {
				t.Fatal(err)
			}
			c.agree()
			last := func() proto.Zxid {
				v := c.Server(lead).Local().Tree().View(0)
				defer v.Close()
				return v.Zxid()
			}
			before := last()
			if _, err := cl.Set(context.Background(), path, []byte("x"), -1); !errors.Is(err, proto.ErrNoAuth) {
				t.Errorf("server %d: %v", sid, err)
			}
			c.must(cl.Sync(context.Background(), "/"))
			if now := last(); now != before {
				t.Errorf("server %d: %s after the refusal, %s before", sid, now, before)
			}
			cl.Close()
			c.agree()
		}
	})
}
