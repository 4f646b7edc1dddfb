// SPDX-License-Identifier: Apache-2.0

package locks

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"

	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zk/recipes"
	"paddock/zktest"
)

// describe returns a line for each lock. A party is its id, or else the end of its name.
func describe(all []*Lock) string {
	names := func(parties []Party) (list []string) {
		for _, p := range parties {
			if p.ID == "" {
				p.ID = p.Path[len(p.Path)-2:]
			}
			list = append(list, p.ID)
		}
		return list
	}
	var lines []string
	for _, l := range all {
		lines = append(lines, fmt.Sprint(l.Path, " ", l.Layout, " ", l.Kind, " ", names(l.Holders), names(l.Waiters), l.Holding, l.Waiting, l.Limit, l.Note != ""))
	}
	return strings.Join(lines, "\n")
}

func findAll(t *testing.T, c *zk.Client, s Search) (all Result) {
	t.Helper()
	for {
		r, err := Find(t.Context(), c, s)
		if err != nil {
			t.Fatal(err)
		}
		all.Locks, all.Visited, all.Unreadable = append(all.Locks, r.Locks...), all.Visited+r.Visited, all.Unreadable+r.Unreadable
		if s.After = r.Next; r.Next == "" {
			return all
		}
	}
}

var whole = Search{Root: "/", Znodes: 1 << 20, Locks: 100}

// plant creates znodes and their parents. A path that ends in ! is ephemeral.
func plant(t *testing.T, c *zk.Client, paths ...string) {
	t.Helper()
	for _, p := range paths {
		p, ephemeral := strings.CutSuffix(p, "!")
		if up := path.Dir(p); up != "/" {
			plant(t, c, up)
		}
		flags := map[bool]zk.CreateFlags{true: zk.Ephemeral}[ephemeral]
		if _, err := c.Create(t.Context(), p, nil, zk.OpenACL, flags); err != nil && !errors.Is(err, zk.ErrNodeExists) {
			t.Fatal(err)
		}
	}
}

func TestRecipes(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t)
		for layout, name := range map[recipes.Layout]string{recipes.Curator: curator, recipes.Kazoo: kazoo} {
			plant(t, server.Connect(), "/"+name)
			c, err := zk.Connect(t.Context(), server.Addr()+"/"+name, zk.WithDialer(server.Dial))
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			ctx, parties := t.Context(), 0
			join := func(id string, enter func(opts ...recipes.Option)) { // one after the other, so that the order is known
				go enter(recipes.WithLayout(layout), recipes.WithID(id))
				parties++
				testutil.Await(t, id, func() bool {
					n, last := 0, false
					for _, l := range findAll(t, c, whole).Locks {
						n += l.Holding + l.Waiting
						last = last || id != "s1" && id != "s2" || l.Kind == "semaphore" && l.Waiting == 0 && strings.Contains(describe([]*Lock{l}), id)
					}
					return n == parties && last
				})
			}
			for _, id := range []string{"a", "b"} {
				join(id, func(o ...recipes.Option) { recipes.NewLock(c, "/lock", o...).Acquire(ctx) })
				join(id, func(o ...recipes.Option) { recipes.NewLeaderLatch(c, "/elect", o...) })
				join("r"+id, func(o ...recipes.Option) { recipes.NewReadLock(c, "/rw", o...).Acquire(ctx) })
			}
			join("w", func(o ...recipes.Option) { recipes.NewWriteLock(c, "/rw", o...).Acquire(ctx) })
			join("rc", func(o ...recipes.Option) { recipes.NewReadLock(c, "/rw", o...).Acquire(ctx) })
			for _, id := range []string{"s1", "s2", "s3", "s4"} {
				join(id, func(o ...recipes.Option) { recipes.NewSemaphore(c, "/sem", 2, o...).Acquire(ctx) })
			}
			q := recipes.NewQueue(c, "/q", recipes.WithLayout(layout))
			err = errors.Join(q.Put(ctx, nil), q.Put(ctx, nil), q.Put(ctx, nil))
			if _, taking := q.Take(ctx); errors.Join(err, taking) != nil {
				t.Fatal(err, taking)
			}

			election, limit := "election", 0
			if layout == recipes.Kazoo {
				election, limit = "lock", 2
			}
			want := fmt.Sprintf(`/elect %[1]s %[2]s [a] [b] 1 1 0 false
/lock %[1]s lock [a] [b] 1 1 0 false
/q %[1]s queue [00] [01 02] 1 2 0 false
/rw %[1]s read-write-lock [ra rb] [w rc] 2 2 0 false
/sem %[1]s semaphore [s1 s2] [s3 s4] 2 2 %[3]d false`, name, election, limit)
			found := findAll(t, c, whole)
			inParts := findAll(t, c, Search{Root: "/", Znodes: 1, Locks: 1})
			again, err := Read(ctx, c, strings.Fields("/elect /gone /lock /q /rw /sem"))
			for _, r := range []Result{found, inParts, again} {
				if got := describe(r.Locks); got != want || err != nil || inParts.Visited != found.Visited {
					t.Errorf("after %d znodes, %v:\n%s\nwant\n%s", r.Visited, err, got, want)
				}
			}
		}
	})
}

func TestOddTrees(t *testing.T) {
	const hex = "0123456789abcdef0123456789abcdef"
	for name, tt := range map[string]struct{ znodes, want string }{
		"go-zookeeper":     {"/l/_c_f00d-lock-0000000012! /l/_c_beef-lock-0000000013!", "/l curator lock [12] [13] 1 1 0 false"},
		"both libraries":   {"/l/x-lock-0000000001! /l/y__lock__0000000002!", "/l curator lock [01] [02] 1 1 0 true"},
		"nested locks":     {"/l/x-lock-0000000001! /l/sub/x-lock-0000000002!", "/l curator lock [01] [] 1 0 0 false\n/l/sub curator lock [02] [] 1 0 0 false"},
		"lock at the root": {"/x-lock-0000000001! /l/x-lock-0000000002!", "/ curator lock [01] [] 1 0 0 false\n/l curator lock [02] [] 1 0 0 false"},
		"kazoo's queue":    {"/q/entry-100-0000000002 /q/entry-200-0000000001", "/q kazoo queue [] [01 02] 0 2 0 false"},
		"a simple queue":   {"/q/qn-0000000007", "/q curator queue [] [07] 0 1 0 false"},
		"claims elsewhere": {"/c/queue-0000000001!", "/c curator queue [01] [] 1 0 0 true"},
		"Solr's overseer": {"/o/leader! /o/election/72-b:8983_solr-n_0000000003! /o/election/-71-a-1:8983_solr-n_0000000004!",
			"/o/election solr election [b:8983_solr] [a-1:8983_solr] 1 1 0 false"},
		"not Solr's":         {"/jobs/1-a-n_0000000001 /election/n_0000000001", ""},
		"Hadoop's elector":   {"/ha/ActiveBreadCrumb /ha/ActiveStandbyElectorLock! /idle/ActiveBreadCrumb", "/ha hadoop election [ck] [] 1 0 0 false"},
		"names that mislead": {"/a/leases/x /a/locks/x-lock-0000000003! /b/" + hex + " /c/entries/x /c/taken /d/block-1", "/a/locks curator lock [03] [] 1 0 0 false"},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				c := zktest.Start(t).Connect()
				plant(t, c, strings.Fields(tt.znodes)...)
				for _, s := range []Search{whole, {Root: "/", Znodes: 1, Locks: 1}} {
					if got := describe(findAll(t, c, s).Locks); got != tt.want {
						t.Errorf("got\n%s\nwant\n%s", got, tt.want)
					}
				}
			})
		})
	}
}

func TestLargeDirectories(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := zktest.Start(t).Connect()
		plant(t, c, "/leaves", "/q", "/z/x-lock-0000000001!")
		var ops []zk.Op
		for range manyChildren {
			ops = append(ops, zk.CreateOp("/leaves/n", nil, zk.OpenACL, zk.Sequential), zk.CreateOp("/q/queue-", nil, zk.OpenACL, zk.Sequential))
		}
		if _, err := c.Multi(t.Context(), ops...); err != nil {
			t.Fatal(err)
		}
		r := findAll(t, c, whole)
		if q := r.Locks[0]; r.Visited > 10 || len(r.Locks) != 2 || q.Waiting != manyChildren || len(q.Waiters) != Listed {
			t.Errorf("after %d znodes: %s", r.Visited, describe(r.Locks))
		}
		plant(t, c, "/leaves/n0000000500/x-lock-0000000001!")
		if r := findAll(t, c, whole); len(r.Locks) != 3 {
			t.Errorf("a lock among leaves is missed: %s", describe(r.Locks))
		}
	})
}

func TestHadoopID(t *testing.T) {
	for data, want := range map[string]string{
		"\x0a\x04prod\x12\x03nn1\x1a\x05host1\x20\xd4\x3e\x28\xd3\x3e": "nn1 on host1",
		"\x0a\x04yarn\x12\x03rm2":                                      "rm2",
		"host1:8080":                                                   "host1:8080",
		"\x12\x03rm2\x1a\x09\xff":                                      "",
	} {
		if got := hadoopID(hadoopLock, []byte(data)); got != want {
			t.Errorf("%q: got %q, want %q", data, got, want)
		}
	}
}
