// SPDX-License-Identifier: Apache-2.0

package tlsqueue

import (
	"crypto"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/certtest"
)

// fullQueue returns a queue without a free turn.
func fullQueue() *Queue { return &Queue{running: runtime.GOMAXPROCS(0)} }

func stays() bool { return true }

func TestNewestGoesFirstAndThoseWhoLeftAreSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := fullQueue()
		var served []int
		for i := range 4 {
			go func() {
				if q.take(func() bool { return i != 2 }) == nil {
					served = append(served, i)
					q.release()
				}
			}()
			synctest.Wait()
		}
		if len(served) > 0 {
			t.Fatalf("%v ran without a turn", served)
		}
		q.release()
		synctest.Wait()
		if want := []int{3, 1, 0}; !slices.Equal(served, want) {
			t.Errorf("got %v, want %v", served, want)
		}
	})
}

func TestWaitsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, began := fullQueue(), time.Now()
		if err := q.take(func() bool { return false }); err != io.EOF || time.Since(began) > checkEvery {
			t.Errorf("a peer that has left: %v after %v", err, time.Since(began))
		}
		if err := q.take(stays); err != ErrOverloaded {
			t.Errorf("a peer that stays: %v", err)
		}
		if len(q.waiting) > 0 || q.running != runtime.GOMAXPROCS(0) {
			t.Errorf("%d still wait, and %d run", len(q.waiting), q.running)
		}
	})
}

// hookedSigner calls before for each signature.
type hookedSigner struct {
	crypto.Signer
	before func()
}

func (s hookedSigner) Sign(rand io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	s.before()
	return s.Signer.Sign(rand, digest, opts)
}

// slowPeer takes a second for each read and write, and first calls before.
type slowPeer struct {
	net.Conn
	before func()
}

func (p slowPeer) wait() {
	time.Sleep(time.Second)
	p.before()
}

func (p slowPeer) Read(b []byte) (int, error) {
	p.wait()
	return p.Conn.Read(b)
}

func (p slowPeer) Write(b []byte) (int, error) {
	p.wait()
	return p.Conn.Write(b)
}

func TestATurnCoversTheSignatureAndNoWait(t *testing.T) {
	cert := certtest.NewCA(t).Issue("server").TLS()
	for name, row := range map[string]struct {
		change     func(server *tls.Config)
		signatures int32
	}{
		"TLS 1.3":           {func(*tls.Config) {}, 1},
		"TLS 1.2":           {func(c *tls.Config) { c.MaxVersion = tls.VersionTLS12 }, 1},
		"HelloRetryRequest": {func(c *tls.Config) { c.CurvePreferences = []tls.CurveID{tls.CurveP384} }, 1},
		"a failure":         {func(c *tls.Config) { c.Certificates = nil }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var q Queue
				expect := func(when string, want int) {
					q.mu.Lock()
					defer q.mu.Unlock()
					if q.running != want {
						t.Errorf("%s, %d turns are held", when, q.running)
					}
				}
				var signatures atomic.Int32
				own := cert
				own.PrivateKey = hookedSigner{cert.PrivateKey.(crypto.Signer), func() {
					signatures.Add(1)
					expect("during the signature", 1)
				}}
				config := &tls.Config{Certificates: []tls.Certificate{own}, SessionTicketsDisabled: true}
				config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
					_, err := Begin(hello)
					return nil, err
				}
				row.change(config)

				near, far := bufferedPipe()
				defer near.Close()
				defer far.Close()
				peer := slowPeer{far, func() { expect("while the peer is slow", 0) }}
				done := make(chan error)
				go func() { done <- tls.Client(peer, &tls.Config{InsecureSkipVerify: true}).Handshake() }()
				err := errors.Join(tls.Server(q.Wrap(near), config).Handshake(), <-done)
				if (err == nil) != (row.signatures > 0) || signatures.Load() != row.signatures {
					t.Errorf("%d signatures: %v", signatures.Load(), err)
				}
				synctest.Wait()
				expect("afterwards", 0)
			})
		})
	}
}

// bufferedPipe is like net.Pipe, but both ends can write at once, as they do after a HelloRetryRequest.
func bufferedPipe() (near, far net.Conn) {
	near, a := net.Pipe()
	b, far := net.Pipe()
	relay := func(to, from net.Conn) {
		chunks := make(chan []byte, 16)
		go func() {
			defer close(chunks)
			for {
				chunk := make([]byte, 16<<10)
				n, err := from.Read(chunk)
				if err != nil {
					return
				}
				chunks <- chunk[:n]
			}
		}()
		for chunk := range chunks {
			to.Write(chunk)
		}
	}
	go relay(a, b)
	go relay(b, a)
	return near, far
}
