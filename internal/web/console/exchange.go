// SPDX-License-Identifier: Apache-2.0

package console

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"time"
)

// An exchange writes an answer. It has a deadline only while it writes, so a stream may be silent
// for any time, and a caller that stops reading is dropped.
type exchange struct {
	http.ResponseWriter
	control  *http.ResponseController
	patience time.Duration
	begun    bool
}

func newExchange(w http.ResponseWriter, patience time.Duration) *exchange {
	x := &exchange{ResponseWriter: w, control: http.NewResponseController(w), patience: patience}
	x.relax()
	return x
}

func (x *exchange) hurry() { x.control.SetWriteDeadline(time.Now().Add(x.patience)) }
func (x *exchange) relax() { x.control.SetWriteDeadline(time.Time{}) }

// A body may take as long as its call, while it keeps arriving.
type body struct {
	io.ReadCloser
	ctx      context.Context
	control  *http.ResponseController
	patience time.Duration
	err      error // after the end, a deadline would hit the read by which net/http sees the caller leave
}

func (b *body) Read(p []byte) (n int, err error) {
	if b.err = cmp.Or(b.err, b.ctx.Err()); b.err == nil {
		b.control.SetReadDeadline(time.Now().Add(b.patience))
		n, b.err = b.ReadCloser.Read(p)
	}
	return n, b.err
}

// drain reads the rest of a refused request for a moment. Many clients read no answer before they have
// sent everything, and would see only a broken connection.
func (x *exchange) drain(r *http.Request) {
	if r.ContentLength != 0 && r.ProtoMajor == 1 && r.Header.Get("Expect") == "" {
		x.control.SetReadDeadline(time.Now().Add(2 * time.Second))
		io.Copy(io.Discard, r.Body)
	}
}

func (x *exchange) Unwrap() http.ResponseWriter { return x.ResponseWriter }

func (x *exchange) WriteHeader(status int) {
	x.begun = true
	x.ResponseWriter.WriteHeader(status)
}

func (x *exchange) Write(b []byte) (n int, err error) {
	const piece = 64 << 10
	x.begun = true
	defer x.relax()
	for ok := true; ok; ok = err == nil && n < len(b) {
		x.hurry()
		var written int
		written, err = x.ResponseWriter.Write(b[n:min(n+piece, len(b))])
		n += written
	}
	return n, err
}

func (x *exchange) FlushError() error {
	x.begun = true
	x.hurry()
	defer x.relax()
	return x.control.Flush()
}
