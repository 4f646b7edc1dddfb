// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"paddock/internal/client/stranded"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

const (
	// DefaultMaxSessions stays below a server's default for maxClientCnxns, which is 60.
	DefaultMaxSessions = 50

	idleTime    = 2 * time.Minute // after which a caller's unused session closes
	connectTime = 5 * time.Second // that a call waits for a connection; an election takes less
	endTime     = time.Hour       // that the console tries to end an abandoned session
)

// A Pool holds the console's ZooKeeper sessions, and limits their number. Use NewPool.
type Pool struct {
	limit   int // for each ensemble
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu       sync.Mutex
	sessions map[*Ensemble][]*Session
}

// A Session is a ZooKeeper session, from the first attempt to connect.
type Session struct {
	pool        *Pool
	ensemble    *Ensemble
	credentials []dial.Credential
	author      string // see Call.AuthorSession
	shared      bool
	cancel      context.CancelFunc

	ready  chan struct{} // closed when the next two are set
	client *zk.Client
	err    error
	closed chan struct{}

	// The pool's mutex guards these.
	users     int
	forgotten bool // it closes as soon as it has no users
	idle      *time.Timer
}

// NewPool returns a pool with at most limit sessions for each ensemble.
func NewPool(limit int) *Pool {
	p := &Pool{limit: limit, sessions: map[*Ensemble][]*Session{}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// Close closes all sessions. No call may be running.
func (p *Pool) Close() {
	p.cancel()
	p.running.Wait()
}

// Open begins a session that no other call gets. It lasts until its Release.
func (p *Pool) Open(e *Ensemble, credentials []dial.Credential) (*Session, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.add(&Session{ensemble: e, credentials: credentials})
}

// Forget closes the shared session with these credentials once no call uses it, so that they leave the memory.
// It owns no ephemeral znodes, and another caller with the same credentials gets a new one.
func (p *Pool) Forget(e *Ensemble, credentials []dial.Credential) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range slices.Clone(p.sessions[e]) {
		if !s.shared || s.common() || !s.Has(e, credentials) {
			continue
		}
		s.forgotten = true
		if s.idle != nil {
			s.idle.Stop()
		}
		if s.users == 0 {
			p.remove(s)
		}
	}
}

func (p *Pool) share(e *Ensemble, credentials []dial.Credential, author string) (*Session, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.sessions[e] {
		if s.shared && s.Has(e, credentials) && s.author == author && !s.Ended() {
			s.users++
			return s, nil
		}
	}
	return p.add(&Session{ensemble: e, credentials: credentials, author: author, shared: true})
}

// add starts s. The common session always has a place, so that no caller can lock the others out.
func (p *Pool) add(s *Session) (*Session, error) {
	others := slices.DeleteFunc(slices.Clone(p.sessions[s.ensemble]), (*Session).common)
	if !s.common() && len(others) >= p.limit-1 {
		unused := slices.IndexFunc(others, func(o *Session) bool { return o.users == 0 })
		if unused < 0 {
			return nil, Busy("the console has reached its limit of %d sessions with the ensemble %s", p.limit, s.ensemble.Name).
				WithHint("Close a session, or raise --max-sessions and the servers' maxClientCnxns.")
		}
		p.remove(others[unused])
	}
	ctx, cancel := context.WithCancel(p.ctx)
	s.pool, s.cancel, s.users, s.ready, s.closed = p, cancel, 1, make(chan struct{}), make(chan struct{})
	p.sessions[s.ensemble] = append(p.sessions[s.ensemble], s)
	p.running.Go(func() { s.run(ctx) })
	return s, nil
}

func (p *Pool) remove(s *Session) {
	s.cancel()
	p.sessions[s.ensemble] = slices.DeleteFunc(p.sessions[s.ensemble], func(o *Session) bool { return o == s })
}

func (s *Session) run(ctx context.Context) {
	defer close(s.closed)
	login := s.ensemble.Login.As(s.credentials...)
	login.CheckSize = true // a large request would cut the connection for all calls that share it
	login.MaxBuffer = s.ensemble.maxBuffer()
	login.Hooks.Call = s.observe
	s.client, s.err = login.Dial(ctx)
	close(s.ready)
	if s.err == nil {
		s.pool.running.Go(func() { stranded.Watch(s.client) })
		select {
		case <-ctx.Done():
		case <-s.client.Done():
		}
		err := s.client.Close()
		if err != nil || s.client.State() == zk.Expired {
			s.pool.running.Go(s.endOnServers)
		}
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.pool.remove(s)
}

// endOnServers ends a session that was given up during an outage. Servers that return would otherwise keep its
// ephemeral znodes for another session timeout.
func (s *Session) endOnServers() {
	ctx, cancel := context.WithTimeout(s.pool.ctx, endTime)
	defer cancel()
	s.client.EndSession(ctx) // after a failure, the servers expire the session
}

// common reports whether s serves those who have no credentials. It never closes for being idle,
// because it owns the gateway's ephemeral znodes.
func (s *Session) common() bool { return s.shared && len(s.credentials) == 0 && s.author == "" }

// leavesRoom reports whether the pool's limit allows a session besides s and the common one.
func (s *Session) leavesRoom() bool { return s.pool.limit > 2 || s.pool.limit == 2 && s.common() }

// Has reports whether s was opened with these arguments.
func (s *Session) Has(e *Ensemble, credentials []dial.Credential) bool {
	return s.ensemble == e && slices.Equal(s.credentials, credentials)
}

// Ended reports whether s has failed, expired or been closed.
func (s *Session) Ended() bool {
	select {
	case <-s.ready:
		return s.err != nil || s.client.State().Final()
	default:
		return false
	}
}

// Client waits a few seconds for a connection.
func (s *Session) Client(ctx context.Context) (*zk.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	select {
	case <-s.ready:
	case <-ctx.Done():
		return nil, s.unavailable()
	}
	// A call waits for a connection, and its error says why the last attempt failed, such as a TLS error.
	for s.err == nil && s.client.State() == zk.Disconnected {
		_, _, err := s.client.Exists(ctx, "/")
		if ctx.Err() != nil {
			e := ErrorOf(s.unavailable())
			if failed, ok := errors.AsType[*zk.Error](err); ok && failed.Cause != nil {
				e.Message += strings.TrimPrefix(failed.Cause.Error(), ctx.Err().Error())
			}
			return nil, e
		}
	}
	if s.err != nil {
		return nil, fmt.Errorf("the ensemble %s: %w", s.ensemble.Name, s.err)
	}
	return s.client, nil
}

func (s *Session) unavailable() error {
	return Errorf(http.StatusServiceUnavailable, "Unavailable",
		"no server of the ensemble %s accepts sessions", s.ensemble.Name).WithHint("See the Ensemble page.")
}

// Release ends one use. For a session of Open it returns when the session is closed.
func (s *Session) Release() {
	p := s.pool
	if !s.shared {
		s.cancel()
		<-s.closed
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.users--; s.users > 0 || s.common() {
		return
	}
	if s.idle != nil {
		s.idle.Stop()
	}
	if s.forgotten {
		p.remove(s)
		return
	}
	s.idle = time.AfterFunc(idleTime, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if s.users == 0 {
			p.remove(s)
		}
	})
}
