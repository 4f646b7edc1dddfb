// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"paddock/internal/certs"
	"paddock/internal/tlsconf"
)

const (
	maxClockOffset = 2 * time.Second // far more than NTP leaves
	day            = 24 * time.Hour
	expiryWarning  = 30 * day

	adviceClock = "Synchronize the clocks with NTP. TTL znodes, the times in the log, certificates and Kerberos depend on them."
	adviceRenew = "Renew it. Then restart the server, unless it reloads its stores."
)

// checkClock reports an offset only if no delay of the answer explains it.
func (e *exam) checkClock(s *server) {
	switch c := s.clock; {
	case s.clockErr != nil:
		e.unchecked(s, s.clockErr.Error(), "clock")
	case c == nil && s.mode == "" && s.cfg == nil:
		e.unchecked(s, "the server does not report its time", "clock")
	case c == nil: // it is this machine's clock, or reportFailedWords gives the reason
	case c.least > maxClockOffset:
		e.find(warning, "clock", s, "its clock is %v ahead of this machine's", c.least.Round(time.Second)).advise(adviceClock)
	case c.most < -maxClockOffset:
		e.find(warning, "clock", s, "its clock is %v behind this machine's", -c.most.Round(time.Second)).advise(adviceClock)
	}
}

// checkCertificates checks the certificates in the stores and those in use. They differ after a
// renewal that the server has not loaded.
func (e *exam) checkCertificates(s *server) {
	if s.cfg != nil {
		e.checkStores(s)
	} else if !s.paddock || s.metrics == nil {
		e.unchecked(s, "the key stores are unknown without the server's zoo.cfg", "certificates")
	}
	for _, kind := range []string{"client", "quorum"} {
		if seconds, ok := s.metrics["paddock_"+kind+"_certificate_seconds_left"]; ok {
			e.checkExpiry(s, "the certificate in use on the "+kind+" port", time.Unix(e.now().Unix()+int64(seconds), 0))
		} else if kind == "client" {
			for _, cert := range s.presented() {
				e.checkExpiry(s, fmt.Sprintf("the certificate %q of the client port", cert.Subject), cert.NotAfter)
			}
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

func (e *exam) checkStores(s *server) {
	c := s.cfg
	if c.Secure.Enabled() {
		e.checkStore(s, c.TLS)
	}
	between, admin := c.Ensemble.Security, c.Admin
	if c.Distributed() && (between.TLS || between.PortUnification) || admin.Enabled && (admin.ForceHTTPS || admin.PortUnification) {
		e.checkStore(s, c.QuorumTLS)
	}
	if _, secure := c.MetricsAddrs(); secure != "" {
		e.checkStore(s, c.Metrics.TLS())
	}
}

func (e *exam) checkStore(s *server, settings tlsconf.Settings) {
	source, err := certs.Load(settings, nil)
	if err != nil {
		e.find(failure, "certificates", s, "%v", err).
			advise("Renew or correct the store before the next start. If it is only unreadable, run paddock doctor as the server's user.")
		return
	}
	defer source.Close()
	e.checkExpiry(s, "the certificate in "+settings.KeyStore.Location+", or its issuer,", source.NotAfter())
}

func (e *exam) checkExpiry(s *server, what string, end time.Time) {
	date := end.UTC().Format("2006-01-02 15:04 MST")
	switch left := end.Sub(e.now()); {
	case left <= 0:
		e.find(failure, "certificates", s, "%s expired on %s", what, date).advise(adviceRenew)
	case left < expiryWarning:
		e.find(warning, "certificates", s, "%s expires in %s, on %s", what, count(int(left/day), "day"), date).advise(adviceRenew)
	}
}
