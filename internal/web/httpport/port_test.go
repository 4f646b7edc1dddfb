// SPDX-License-Identifier: Apache-2.0

package httpport

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
)

type client struct {
	net.Conn
	t  *testing.T
	in *bufio.Reader
}

func open(t *testing.T, handler http.HandlerFunc) (dial func() client) {
	p, err := Open(Options{Addr: "127.0.0.1:0", Listen: testnet.ListenFunc(t), Handler: handler,
		Logger: slog.New(slog.DiscardHandler), Probes: []string{"/probe"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return func() client {
		c, err := testnet.Dialer(t)(t.Context(), p.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		c.SetDeadline(time.Now().Add(testutil.Patience))
		return client{c, t, bufio.NewReader(c)}
	}
}

func (c client) send(path string) client {
	fmt.Fprintf(c, "GET %s HTTP/1.1\nHost: localhost\n\n", path)
	return c
}

func (c client) wantAnswer() client {
	c.t.Helper()
	if res, err := http.ReadResponse(c.in, nil); err != nil || res.StatusCode != http.StatusOK {
		c.t.Fatal(res, err)
	}
	return c
}

func (c client) wantEnd() {
	c.t.Helper()
	if _, err := io.Copy(io.Discard, c.in); os.IsTimeout(err) {
		c.t.Fatal("the connection stays open")
	}
}

func TestFullPortClosesTheIdlest(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		dial := open(t, func(http.ResponseWriter, *http.Request) {})
		var all []client
		for range MaxConnections {
			all = append(all, dial().send("/").wantAnswer())
		}
		all[0].send("/").wantAnswer() // the oldest is not the idlest
		dial().send("/").wantAnswer()
		all[1].wantEnd()
		all[0].send("/").wantAnswer()
		all[2].send("/").wantAnswer()
	})
}

func TestClientThatDoesNotReadMakesRoom(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		began, ended := make(chan bool), make(chan bool, 1)
		dial := open(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/large" {
				close(began)
				for err := error(nil); err == nil; {
					_, err = w.Write(make([]byte, 1<<20))
				}
				ended <- true
			}
		})
		dial().send("/large")
		<-began
		synctest.Wait() // it is active until the buffers are full
		for range MaxConnections - 1 {
			dial().send("/").wantAnswer()
		}
		synctest.Wait()
		if len(ended) > 0 {
			t.Fatal("the handler has ended while the port had room")
		}
		dial().send("/").wantAnswer()
		synctest.Wait()
		if len(ended) == 0 {
			t.Fatal("the handler still writes")
		}
	})
}

// Handlers that outlive their connections must not pile up, nor keep a probe waiting.
func TestHandlersAreBounded(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		var running atomic.Int32
		began, stalled := make(chan bool, 2*MaxConnections), make(chan bool)
		resume := sync.OnceFunc(func() { close(stalled) })
		defer resume()
		dial := open(t, func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/probe" {
				if running.Add(1) > MaxConnections {
					t.Error("too many handlers")
				}
				began <- true
				<-stalled
				running.Add(-1)
			}
		})
		for range MaxConnections {
			dial().send("/")
			<-began
		}
		waiting := dial().send("/")
		synctest.Wait()
		for range 10 {
			dial().send("/probe").wantAnswer()
		}
		resume()
		waiting.wantAnswer()
	})
}

func TestHandlerSeesItsServerAndMayPanic(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		dial := open(t, func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/bug" || r.Context().Value(http.ServerContextKey) == nil {
				panic("a bug")
			}
		})
		dial().send("/bug").wantEnd()
		dial().send("/").wantAnswer()
	})
}
