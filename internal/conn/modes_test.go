// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net"
	"runtime"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"paddock/internal/servertest"
	"paddock/proto"
)

// mode is a way in which a server reads its clients.
type mode string

const (
	inRounds  mode = "rounds"
	plainLoop mode = "loop"
	overTLS   mode = "TLS"
)

func inEachMode(t *testing.T, test func(*testing.T, mode)) {
	for _, m := range []mode{inRounds, plainLoop, overTLS} {
		t.Run(string(m), func(t *testing.T) { test(t, m) })
	}
}

// tlsScheme marks the address of a server that speaks TLS.
const tlsScheme = "tls://"

// start starts a server and returns its address for connect and dial.
func (m mode) start(t testing.TB, flags map[string]string) (addr string, log *servertest.Log) {
	t.Helper()
	opt := m.options()
	maps.Copy(opt.Settings, flags)
	s := servertest.Start(t, opt)
	if m == overTLS {
		addr = tlsScheme
	}
	return addr + s.Addr(), &s.Log
}

func (m mode) options() servertest.Options {
	opt := servertest.Options{Settings: maps.Clone(settings)}
	switch m {
	case plainLoop:
		opt.Settings["clientReadInRounds"] = "false"
	case overTLS:
		opt.Hooks.WrapClient = func(nc net.Conn) net.Conn { return tls.Server(nc, tlsConfig) }
	}
	return opt
}

// tlsConfig serves both ends, which verify the same self-signed certificate.
var tlsConfig = func() *tls.Config {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	cert := &x509.Certificate{DNSNames: []string{"localhost"}, NotAfter: time.Now().AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key)
	if err == nil {
		cert, err = x509.ParseCertificate(der)
	}
	if err != nil {
		panic(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(cert)
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
		ServerName: "localhost", RootCAs: roots, ClientCAs: roots, ClientAuth: tls.RequireAndVerifyClientCert}
}()

// connect opens a connection without a session.
func connect(t testing.TB, addr string) net.Conn {
	t.Helper()
	addr, secure := strings.CutPrefix(addr, tlsScheme)
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	if secure {
		return tls.Client(nc, tlsConfig)
	}
	return nc
}

// socketOf returns the socket beneath a result of connect.
func socketOf(nc net.Conn) *net.TCPConn {
	if c, ok := nc.(*tls.Conn); ok {
		nc = c.NetConn()
	}
	return nc.(*net.TCPConn)
}

func closeWrite(nc net.Conn) { nc.(interface{ CloseWrite() error }).CloseWrite() }

// TestModes checks that each mode reads as its name says, and leaves no goroutine.
func TestModes(t *testing.T) {
	running := func(function string) bool {
		var stacks strings.Builder
		pprof.Lookup("goroutine").WriteTo(&stacks, 1)
		return strings.Contains(stacks.String(), function)
	}
	if runtime.GOOS != "linux" {
		t.Skip("the rounds need Linux")
	}
	inEachMode(t, func(t *testing.T, m mode) {
		addr, _ := m.start(t, nil)
		call(t, dial(t, addr, 60000), proto.OpPing, nil)
		waitsIn := map[mode]string{inRounds: "readInRounds", plainLoop: "(*direct).Receive", overTLS: "(*layered).Receive"}[m]
		eventually(t, "the connection waits in "+waitsIn, func() bool { return running(waitsIn) })
	})
	eventually(t, "all goroutines end", func() bool { return !running("internal/conn.") && !running("internal/rounds.") })
}
