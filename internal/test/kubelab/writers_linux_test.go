// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"sync"
	"time"

	"paddock/zk"
)

// ledger has the names of the znodes whose creation a server has acknowledged.
type ledger struct {
	mu    sync.Mutex
	names []string
}

func (l *ledger) add(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.names = append(l.names, name)
}

func (l *ledger) all() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.names)
}

// dial opens a connection to the client port of a pod.
func (r *release) dial(ctx context.Context, p *pod) (net.Conn, error) {
	plain := &net.Dialer{Timeout: time.Second}
	if r.tls == nil {
		return plain.DialContext(ctx, "tcp", p.port("client"))
	}
	config := r.tls.Clone()
	config.ServerName = p.host()
	return (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", p.port("client-tls"))
}

// session runs use with a session at one pod.
func (r *release) session(ctx context.Context, p *pod, sasl zk.Mechanism, use func(*zk.Client) error) error {
	options := []zk.Option{zk.WithConnectRounds(1), zk.WithDialer(func(ctx context.Context, _ string) (net.Conn, error) { return r.dial(ctx, p) })}
	if sasl != nil {
		options = append(options, zk.WithSASL(sasl))
	}
	connecting, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	c, err := zk.Connect(connecting, p.address.String(), options...)
	if err != nil {
		return err
	}
	defer c.Close()
	return use(c)
}

// startWriters has a client write through each server, ready or not, and looks for a second leader. It returns the stop.
func (r *release) startWriters() func() {
	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	all.Go(func() {
		known := map[*pod]bool{}
		until(ctx, func() bool {
			for _, p := range r.servers() {
				if !known[p] {
					known[p] = true
					all.Go(func() { r.write(ctx, p) })
				}
			}
			r.checkLeaders()
			return false
		})
	})
	return sync.OnceFunc(func() { cancel(); all.Wait() })
}

// write creates znodes while the pod runs. After each, the server must have the last one that any server acknowledged before.
func (r *release) write(ctx context.Context, p *pod) {
	n := 0
	fails := func(c *zk.Client) bool {
		n++
		before, name := r.acknowledged.all(), fmt.Sprintf("%s-%d", p.address, n)
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		_, err := c.Create(ctx, "/"+name, nil, zk.OpenACL, 0)
		if err == nil {
			r.acknowledged.add(name)
		}
		if err == nil && len(before) > 0 {
			if _, _, err = c.Get(ctx, "/"+before[len(before)-1]); errors.Is(err, zk.ErrNoNode) {
				r.t.Errorf("%s serves without the acknowledged write %s", p.Metadata.Name, before[len(before)-1])
			}
		}
		return err != nil
	}
	until(ctx, func() bool {
		r.session(ctx, p, r.sasl, func(c *zk.Client) error {
			until(ctx, func() bool { return fails(c) })
			return nil
		})
		return !p.running.Load()
	})
}

var leads = regexp.MustCompile(`Zxid: 0x(\w*?)\w{1,8}\nMode: (leader|standalone)`)

// term returns the epoch and the mode of a server that leads, or "".
func (r *release) term(p *pod) string {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	conn, err := r.dial(ctx, p)
	if err != nil {
		return ""
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(2 * time.Second))
	io.WriteString(conn, "srvr")
	answer, _ := io.ReadAll(conn)
	if m := leads.FindSubmatch(answer); m != nil {
		return fmt.Sprintf("%s %s", m[1], m[2])
	}
	return ""
}

// checkLeaders fails if a server leads in one epoch before and after another does.
func (r *release) checkLeaders() {
	var first *pod
	var was string
	for _, p := range r.servers() {
		switch term := r.term(p); {
		case term == "":
		case first != nil && r.term(first) == was:
			r.t.Errorf("%s and %s both lead: %s, %s", first.Metadata.Name, p.Metadata.Name, was, term)
		default:
			first, was = p, term
		}
	}
}

var errOtherMembers = errors.New("other members")

// hasAll fails unless the server has every acknowledged write, and these numbers of members.
func (r *release) hasAll(p *pod, voters, observers int) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	want := r.acknowledged.all()
	return r.session(ctx, p, r.sasl, func(c *zk.Client) error {
		err := c.Sync(ctx, "/")
		names, err1 := c.Children(ctx, "/")
		config, _, err2 := c.GetConfig(ctx)
		if err = cmp.Or(err, err1, err2); err != nil {
			return err
		}
		slices.Sort(names)
		for _, name := range want {
			if _, ok := slices.BinarySearch(names, name); !ok {
				r.t.Fatalf("%s has lost the acknowledged write %s", p.Metadata.Name, name)
			}
		}
		count := func(role string) int { return len(regexp.MustCompile(`\d:`+role).FindAll(config, -1)) }
		standalone := voters == 1 && len(config) == 0
		return unless(standalone || count("participant") == voters && count("observer") == observers, "%s has %w:\n%s", p.Metadata.Name, errOtherMembers, config)
	})
}
