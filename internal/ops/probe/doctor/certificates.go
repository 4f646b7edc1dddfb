// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"time"

	"paddock/internal/security/certs"
	"paddock/internal/security/tlsconf"
	"paddock/internal/sys/display"
)

const (
	day           = 24 * time.Hour
	expiryWarning = 30 * day

	adviceRenew   = "Renew it. Then restart the server, unless it reloads its key store automatically."
	adviceTrusted = "Renew it, or remove it from the trust store. An expired trust store entry remains trusted; an expired intermediate CA that peers send does not."
)

// checkCertificates checks the certificates in use. They differ from those in the stores after a
// renewal that the server has not loaded.
func (e *exam) checkCertificates(s *server) {
	if s.cfg == nil && (!s.Paddock || s.metrics == nil) {
		e.unchecked(s, needsConfig, "certificates")
	}
	if s.cfg == nil && s.metrics["paddock_quorum_certificate_self_test"] == tlsconf.WillBeRefused {
		e.find(failure, "certificates", s, "the other members will refuse the certificate in use on the quorum port").
			advise("See the server's log for the reason, and replace the certificate before you restart any member.")
	}
	for _, kind := range []string{"client", "quorum"} {
		if seconds, ok := s.metrics["paddock_"+kind+"_certificate_seconds_left"]; ok {
			e.checkEnd(s, failure, adviceRenew, "the certificate in use on the "+kind+" port", time.Unix(e.now().Unix()+int64(seconds), 0))
		} else if kind == "client" {
			for _, cert := range s.presented() {
				e.checkEnd(s, failure, adviceRenew, fmt.Sprintf("the certificate %q of the client port", cert.Subject), cert.NotAfter)
			}
		}
		if seconds, ok := s.metrics["paddock_"+kind+"_authority_seconds_left"]; ok {
			e.checkEnd(s, warning, adviceTrusted, "a CA or pinned certificate in use on the "+kind+" port (see the "+
				"server's log for its name)",
				time.Unix(e.now().Unix()+int64(seconds), 0))
		}
	}
}

// presented returns the certificates that the server has sent, even if they were refused.
func (s *server) presented() []*x509.Certificate {
	if refused, ok := errors.AsType[*tls.CertificateVerificationError](s.failed["srvr"]); ok {
		return refused.UnverifiedCertificates
	}
	return s.chain
}

// tlsError returns why either side rejected the TLS handshake, or nil.
func (s *server) tlsError() error {
	if err, ok := errors.AsType[*tls.CertificateVerificationError](s.failed["srvr"]); ok {
		return err
	}
	if err, ok := errors.AsType[*net.OpError](s.failed["srvr"]); ok && err.Op == "remote error" { // a TLS alert
		return err
	}
	return nil
}

// checkStore examines the stores that checkStart has seen a start ask for.
func (e *exam) checkStore(s *server, settings tlsconf.Settings) {
	if e.skips("certificates") {
		return
	}
	deadlines, problems, err := certs.Examine(e.ctx, settings, dns{e})
	var files []string
	for _, store := range []tlsconf.Store{settings.KeyStore, settings.TrustStore, settings.ClientKeyStore, settings.ServerTrustStore} {
		files = append(files, store.Location, store.CertificatePath, store.PasswordPath)
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		e.reportDenied(s, "certificates", err.Error(), files...)
	case err != nil:
		e.badQuorumCert = e.badQuorumCert || settings.Member
		e.find(failure, "certificates", s, "%v", err).advise("Renew or correct the key store or trust store before the next start.")
	case s.isStopped():
		e.reportUnreadable(s, "certificates", files...)
	}
	cause := s.reason.cause
	leftOut := s.up && s.role() == "" && cause == "" && len(e.withRole("leader")) > 0 // Apache ZooKeeper gives no cause
	rejected := settings.Member && (leftOut || s.reason.tlsFails)
	for _, p := range problems {
		if rejected && !p.Certain && !p.Skipped {
			p.Certain = true
			p.Text = strings.TrimSuffix(p.Text+"; "+cause, "; ")
		}
		level := warning
		if p.Certain {
			level = failure
		}
		if p.Certain && settings.Member {
			e.badQuorumCert = true
			p.Advice += " Check the certificates and TLS settings of the other members too, and restart those that you change."
		}
		e.find(level, "certificates", s, "%s", p.Text).advise(p.Advice)
	}
	for i, d := range deadlines {
		if d.Kind == certs.Own {
			e.checkEnd(s, failure, adviceRenew, "the certificate in "+d.File+", or its issuer,", d.Cert.NotAfter)
		} else if !slices.ContainsFunc(deadlines[:i], func(o certs.Deadline) bool { return o.Cert.Equal(d.Cert) }) {
			what := fmt.Sprintf("the trusted certificate %q in %s", d.Cert.Subject, d.File)
			e.checkEnd(s, warning, adviceTrusted, what, d.Cert.NotAfter)
		}
	}
}

// dns gives package certs the names of the doctor's machine.
type dns struct{ e *exam }

func (d dns) LookupHost(_ context.Context, host string) (addresses []string, _ error) {
	for _, ip := range d.e.resolve(host) {
		addresses = append(addresses, ip.String())
	}
	return addresses, nil
}

func (d dns) LookupAddr(ctx context.Context, addr string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, d.e.Timeout)
	defer cancel()
	return d.e.reverse(ctx, addr)
}

// checkEnd warns of an end that is near, and reports one that has passed at the level expired.
func (e *exam) checkEnd(s *server, expired, advice, what string, end time.Time) {
	date := end.UTC().Format("2006-01-02 15:04 MST")
	switch left := end.Sub(e.now()); {
	case left <= 0:
		e.find(expired, "certificates", s, "%s expired on %s", what, date).adviseAs(certificateExpired, advice)
	case left < expiryWarning:
		e.find(warning, "certificates", s, "%s expires in %s, on %s",
			what, display.Count(int(left/day), "day"), date).advise(advice)
	}
}
