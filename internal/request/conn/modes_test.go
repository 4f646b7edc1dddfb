// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"maps"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// mode is a way in which a server reads its clients. The rounds and the direct transport need real
// sockets, so most tests here run on real time. What needs a timer to run out, or not to, is tested
// by onVirtualTime.
type mode string

const (
	inRounds  mode = "rounds"
	plainLoop mode = "loop"
	overTLS   mode = "TLS"
	loopTLS   mode = "loop and TLS"
)

var modes = []mode{inRounds, plainLoop, overTLS}

func inEachMode(t *testing.T, test func(*testing.T, mode)) {
	for _, m := range modes {
		t.Run(string(m), func(t *testing.T) { test(t, m) })
	}
}

// inAllModesAtOnce is for tests that mostly wait. Parallel subtests would wait in
// turns, as many at a time as there are processors.
func inAllModesAtOnce(t *testing.T, test func(*testing.T, mode)) {
	var wg sync.WaitGroup
	for _, m := range modes {
		wg.Go(func() { t.Run(string(m), func(t *testing.T) { test(t, m) }) })
	}
	wg.Wait()
}

// onVirtualTime runs a test in a Bubble, without TLS and with it.
func onVirtualTime(t *testing.T, test func(*testing.T, mode)) {
	for _, m := range []mode{plainLoop, loopTLS} {
		t.Run(string(m), func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) { test(t, m) })
		})
	}
}

// tlsScheme marks the address of a server that speaks TLS.
const tlsScheme = "tls://"

// start starts a server and returns its address for connect and dial.
func (m mode) start(t testing.TB, flags map[string]string) (addr string, log *servertest.Log) {
	t.Helper()
	opt := m.options(t)
	maps.Copy(opt.Settings, flags)
	s := servertest.Start(t, opt)
	return m.addr(s), &s.Log
}

func (m mode) addr(s *servertest.Server) string {
	if m.secure() {
		return tlsScheme + s.SecureAddr()
	}
	return s.Addr()
}

func freePort(t testing.TB) int {
	if network := testnet.Of(t); network != nil {
		return network.Port()
	}
	return testport.Free(t)
}

func (m mode) secure() bool { return m == overTLS || m == loopTLS }

func (m mode) options(t testing.TB) servertest.Options {
	set := maps.Clone(settings)
	if testnet.Of(t) == nil {
		maps.Copy(set, patient)
	}
	if m == plainLoop || m == loopTLS {
		set["clientReadInRounds"] = "false"
	}
	if m.secure() {
		store := writeStore(t)
		set["secureClientPort"], set["secureClientPortAddress"] = strconv.Itoa(freePort(t)), "127.0.0.1"
		set["ssl.keyStore.location"], set["ssl.trustStore.location"] = store, store
	}
	return servertest.Options{Settings: set, Hooks: server.Options{Security: seclibs.Libraries{}}}
}

// writeStore writes the key and the certificate of tlsConfig, and returns the path.
func writeStore(t testing.TB) string {
	own, file := tlsConfig.Certificates[0], filepath.Join(t.TempDir(), "store.pem")
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	if err == nil {
		err = os.WriteFile(file, append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
			pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Certificate[0]})...), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// tlsConfig is for clients. Both ends have the same self-signed certificate.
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
		ServerName: "localhost", RootCAs: roots, CurvePreferences: []tls.CurveID{tls.X25519}}
}()

// connect opens a connection without a session.
func connect(t testing.TB, addr string) net.Conn {
	t.Helper()
	addr, secure := strings.CutPrefix(addr, tlsScheme)
	nc, err := testnet.Dialer(t)(t.Context(), addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	if secure {
		return tls.Client(nc, tlsConfig)
	}
	return nc
}

// beneath returns a result of connect without its TLS.
func beneath(nc net.Conn) net.Conn {
	if c, ok := nc.(*tls.Conn); ok {
		return c.NetConn()
	}
	return nc
}

// socketOf is beneath for a real socket.
func socketOf(nc net.Conn) *net.TCPConn { return beneath(nc).(*net.TCPConn) }

func closeWrite(nc net.Conn) { nc.(interface{ CloseWrite() error }).CloseWrite() }

// running reports whether any goroutine is in the function.
func running(function string) bool {
	var stacks strings.Builder
	pprof.Lookup("goroutine").WriteTo(&stacks, 1)
	return strings.Contains(stacks.String(), function)
}

// TestModes checks that each mode reads as its name says, and leaves no goroutine.
func TestModes(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the rounds need Linux")
	}
	inEachMode(t, func(t *testing.T, m mode) {
		addr, _ := m.start(t, nil)
		call(t, dial(t, addr, 60000), proto.OpPing, nil)
		waitsIn := map[mode]string{inRounds: "readInRounds", plainLoop: "(*direct).Receive", overTLS: "readInRounds"}[m]
		testutil.Eventually(t, "the connection waits in "+waitsIn, func() bool { return running(waitsIn) })
	})
	testutil.Eventually(t, "all goroutines end", func() bool { return !running("internal/request/conn.") && !running("internal/request/eventloop.") })
}
