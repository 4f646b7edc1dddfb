// SPDX-License-Identifier: Apache-2.0

package api

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"mime"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"paddock/internal/observe/audit"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/ops/znodes/subtree"
	"paddock/zk"
)

// A Call is one request and its answer. It belongs to the handler's goroutine.
type Call struct {
	W http.ResponseWriter // a write or a flush fails if the caller reads nothing for 30 s
	R *http.Request       // its body is limited

	Ensemble    *Ensemble         // by the parameter "ensemble"; the first one without it
	Credentials []dial.Credential // the caller's own, for that ensemble
	Caller      audit.Caller      // the caller's login and address
	Who         string            // the same as one text
	Name        string            // the user of rest.properties, or the name given with the token; may be ""
	Prefix      string            // what the URL has before the route's pattern, or ""
	ReadOnly    bool              // --read-only
	HasFiles    bool              // the ensemble has files, and the caller may use them
	Log         *slog.Logger
	Pool        *Pool

	// These are for the log of writes. A handler that sends a multi, which has no path, sets Subject first.
	Writes  *audit.WriteLog
	Route   string // its pattern
	Subject string // the znodes that the caller has named

	session, ofAuthor *Session
}

// Context ends when the caller leaves, and at the route's limit. Unless the route writes, it also ends
// when the caller logs out or changes credentials.
func (c *Call) Context() context.Context { return c.R.Context() }

// Session returns a connected session with the caller's credentials. All calls with the same ensemble
// and credentials get the same one while it lives. It stays open until the call has ended, and the
// handler must not close it. Its Done tells when state that is kept for it can go.
func (c *Call) Session() (*zk.Client, error) {
	if c.session == nil {
		s, err := c.Pool.share(c.Ensemble, c.Credentials, "")
		if err != nil {
			return nil, err
		}
		c.session = s
	}
	return c.session.Client(c.Context())
}

// AuthorSession is like Session, for writes that undo must be able to tell from those of other people, since a
// transaction records only its session. A caller is known by a name, or else by credentials, or else by a host.
// The two sessions may have different servers, so each catches up with the other: this one now, and the one that
// reads before the response. If --max-sessions is too low for that, callers share a session.
func (c *Call) AuthorSession() (*zk.Client, error) {
	reader, err := c.Session()
	if err != nil || c.Name == "" && len(c.Credentials) > 0 || !c.session.leavesRoom() {
		return reader, err
	}
	host, _, _ := net.SplitHostPort(c.Caller.Address)
	c.ofAuthor, err = c.Pool.share(c.Ensemble, c.Credentials, c.Name+" at "+host)
	if err != nil {
		return nil, err
	}
	writer, err := c.ofAuthor.Client(c.Context())
	if err != nil {
		return nil, err
	}
	return writer, writer.Sync(c.Context(), "/")
}

// showWrites lets the caller's next read see what AuthorSession has written.
func (c *Call) showWrites() {
	if c.ofAuthor == nil {
		return
	}
	ctx, cancel := context.WithTimeout(c.Context(), connectTime)
	defer cancel()
	_ = c.session.client.Sync(ctx, "/") // the response must report the write, whatever happens to this session
}

// End releases the sessions. The console calls it.
func (c *Call) End() {
	for _, s := range []*Session{c.session, c.ofAuthor} {
		if s != nil {
			s.Release()
		}
	}
}

// Digests returns the session's logins as "user:password", as subtree.Rights needs them.
func (c *Call) Digests() []string { return c.Ensemble.Login.As(c.Credentials...).Digests() }

// Site returns what the subtree commands need of c's session.
func (c *Call) Site(session *zk.Client) *subtree.Site {
	return subtree.NewSite(session, c.Ensemble.Login.As(c.Credentials...), c.Ensemble.prober())
}

// Fits returns an error unless the servers take a request with so many bytes of paths, data and ACLs.
// The session refuses a larger one itself, so this is for a preview, or before the first of many writes.
func (c *Call) Fits(size int) error {
	const framing = 64
	if limit := c.Ensemble.Login.MaxRequest() - framing; size > limit {
		return &zk.RequestTooLargeError{Size: size, Max: limit}
	}
	return nil
}

// IsHTTPS reports whether the caller uses HTTPS, if only as far as a proxy.
func IsHTTPS(r *http.Request) bool {
	outermost, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Proto"), ",")
	return r.TLS != nil || outermost == "https" || strings.HasPrefix(r.Header.Get("Origin"), "https:")
}

// Query returns a parameter of the URL, or "".
func (c *Call) Query(name string) string { return c.R.URL.Query().Get(name) }

// Only returns an error for a parameter that is repeated, or is neither "ensemble" nor one of names.
// A write must not ignore a misspelled ensemble, or a dryRun in the wrong place.
func (c *Call) Only(names ...string) error {
	names = append([]string{"ensemble"}, names...)
	for name, values := range c.R.URL.Query() {
		if !slices.Contains(names, name) {
			return BadRequest("this request has no parameter %q: its URL takes only %s", name, strings.Join(names, ", "))
		}
		if len(values) > 1 {
			return BadRequest("the parameter %s is repeated", name)
		}
	}
	return nil
}

// Path returns the znode that the wildcard {path...} names, or else the parameter "path".
func (c *Call) Path() (string, error) {
	path := c.Query("path")
	if strings.HasSuffix(c.R.Pattern, "{path...}") {
		path = "/" + c.R.PathValue("path")
	}
	return path, zk.CheckPath(path)
}

// Bool returns a parameter that is "true", "false" or absent.
func (c *Call) Bool(name string) (bool, error) {
	text := c.Query(name)
	if text != "true" && text != "false" && c.R.URL.Query().Has(name) {
		return false, BadRequest("%s must be true or false", name)
	}
	return text == "true", nil
}

// Int returns a parameter from least to most, or fallback if it is absent.
func (c *Call) Int(name string, fallback, least, most int) (int, error) {
	if !c.R.URL.Query().Has(name) {
		return fallback, nil
	}
	n, err := strconv.Atoi(c.Query(name))
	if err != nil || n < least || n > most {
		return 0, BadRequest("%s must be a number from %d to %d", name, least, most)
	}
	return n, nil
}

// Body returns the whole body. It is not nil.
func (c *Call) Body() ([]byte, error) {
	body, err := io.ReadAll(c.R.Body)
	if err != nil && ErrorOf(err).Status == http.StatusInternalServerError {
		err = BadRequest("cannot read the body: %v", err)
	}
	return body, err
}

// Decode reads a body of JSON into v. An unknown field is an error.
func (c *Call) Decode(v any) error {
	if kind, _, _ := mime.ParseMediaType(c.R.Header.Get("Content-Type")); kind != "application/json" {
		return Errorf(http.StatusUnsupportedMediaType, "BadRequest", "the body must have the Content-Type application/json")
	}
	body, err := c.Body()
	if err != nil {
		return err
	}
	if !utf8.Valid(body) { // the decoder would replace such bytes
		return BadRequest("the body is not UTF-8")
	}
	if hasTooManyItems(body) {
		return TooLarge("the body has more than %d items in its arrays", maxItems)
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return BadRequest("the body is not the JSON that this route takes: %v", err)
	}
	if _, err := d.Token(); err != io.EOF {
		return BadRequest("the body has more than one value")
	}
	return nil
}

// maxItems bounds the array elements of a body. Decoded, each can take fifty times the bytes of its text.
const maxItems = 100_000

// hasTooManyItems counts without keeping anything. It leaves syntax errors to the decoder.
func hasTooManyItems(body []byte) bool {
	if bytes.Count(body, []byte(",")) < maxItems {
		return false
	}
	d, items := json.NewDecoder(bytes.NewReader(body)), 0
	d.UseNumber()         // a number out of range must not end the count
	var open []json.Token // the enclosing arrays and objects
	for items <= maxItems && len(open) <= maxItems {
		token, err := d.Token()
		switch {
		case err != nil:
			return false
		case token == json.Delim(']'), token == json.Delim('}'):
			open = open[:len(open)-1]
			continue
		case len(open) > 0 && open[len(open)-1] == json.Delim('['):
			items++
		}
		if _, opens := token.(json.Delim); opens {
			open = append(open, token)
		}
	}
	return true
}

// JSON answers with the status 200 and v.
func (c *Call) JSON(v any) error { return c.Reply(http.StatusOK, v) }

// Reply answers with a status and v as JSON, or without a body if v is nil.
func (c *Call) Reply(status int, v any) error {
	c.showWrites()
	if v == nil {
		c.W.WriteHeader(status)
		return nil
	}
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	c.Send(status, "application/json", append(body, '\n'))
	return nil
}

// Send answers with a body of any type.
func (c *Call) Send(status int, contentType string, body []byte) {
	c.W.Header().Set("Content-Type", contentType)
	c.W.Header().Set("Content-Length", strconv.Itoa(len(body)))
	c.W.WriteHeader(status)
	c.W.Write(body) // a failure means that the caller has left
}

// Flush sends what the handler has written to W.
func (c *Call) Flush() error { return http.NewResponseController(c.W).Flush() }
