// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"paddock/internal/security/jaas"
	"paddock/internal/security/secret"
)

// The pause after a failed login doubles between these bounds.
const (
	minPause = time.Second
	maxPause = time.Minute
)

var errClosed = errors.New("the Kerberos client has been shut down")

// A Login holds the tickets of a principal. It renews its ticket-granting ticket when
// four fifths of the ticket's time have passed. It is safe for concurrent use.
type Login struct {
	log      *slog.Logger
	requests chan request
	close    context.CancelFunc
	ctx      context.Context // ends with close, and with it an exchange with the KDC

	// Owned by run. No caller runs an exchange with the KDC, so its result serves the next one too.
	source   *source
	granting ticket
	renewal  *time.Timer
	pause    time.Duration // 0 unless the last login failed

	mu       sync.Mutex
	services map[string]ticket
}

// A request asks run to put a ticket into Login.services.
type request struct {
	service string
	done    chan error
}

// NewLogin checks the files that e names and logs in in the background, so a KDC that is
// down does not prevent a start. log may be nil. The caller must close the Login.
func NewLogin(e jaas.Entry, c Config, log *slog.Logger) (*Login, error) {
	l, err := LoadLogin(e, c, log)
	if err == nil {
		l.Start()
	}
	return l, err
}

// LoadLogin is NewLogin without Start.
func LoadLogin(e jaas.Entry, c Config, log *slog.Logger) (*Login, error) {
	if err := checkFIPS(); err != nil {
		return nil, err
	}
	s, err := newSource(e, c)
	if err != nil {
		return nil, err
	}
	log = cmp.Or(log, slog.New(slog.DiscardHandler))
	s.conf.warn(log)
	for _, path := range []string{s.keytab, s.cache} {
		if path != "" {
			secret.Warn(log, path)
		}
	}
	warnOfWeakTypes(log, s.principal, s.conf.LibDefaults.DefaultTktEnctypeIDs, s.conf.LibDefaults.DefaultTGSEnctypeIDs)
	ctx, cancel := context.WithCancel(context.Background())
	return &Login{
		log: log.With("principal", s.principal), requests: make(chan request), close: cancel, ctx: ctx,
		source: s, renewal: time.NewTimer(0), services: map[string]ticket{},
	}, nil
}

// Start begins to ask the KDC. Call it once, after LoadLogin.
func (l *Login) Start() { go l.run() }

// Principal returns the principal of the login, with its realm.
func (l *Login) Principal() string { return l.source.principal }

// Close ends the renewals, and interrupts an exchange with the KDC.
func (l *Login) Close() { l.close() }

func (l *Login) isClosed() bool { return l.ctx.Err() != nil }

// ticketFor needs the KDC only if the last ticket for service has ended.
func (l *Login) ticketFor(ctx context.Context, service string) (ticket, error) {
	if l.isClosed() {
		return ticket{}, errClosed
	}
	if t := l.cached(service); t.valid() {
		return t, nil
	}
	r, queue := request{service, make(chan error, 1)}, l.requests
	for {
		select {
		case queue <- r:
			queue = nil
		case err := <-r.done:
			return l.cached(service), err
		case <-l.ctx.Done():
			return ticket{}, errClosed
		case <-ctx.Done():
			return ticket{}, fmt.Errorf("waiting for the KDC: %w", ctx.Err())
		}
	}
}

func (l *Login) cached(service string) ticket {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.services[service]
}

func (l *Login) run() {
	for !l.isClosed() {
		select {
		case <-l.ctx.Done():
		case r := <-l.requests:
			r.done <- l.fetch(r.service)
		case <-l.renewal.C:
			first := l.pause == 0
			if err := l.renew(); err != nil && first && !l.isClosed() {
				l.log.Warn("Kerberos login failed; retrying", "err", err)
			}
		}
	}
}

// renew replaces the ticket-granting ticket and sets the time of the next attempt.
func (l *Login) renew() error {
	t, err := l.source.granting(l.ctx, l.granting)
	if err != nil {
		l.pause = min(max(2*l.pause, minPause), maxPause)
		l.renewal.Reset(l.pause)
		return err
	}
	l.granting, l.pause = t, 0
	l.renewal.Reset(max(time.Until(t.end)/5*4, minPause))
	if !l.isClosed() {
		l.log.Info("logged in to Kerberos", "until", t.end)
	}
	return nil
}

func (l *Login) fetch(service string) error {
	if l.cached(service).valid() {
		return nil
	}
	if !l.granting.valid() {
		if err := l.renew(); err != nil {
			return err
		}
	}
	t, err := l.source.service(l.ctx, l.granting, service)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.services[service] = t
	return nil
}
