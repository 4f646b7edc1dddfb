// SPDX-License-Identifier: Apache-2.0

package revocation

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/test/certtest"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

// A way is a way into the ensemble.
type way string

const (
	plaintextPort  way = "the plaintext port"
	tlsPort        way = "the TLS port"
	unifiedPort    way = "TLS on the plaintext port"
	openConnection way = "an open connection"
	resumedSession way = "a resumed session"
	adminServer    way = "the admin server"
	adminKeepAlive way = "an open admin connection"
	consolePage    way = "the console"
	gateway        way = "the gateway"
	openStream     way = "an open stream"
	electionPort   way = "the election port"
	quorumPort     way = "the quorum port"
	replication    way = "replication"
)

// A probe reports whether the user gets in now.
type probe func() bool

// ways creates the probes, while the user still has access.
var ways = map[way]func(*site) probe{
	plaintextPort:  func(s *site) probe { return s.newClient(s.plain) },
	tlsPort:        func(s *site) probe { return s.newClient(s.secure) },
	unifiedPort:    func(s *site) probe { return s.newClient(s.plain) },
	openConnection: (*site).openConnection,
	resumedSession: (*site).resumedSession,
	adminServer:    func(s *site) probe { return s.snapshot(&http.Transport{DisableKeepAlives: true}) },
	adminKeepAlive: func(s *site) probe { return s.snapshot(&http.Transport{}) },
	consolePage:    func(s *site) probe { return s.consoleGet("/api/v1/znode?path=" + secret) },
	gateway:        func(s *site) probe { return s.consoleGet("/znodes/v1" + secret) },
	openStream:     (*site).openStream,
	electionPort:   func(s *site) probe { return s.handshake(func(a quorum.Addr) int { return a.ElectionPort }) },
	quorumPort:     func(s *site) probe { return s.handshake(func(a quorum.Addr) int { return a.QuorumPort }) },
	replication:    (*site).replication,
}

func (s *site) usualAddr() string {
	if s.login == certificate {
		return s.secure
	}
	return s.plain
}

func (s *site) connect(addr string, opts ...zk.Option) (*zk.Client, error) {
	opts = append(opts, zk.WithDialer(testnet.Dialer(s.t)), zk.WithSessionTimeout(time.Hour))
	if addr == s.secure {
		opts = append(opts, zk.WithTLS(s.serverCA.Client(nil)))
	}
	switch s.login {
	case digest:
		opts = append(opts, zk.WithDigest("app", "password"))
	case sasl:
		opts = append(opts, zk.WithSASL(zk.DigestMD5("app", "password")))
	case certificate:
		opts = append(opts, zk.WithTLS(s.serverCA.Client(s.user)))
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
	defer cancel()
	return zk.Connect(ctx, addr, opts...)
}

func (s *site) reads(c *zk.Client) bool {
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
	defer cancel()
	_, _, err := c.Get(ctx, secret)
	return err == nil
}

func (s *site) newClient(addr string, opts ...zk.Option) probe {
	return func() bool {
		c, err := s.connect(addr, opts...)
		if err != nil {
			return false
		}
		defer c.Detach()
		return s.reads(c)
	}
}

func (s *site) openConnection() probe {
	c, err := s.connect(s.usualAddr())
	s.must(err)
	s.t.Cleanup(c.Detach)
	return func() bool { return s.reads(c) }
}

// resumedSession also resumes without credentials on another server, which must not restore the user's identities.
func (s *site) resumedSession() probe {
	c, err := s.connect(s.usualAddr())
	s.must(err)
	session := zk.WithSession(c.SessionID(), c.Passwd())
	c.Detach()
	resume := s.newClient(s.usualAddr(), session)
	return func() bool {
		anonymous := servertest.Connect(s.t, s.Addr(2), session, zk.WithSessionTimeout(time.Hour))
		if s.reads(anonymous) {
			s.t.Error("the session has kept its identities")
		}
		anonymous.Detach()
		return resume()
	}
}

func (s *site) snapshot(transport *http.Transport) probe {
	transport.DialContext, transport.TLSClientConfig = testnet.NetDial(s.t), s.serverCA.Client(s.user)
	scheme, auth := "http", "digest app:password"
	if s.login == certificate {
		scheme, auth = "https", "x509"
	}
	url := fmt.Sprintf("%s://127.0.0.1:%s/commands/snapshot", scheme, s.Server(1).Settings["admin.serverPort"])
	return func() bool {
		req, err := http.NewRequest("GET", url, nil)
		s.must(err)
		req.Header.Set("Authorization", auth)
		res, err := transport.RoundTrip(req)
		if err != nil {
			return false
		}
		defer res.Body.Close()
		_, err = io.Copy(io.Discard, res.Body)
		if res.Header.Get("X-Error") == "" { // a failed download has no body
			s.must(err)
		}
		return res.StatusCode != http.StatusUnauthorized && res.StatusCode != http.StatusForbidden
	}
}

func (s *site) console() *consoletest.Client {
	start := func(flags ...string) *consoletest.Client {
		e := consoletest.Ensemble(s.t, "site", s.usualAddr(), flags...)
		return consoletest.Start(s.t, console.Options{Ensembles: []*api.Ensemble{e}})
	}
	switch s.login {
	case digest:
		return start().As("digest:app:password")
	case sasl:
		return start().As("sasl:app:password")
	}
	return start("-tls-keystore", s.user.KeyStore(certtest.PEM), "-tls-truststore", s.serverCA.TrustStore(certtest.PEM))
}

func (s *site) consoleGet(target string) probe {
	c := s.console()
	return func() bool { return c.Get(target).Status == http.StatusOK }
}

// write gives the secret a new value, and waits for it to spread.
func (s *site) write() string {
	value := rand.Text()
	_, err := s.root().Set(s.t.Context(), secret, []byte(value), zk.AnyVersion)
	s.must(err)
	time.Sleep(time.Second)
	return value
}

func (s *site) openStream() probe {
	var events servertest.Log
	go io.Copy(&events, s.console().Open("GET", "/watch/v1"+secret, nil).Body)
	return func() bool { return events.Lines(s.write()) != nil }
}

// handshake tries both trusted servers, because only the leader has a quorum port.
func (s *site) handshake(port func(quorum.Addr) int) probe {
	config := s.serverCA.Client(s.user)
	config.MaxVersion = tls.VersionTLS12 // a TLS 1.3 client finishes before the server has verified it
	accepts := func(id int64) bool {
		m, _ := s.Server(1).Local().Health().Membership.Member(id)
		c, err := testnet.Of(s.t).Dial(s.t.Context(), fmt.Sprint("127.0.0.1:", port(m.Addrs[0])))
		if err != nil {
			return false
		}
		defer c.Close()
		return tls.Client(c, config).Handshake() == nil
	}
	return func() bool { return accepts(1) || accepts(2) }
}

// replication checks whether server 3 receives new writes.
func (s *site) replication() probe {
	tree := s.Server(3).Local().Tree
	return func() bool {
		value := s.write()
		v := tree().View(0)
		defer v.Close()
		return string(v.Data(v.Find(secret))) == value
	}
}
