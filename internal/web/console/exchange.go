// SPDX-License-Identifier: Apache-2.0

package console

import (
	"io"
	"net/http"
	"time"
)

// An exchange writes an answer. It has a deadline only while it writes, so a stream may be silent
// for any time, and a caller that stops reading is dropped.
type exchange struct {
	http.ResponseWriter
	control *http.ResponseController
	begun   bool
}

func newExchange(w http.ResponseWriter) *exchange {
	x := &exchange{ResponseWriter: w, control: http.NewResponseController(w)}
	x.relax()
	return x
}

func (x *exchange) hurry() { x.control.SetWriteDeadline(time.Now().Add(patience)) }
func (x *exchange) relax() { x.control.SetWriteDeadline(time.Time{}) }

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
