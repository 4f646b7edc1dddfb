// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// TestScenarioOverTLS takes each library through the steps in which the server has several frames to send at
// once. The C client and kazoo read one frame each time their socket is readable, so they stall if the last
// TLS record holds more than that.
func TestScenarioOverTLS(t *testing.T) {
	needSuite(t)
	libraries := buildDrivers(t)
	c := startCluster(t)
	for _, lib := range libraries {
		for _, step := range []struct {
			name string
			run  func(*scenario)
		}{
			{"write to a watched znode", (*scenario).writeWatched},
			{"burst of events", func(s *scenario) { s.burst(10) }},
			{"burst above 64 KiB", func(s *scenario) { s.burst(300) }},
			{"pipelined reads", (*scenario).pipeline},
			{"large values", (*scenario).largeValues},
			{"reconnect", (*scenario).reconnect},
		} {
			t.Run(lib.name+"/"+step.name, func(t *testing.T) { step.run(c.newScenario(t, lib)) })
		}
	}
}

// A cluster has mutual TLS, acl.subtrees and the closed znode /shop, as in docs/operate/production.md.
// Apache's server ignores acl.subtrees.
type cluster struct {
	pki              string
	leader, follower *servertest.Server
}

var isolatedSettings = properties{"acl.subtrees": "/*", "maxSessionTimeout": fmt.Sprint(driverSession.Milliseconds())}

func startCluster(t *testing.T) *cluster {
	c := &cluster{pki: issue(t)}
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Command: command(sut)})
	for _, s := range e.Servers {
		s.Settings = properties(s.Settings).with(issuedSettings(t, c.pki, s.ID)).with(isolatedSettings)
	}
	e.Start()
	leader := e.Leader()
	c.leader, c.follower = e.Server(leader), e.Server(leader%3+1)

	shop := c.connect(t, c.leader, "shop", "")
	_, err := shop.Create(t.Context(), "/shop", nil, zk.CreatorAllACL, 0)
	must(t, err)
	_, err = shop.Create(t.Context(), "/shop/open", nil, zk.OpenACL, 0)
	must(t, err)
	closed := "/shop/open"
	if strings.HasSuffix(os.Getenv(sut), "apache/server") {
		closed = "/shop"
	}
	_, _, err = c.connect(t, c.leader, "other", "").Get(t.Context(), closed)
	if !errors.Is(err, zk.ErrNoAuth) {
		t.Fatalf("another certificate got %v for %s, want %v", err, closed, zk.ErrNoAuth)
	}
	return c
}

func (c *cluster) file(name string) string { return filepath.Join(c.pki, name+".pem") }

// connect opens a session of our own client, with the named certificate.
func (c *cluster) connect(t *testing.T, s *servertest.Server, name, chroot string) *zk.Client {
	cert, err := tls.LoadX509KeyPair(c.file(name), c.file(name))
	must(t, err)
	ca, err := os.ReadFile(c.file("server-ca"))
	must(t, err)
	config := &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(ca)
	return servertest.Connect(t, s.SecureAddr()+chroot, zk.WithTLS(config))
}

// A scenario is a driver that is connected to the follower, in a chroot of its own below /shop.
type scenario struct {
	*driver
	lib     library
	cluster *cluster
	chroot  string
	writer  *zk.Client // on the same server, so the driver sees its writes at once
}

func (c *cluster) newScenario(t *testing.T, lib library) *scenario {
	shop := c.connect(t, c.follower, "shop", "")
	chroot, err := shop.Create(t.Context(), "/shop/step-", nil, zk.OpenACL, zk.Sequential)
	must(t, err)
	return &scenario{
		driver:  startDriver(t, lib, c.follower.SecureAddr()+chroot, c.file("server-ca"), c.file("shop")),
		lib:     lib,
		cluster: c,
		chroot:  chroot,
		writer:  c.connect(t, c.follower, "shop", chroot),
	}
}

func (s *scenario) writeWatched() {
	s.create("/watched", "")
	for range 10 {
		s.watch("/watched")
		s.send("set /watched new")
		s.expect("changed /watched", "wrote /watched")
	}
}

// burst fires n watches with one transaction. Each event has about 300 bytes.
func (s *scenario) burst(n int) {
	creates, events := s.watchMissing(n)
	_, err := s.writer.Multi(s.t.Context(), creates...)
	must(s.t, err)
	s.expect(events...)
}

func (s *scenario) pipeline() {
	var requests, responses []string
	for i := range 10 {
		path, data := fmt.Sprint("/", i), text(1000)
		s.create(path, data)
		requests = append(requests, "get "+path)
		responses = append(responses, "read "+path+" "+data)
	}
	for _, times := range []int{1, 10, 100} {
		s.send(slices.Repeat(requests, times)...)
		s.expect(slices.Repeat(responses, times)...)
	}
}

// largeValues writes and reads each value, with a small response behind it.
func (s *scenario) largeValues() {
	s.create("/large", "")
	s.create("/small", "s")
	sizes := []int{100_000, 1_000_000}
	for size := 16<<10 - 200; size <= 16<<10; size += 5 { // the responses end around the end of a full record
		sizes = append(sizes, size)
	}
	for _, size := range sizes {
		data := text(size)
		s.send("set /large " + data)
		s.expect("wrote /large")
		s.send("get /large", "get /small")
		s.expect("read /large "+data, "read /small s")
	}
}

// reconnect fires watches while the driver's server is down. The driver must resume its session, get the
// events, and still have access.
func (s *scenario) reconnect() {
	s.create("/kept", "k")
	creates, events := s.watchMissing(10)
	if s.lib.dropsWatches {
		events = nil
	}
	elsewhere := s.cluster.connect(s.t, s.cluster.leader, "shop", s.chroot)
	s.cluster.follower.Kill()
	_, err := elsewhere.Multi(s.t.Context(), creates...)
	must(s.t, errors.Join(err, s.cluster.follower.Start()))
	s.expect(append(events, s.session)...)
	s.send("get /kept")
	s.expect("read /kept k")
}

// watchMissing watches n znodes that do not exist. It returns the operations that create them, and the events.
func (s *scenario) watchMissing(n int) (creates []zk.Op, events []string) {
	for i := range n {
		path := fmt.Sprintf("/%0250d", i)
		s.watch(path)
		creates = append(creates, zk.CreateOp(path, nil, zk.OpenACL, 0))
		events = append(events, "created "+path)
	}
	return creates, events
}

func (s *scenario) watch(path string) {
	s.send("watch " + path)
	s.expect("watching " + path)
}

func (s *scenario) create(path, data string) {
	_, err := s.writer.Create(s.t.Context(), path, []byte(data), zk.OpenACL, 0)
	must(s.t, err)
}

// text returns size random characters, with no white space.
func text(size int) string {
	var b strings.Builder
	for b.Len() < size {
		b.WriteString(rand.Text())
	}
	return b.String()[:size]
}
