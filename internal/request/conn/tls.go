// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/security/tlsconf"
)

// negotiate chooses between TLS and plain by the first bytes, in c.in.partial. It
// reports whether the connection goes on. deadline is that of the first frame.
func (c *conn) negotiate(opt *Options, deadline time.Time) bool {
	switch {
	case opt.TLS != nil && isTLS(c.in.partial):
		if err := c.startTLS(opt.TLS, opt.Counts, deadline); err != nil {
			if _, refused := errors.AsType[*tls.CertificateVerificationError](err); refused {
				opt.Pipeline.Counts().AuthFailed.Add(1)
			}
			if !c.closing.Load() { // or the server is stopping
				c.beginClose(fmt.Sprintf("%.500s", err)) // the text may quote the peer
			}
			c.linger() // a reset could take the alert from the peer
			return false
		}
	case opt.TLS != nil && !opt.TLS.Optional:
		opt.Counts.Failed.Add(1)
		c.client.RecordRefusal(usage.Plaintext, "")
		c.beginClose("does not speak TLS: this port is encrypted")
		return false
	case c.tcp.RemoteAddr().(*net.TCPAddr).IP.IsLoopback():
		opt.Counts.PlainLocal.Add(1)
	default:
		opt.Counts.PlainRemote.Add(1)
	}
	return true
}

const whyNoTLSHandshake = "no TLS handshake while the server has no leader"

// startTLS performs the handshake, and gives the client its certificate's identity.
func (c *conn) startTLS(opt *TLS, counts *Counts, deadline time.Time) error {
	if opt.Serving != nil && !opt.Serving() {
		counts.NotServing.Add(1)
		return errors.New(whyNoTLSHandshake)
	}
	defer counts.Handshakes.Add(-1)
	if n := counts.Handshakes.Add(1); opt.MaxHandshakes > 0 && n > int64(opt.MaxHandshakes) {
		counts.Exceeded.Add(1)
		return fmt.Errorf("too many TLS handshakes at once (netty.server.outstandingHandshake.limit=%d)", opt.MaxHandshakes)
	}
	allowed := time.Until(deadline)
	if opt.Timeout > 0 && opt.Timeout < allowed {
		allowed = opt.Timeout
	}
	handshakeEnds := time.Now().Add(allowed)
	c.setDeadline(handshakeEnds)
	queued := opt.queue.Wrap(c.tcp)
	queued.Waited = func(wait time.Duration) { // the peer is not to blame for that time
		handshakeEnds, deadline = handshakeEnds.Add(wait), deadline.Add(wait)
		c.setDeadline(handshakeEnds)
	}
	s, err := newSecured(c.transport, queued, c.in.partial, opt.Config, c.countHandshake)
	c.setDeadline(deadline)
	if c.in.partial = nil; err != nil {
		counts.Failed.Add(1)
		c.client.RecordRefusal(usage.FailedLogin, usage.HandshakeFailed) // err may name the certificate's subject
		return handshakeError(err, allowed)
	}
	// The handshake has verified the chain, and that the peer has its key.
	if chain := s.tls.ConnectionState().PeerCertificates; len(chain) > 0 {
		c.client.Certified(chain[0])
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.transport, c.secured = s, s
	return nil
}

func handshakeError(err error, allowed time.Duration) error {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("TLS handshake not finished after %v", allowed.Round(time.Millisecond))
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("ended in the middle of its TLS handshake")
	}
	return fmt.Errorf("TLS handshake failed: %w", tlsconf.Explain(err))
}
