// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/tls"
	"crypto/x509"
	"maps"
	"slices"
	"sync"
	"time"

	"paddock/internal/security/tlsconf"
)

const (
	expiryWarning = 30 * 24 * time.Hour

	// A trust store with more authorities is a bundle, such as a system's. Some of its roots are
	// always near their end, so they are watched only once a peer has used them.
	maxChosen = 20
	// maxIssuers bounds the memory for the authorities that peers send.
	maxIssuers = 1000
)

// A Deadline is a certificate whose end matters.
type Deadline struct {
	Cert *x509.Certificate
	Kind Kind
	File string // of the key store for Own, and otherwise of the trust store
}

// A Kind says where a certificate comes from.
type Kind int

const (
	Own     Kind = iota // the key store's certificate or one of its issuers, whichever ends first
	Trusted             // an entry of the trust store; it is accepted after its end, as by Java
	Sent                // an authority between a peer's certificate and the trust store
)

// inUse records the authorities in the chains of peers.
type inUse struct {
	mu      sync.Mutex
	trusted map[string]bool   // by holder
	issuers map[string]issuer // by subject: the certificate that ends last, since it is the renewed one
}

type issuer struct {
	cert *x509.Certificate
	root string // the holder that it leads to
}

// holder is equal for a certificate and its renewal with the same key.
func holder(cert *x509.Certificate) string {
	return string(cert.RawSubject) + string(cert.RawSubjectPublicKeyInfo)
}

// add records a verified chain, and reports whether anything in it is new.
func (u *inUse) add(chain []*x509.Certificate, now time.Time) (isNew bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.trusted == nil {
		u.trusted, u.issuers = map[string]bool{}, map[string]issuer{}
	}
	root := holder(chain[len(chain)-1])
	isNew, u.trusted[root] = !u.trusted[root], true
	for i := 1; i < len(chain)-1; i++ {
		name := root + string(chain[i].RawSubject)
		old, known := u.issuers[name]
		if !known {
			maps.DeleteFunc(u.issuers, func(_ string, o issuer) bool { return now.After(o.cert.NotAfter) })
		}
		if known && chain[i].NotAfter.After(old.cert.NotAfter) || !known && len(u.issuers) < maxIssuers {
			u.issuers[name], isNew = issuer{chain[i], root}, true
		}
	}
	return isNew
}

// deadlines returns the watched certificates, the earliest first.
func (s *Source) deadlines(now time.Time) (list []Deadline) {
	set, role := s.stores.Load(), s.settings.Role
	dials := role == tlsconf.Client || role == tlsconf.Quorum
	for _, st := range set.all() {
		var keys []*ownKey
		if st == set.server && role != tlsconf.Client {
			keys = st.choose(asServer, now, nil)
		}
		if st == set.client && dials {
			keys = append(keys, st.choose(asClient, now, nil)...)
		}
		if len(keys) > 0 {
			first := slices.MinFunc(keys, func(a, b *ownKey) int { return a.first.NotAfter.Compare(b.first.NotAfter) }).first
			list = append(list, Deadline{first, Own, st.files.Keys.CertificateFile()})
		}
		if dials || s.template.ClientAuth != tls.NoClientCert {
			list = append(list, s.used.deadlines(st.trust, st.files.Trust.Location, now)...)
		}
	}
	slices.SortStableFunc(list, func(a, b Deadline) int { return a.Cert.NotAfter.Compare(b.Cert.NotAfter) })
	return list
}

func (u *inUse) deadlines(t *trust, file string, now time.Time) (list []Deadline) {
	latest, authorities := map[string]*x509.Certificate{}, 0
	for _, cert := range t.certs {
		if old := latest[holder(cert)]; old == nil || cert.NotAfter.After(old.NotAfter) {
			latest[holder(cert)] = cert
		}
		if checkAuthority(cert) == nil {
			authorities++
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, cert := range t.certs {
		if h := holder(cert); latest[h] == cert && (authorities <= maxChosen || u.trusted[h] || checkAuthority(cert) != nil) {
			list = append(list, Deadline{cert, Trusted, file})
		}
	}
	for _, i := range u.issuers { // after its end no peer can use it, and each refusal is logged
		if (latest[i.root] != nil || t.anchors == nil) && !now.After(i.cert.NotAfter) {
			list = append(list, Deadline{i.cert, Sent, file})
		}
	}
	return list
}

// NotAfter returns the time at which the key store's certificate or one of its issuers expires.
// It returns the zero time if there is no key store.
func (s *Source) NotAfter() time.Time { return s.firstEnd(Own) }

// TrustNotAfter returns the first end of a trusted certificate or a peer's authority that is in use, or the zero time.
func (s *Source) TrustNotAfter() time.Time { return s.firstEnd(Trusted, Sent) }

func (s *Source) firstEnd(kinds ...Kind) time.Time {
	for _, d := range s.deadlines(time.Now()) {
		if slices.Contains(kinds, d.Kind) {
			return d.Cert.NotAfter
		}
	}
	return time.Time{}
}

// noteUse records a peer's chains. Of several it takes the one that lasts longest.
func (s *Source) noteUse(chains [][]*x509.Certificate) {
	end := func(chain []*x509.Certificate) time.Time {
		return slices.MinFunc(chain[min(1, len(chain)-1):], func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
	}
	if s.used.add(slices.MaxFunc(chains, func(a, b []*x509.Certificate) int { return end(a).Compare(end(b)) }), time.Now()) {
		s.warnOfExpiry(false)
	}
}

// warnOfExpiry logs each certificate near its end once, and again if repeat is set.
func (s *Source) warnOfExpiry(repeat bool) {
	if repeat {
		s.warned.Clear()
	}
	now := time.Now()
	for _, d := range s.deadlines(now) {
		if d.Cert.NotAfter.Sub(now) > expiryWarning {
			break
		}
		if _, done := s.warned.LoadOrStore(string(d.Cert.Raw), true); done {
			continue
		}
		what, when := "a certificate", " expires within 30 days"
		if now.After(d.Cert.NotAfter) {
			when = " has expired"
		}
		switch d.Kind {
		case Trusted:
			what, when = "a trusted certificate", when+": it stays trusted until you renew or remove it"
		case Sent:
			what = "a CA certificate in a peer's chain"
		}
		s.log.Warn(what+when, "file", d.File, "subject", d.Cert.Subject.String(), "notAfter", d.Cert.NotAfter)
	}
}
