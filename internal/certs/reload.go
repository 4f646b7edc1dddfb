// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"context"
	"crypto/sha256"
	"time"

	"paddock/internal/secret"
	"paddock/internal/tlsconf"
)

const (
	pollInterval  = time.Second
	warnInterval  = 24 * time.Hour
	expiryWarning = 30 * 24 * time.Hour
)

// load reads the stores and, if both are sound, uses them for the handshakes to come.
func (s *Source) load() error {
	st, err := loadStores(&s.settings, time.Now())
	if err != nil {
		return err
	}
	s.stores.Store(st)
	secret.Warn(s.log, s.settings.KeyStore.Location)
	secret.Warn(s.log, s.settings.KeyStore.PasswordPath)
	secret.Warn(s.log, s.settings.TrustStore.PasswordPath)
	s.warnOfExpiry()
	return nil
}

func (s *Source) warnOfExpiry() {
	first := s.stores.Load().first
	if first == nil || time.Until(first.NotAfter) > expiryWarning {
		return
	}
	message := "a certificate expires within 30 days"
	if time.Now().After(first.NotAfter) {
		message = "a certificate has expired"
	}
	s.log.Warn(message, "file", s.settings.KeyStore.Location, "subject", first.Subject.String(), "notAfter", first.NotAfter)
}

// A fingerprint has the hashes of both stores and their password files. Contents show every kind of change:
// a write in place, a rename, a copy that keeps the time, and the exchange of links that Kubernetes makes.
type fingerprint [4][sha256.Size]byte

func fingerprintOf(s *tlsconf.Settings) (f fingerprint) {
	for i, path := range []string{s.KeyStore.Location, s.KeyStore.PasswordPath, s.TrustStore.Location, s.TrustStore.PasswordPath} {
		if data, err := readFile(path); err == nil {
			f[i] = sha256.Sum256(data)
		}
	}
	return f
}

// A watcher is the goroutine of a Source, and owns its other fields.
type watcher struct {
	*Source
	loaded  fingerprint // of the files in use
	seen    fingerprint // at the last poll
	failure string      // the last error that was logged
}

func (w *watcher) run(ctx context.Context) {
	var poll <-chan time.Time
	if w.settings.Reload {
		poll = time.Tick(pollInterval)
	}
	warn := time.Tick(warnInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-warn:
			w.warnOfExpiry()
		case <-poll:
			w.poll()
		}
	}
}

// poll loads changed files once they have stayed the same for an interval: half of a PEM file can look whole.
// After a failure it tries again each time, because a certificate may just not be valid yet.
func (w *watcher) poll() {
	before := w.seen
	w.seen = fingerprintOf(&w.settings)
	if w.seen == w.loaded || w.seen != before {
		w.failure = ""
		return
	}
	if err := w.load(); err == nil {
		w.loaded = w.seen
		w.log.Info("reloaded the TLS stores", "keyStore", w.settings.KeyStore.Location, "notAfter", w.NotAfter())
	} else if err.Error() != w.failure {
		w.failure = err.Error()
		w.log.Error("cannot reload the TLS stores: the previous ones stay in use", "err", err)
	}
}
