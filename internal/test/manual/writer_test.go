// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"paddock/internal/security/acl"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

// teams are the logins of two applications. Each closes its znodes to the other, so no login may change all of them.
var teams = []string{"shop:PASSWORD", "billing:PASSWORD"}

// closedBy returns the ACL of a team's znodes.
func closedBy(team string) []zk.ACL {
	user, _, _ := strings.Cut(team, ":")
	return []zk.ACL{{Perms: zk.PermAll, Scheme: acl.Digest, ID: user + ":" + acl.DigestHashes([]byte(team))[0]}}
}

// A writer is one run of the applications. It creates znodes whose data is their path, for each team in turn.
type writer struct {
	stop func() // returns when the writer has ended; it may be called again
	lost bool   // the page says that the recovery gives these writes up

	mu           sync.Mutex
	acknowledged []string
}

// startWriter starts an application that knows all hosts, and waits for its first writes.
func (d *drill) startWriter() *writer {
	d.t.Helper()
	var servers []string
	for _, host := range d.hosts {
		servers = append(servers, d.address(host))
	}
	ctx, cancel := context.WithCancel(d.t.Context())
	client := servertest.Connect(d.t, strings.Join(servers, ","), d.as("admin")...) // the root znode may be closed
	var running sync.WaitGroup
	w := &writer{stop: func() {
		cancel()
		running.Wait()
		client.Close()
	}}
	d.t.Cleanup(w.stop)
	prefix := fmt.Sprintf("/write-%s-", rand.Text())
	d.writers = append(d.writers, w)
	running.Go(func() { w.run(ctx, client, prefix) })
	d.awaitWrites(w)
	return w
}

// run writes until ctx ends. A write that fails may have taken effect or not, so nothing is expected of it.
func (w *writer) run(ctx context.Context, client *zk.Client, prefix string) {
	pace := time.Tick(5 * time.Millisecond)
	for n := 0; ctx.Err() == nil; n++ {
		path := fmt.Sprint(prefix, n)
		if _, err := client.Create(ctx, path, []byte(path), closedBy(teams[n%len(teams)]), 0); err == nil {
			w.acknowledge(path)
		}
		<-pace
	}
}

func (w *writer) acknowledge(path string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acknowledged = append(w.acknowledged, path)
}

func (w *writer) paths() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acknowledged)
}

// awaitWrites waits until ten more writes are acknowledged.
func (d *drill) awaitWrites(w *writer) {
	d.t.Helper()
	enough := len(w.paths()) + 10
	testutil.Await(d.t, "acknowledged writes", func() bool { return len(w.paths()) >= enough })
}

// write runs an application for a few writes. When it returns, all hosts have them.
func (d *drill) write() *writer {
	d.t.Helper()
	w := d.startWriter()
	w.stop()
	d.compare()
	return w
}

var errWrongTree = errors.New("the tree is wrong")

// compare checks that each host has every acknowledged write that is not given up, and none that is.
func (d *drill) compare() {
	d.t.Helper()
	for _, host := range d.hosts {
		client := servertest.Connect(d.t, d.address(host), d.as("shop")...)
		var err error
		testutil.Await(d.t, "the answers of a host", func() bool {
			err = d.compareWith(client)
			return err == nil || errors.Is(err, errWrongTree)
		})
		client.Close()
		if err != nil {
			d.t.Fatalf("zk%d: %v", host, err)
		}
	}
}

func (d *drill) compareWith(client *zk.Client) error {
	ctx, cancel := context.WithTimeout(d.t.Context(), testutil.Patience)
	defer cancel()
	for _, team := range teams {
		if err := client.AddAuth(ctx, acl.Digest, []byte(team)); err != nil {
			return err
		}
	}
	for _, w := range d.writers {
		paths := w.paths()
		if err := client.Sync(ctx, "/"); err != nil {
			return err
		}
		for _, path := range paths {
			data, _, err := client.Get(ctx, path)
			switch {
			case err != nil && !errors.Is(err, zk.ErrNoNode):
				return err
			case w.lost && err == nil:
				return fmt.Errorf("%w: it has %s, which the page calls lost", errWrongTree, path)
			case !w.lost && string(data) != path:
				return fmt.Errorf("%w: it lacks the acknowledged write of %s", errWrongTree, path)
			}
		}
	}
	return nil
}
