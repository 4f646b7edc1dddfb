// SPDX-License-Identifier: Apache-2.0

// Package consoletest starts consoles for tests. It holds every request and answer against
// openapi.yaml. A test in a package that the console imports must be in that package's _test.
package consoletest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/znodes/dial"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
)

// Ensemble returns an ensemble. The flags are the shell's, such as "-auth", "digest:a:b".
func Ensemble(t testing.TB, name, servers string, flags ...string) *api.Ensemble {
	t.Helper()
	login := new(dial.Login)
	var fs flag.FlagSet
	login.Define(&fs)
	if n := testnet.Of(t); n != nil {
		login.Dialer = n.Dial
	}
	if err := fs.Parse(append(flags, "-server", servers)); err != nil {
		t.Fatal(err)
	}
	if err := login.Load(t.Output()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(login.Close)
	return &api.Ensemble{Name: name, Login: login}
}

// A Client calls a console, and keeps its cookie.
type Client struct {
	URL     string // of the console's root, without a slash at the end
	HTTP    *http.Client
	Header  http.Header // of each request
	Console *console.Console
	t       testing.TB
}

// For starts a console for one connect string, and with the files at from unless that is "".
func For(t testing.TB, servers, from string) *Client {
	t.Helper()
	e := Ensemble(t, "default", servers)
	e.From = from
	return Start(t, console.Options{Ensembles: []*api.Ensemble{e}})
}

// Start starts a console on loopback, or on the network of a Bubble. It ends with the test.
// The client has not logged in.
func Start(t testing.TB, opt console.Options) *Client {
	t.Helper()
	opt.Listen = "127.0.0.1:0"
	if opt.Log == nil {
		opt.Log = slog.New(slog.NewTextHandler(t.Output(), nil))
	}
	opt.Patience = cmp.Or(opt.Patience, time.Hour) // a test may leave an answer unread for all its time
	opt.OpenPort = testnet.ListenFunc(t)
	c := console.New(opt)
	t.Cleanup(c.Close)
	port, err := c.Listen(newChecker(t, c, opt))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(port.Close)
	transport := &http.Transport{DialContext: testnet.NetDial(t)}
	client := &Client{URL: "http://" + port.Addr().String() + opt.Prefix, HTTP: &http.Client{Transport: transport}, Header: http.Header{}, Console: c, t: t}
	return client.With()
}

// With returns another client, without a cookie and with more headers: name, value, name, value.
func (c *Client) With(header ...string) *Client {
	jar, _ := cookiejar.New(nil)
	other := &Client{c.URL, &http.Client{Transport: c.HTTP.Transport, Jar: jar}, c.Header.Clone(), c.Console, c.t}
	for i := 0; i < len(header); i += 2 {
		other.Header.Add(header[i], header[i+1])
	}
	return other
}

// As returns another client with a ZooKeeper credential, such as "digest:user:password".
func (c *Client) As(credential string) *Client { return c.With("X-ZooKeeper-Auth", credential) }

// Open sends a request and leaves the answer's body open, until the test ends. The target is a path
// with its query. A body that is not nil or []byte goes as JSON.
func (c *Client) Open(method, target string, body any) *http.Response {
	c.t.Helper()
	header := c.Header.Clone()
	data, raw := body.([]byte)
	if kind := "application/octet-stream"; body != nil {
		if !raw {
			kind = "application/json"
			data, _ = json.Marshal(body)
		}
		header.Set("Content-Type", cmp.Or(header.Get("Content-Type"), kind))
	}
	r, err := http.NewRequestWithContext(c.t.Context(), method, c.URL+target, bytes.NewReader(data))
	if err != nil {
		c.t.Fatal(err)
	}
	r.Header, r.Host = header, cmp.Or(header.Get("Host"), r.Host)
	answer, err := c.HTTP.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	return answer
}

// An Answer is a whole response.
type Answer struct {
	Status int
	Header http.Header
	Body   string
	Error  api.Error // from the body, if the status is 400 or more

	request string
	t       testing.TB
}

// Do is like Open, but reads the body.
func (c *Client) Do(method, target string, body any) Answer {
	c.t.Helper()
	r := c.Open(method, target, body)
	defer r.Body.Close()
	data, err := io.ReadAll(r.Body)
	if err != nil {
		c.t.Fatalf("%s %s: %v", method, target, err)
	}
	a := Answer{Status: r.StatusCode, Header: r.Header, Body: string(data), request: method + " " + target, t: c.t}
	if a.Status >= http.StatusBadRequest {
		json.Unmarshal(data, &a.Error) // the gateway has other forms
	}
	return a
}

// Get is Do for the method GET.
func (c *Client) Get(target string) Answer {
	c.t.Helper()
	return c.Do(http.MethodGet, target, nil)
}

// Want ends the test unless the answer has the status, and a body with all the texts.
func (a Answer) Want(status int, texts ...string) Answer {
	a.t.Helper()
	ok := a.Status == status
	for _, text := range texts {
		ok = ok && strings.Contains(a.Body, text)
	}
	if !ok {
		a.t.Fatalf("%.200s: got %d %.2000s, want %d %q", a.request, a.Status, a.Body, status, texts)
	}
	return a
}

// Into decodes the body of a success into v, or ends the test.
func (a Answer) Into(v any) {
	a.t.Helper()
	if err := json.Unmarshal([]byte(a.Body), v); err != nil || a.Status >= http.StatusMultipleChoices {
		a.t.Fatalf("%.200s: %d %.2000s: %v", a.request, a.Status, a.Body, err)
	}
}
