// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// An Error is the answer to a call that failed.
type Error struct {
	Status  int    `json:"-"`
	Code    string `json:"code"`           // for programs, such as "NoNode"
	Message string `json:"message"`        // for people
	Hint    string `json:"hint,omitempty"` // what to do or to switch on, as a sentence
	Path    string `json:"path,omitempty"` // the znode that a server refused
	Op      *int   `json:"op,omitempty"`   // its place in a multi
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an Error with a status of HTTP.
func Errorf(status int, code, format string, args ...any) *Error {
	return &Error{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

// BadRequest returns the error for a wrong parameter or body.
func BadRequest(format string, args ...any) *Error {
	return Errorf(http.StatusBadRequest, "BadRequest", format, args...)
}

// TooLarge returns the error for a body or a value beyond a limit.
func TooLarge(format string, args ...any) *Error {
	return Errorf(http.StatusRequestEntityTooLarge, "TooLarge", format, args...)
}

// Busy returns the error for a call that may succeed when others have ended.
func Busy(format string, args ...any) *Error {
	return Errorf(http.StatusTooManyRequests, "Busy", format, args...)
}

// WithHint sets e.Hint and returns e.
func (e *Error) WithHint(hint string) *Error {
	e.Hint = hint
	return e
}

var causes = []struct {
	err    error
	status int
	code   string
}{
	{zk.ErrNoNode, http.StatusNotFound, "NoNode"},
	{zk.ErrNoAuth, http.StatusForbidden, "NoAuth"},
	{zk.ErrNodeExists, http.StatusConflict, "NodeExists"},
	{zk.ErrNotEmpty, http.StatusConflict, "NotEmpty"},
	{zk.ErrNoChildrenForEphemeral, http.StatusConflict, "NoChildrenForEphemerals"},
	{zk.ErrQuotaExceeded, http.StatusConflict, "QuotaExceeded"},
	{zk.ErrBadVersion, http.StatusPreconditionFailed, "BadVersion"},
	{zk.ErrBadArguments, http.StatusBadRequest, "BadArguments"},
	{zk.ErrInvalidACL, http.StatusBadRequest, "InvalidACL"},
	{zk.ErrAuthFailed, http.StatusUnauthorized, "AuthFailed"},
	{zk.ErrSessionClosedSASL, http.StatusUnauthorized, "AuthFailed"},
	{zk.ErrThrottled, http.StatusTooManyRequests, "Busy"},
	{zk.ErrUnimplemented, http.StatusNotImplemented, "Unimplemented"},
	{zk.ErrConnectionLoss, http.StatusServiceUnavailable, "Unavailable"},
	{zk.ErrSessionExpired, http.StatusServiceUnavailable, "Unavailable"},
	{zk.ErrNotReadOnly, http.StatusServiceUnavailable, "Unavailable"},
	{zk.ErrClosed, http.StatusServiceUnavailable, "Unavailable"},
	{context.Canceled, http.StatusServiceUnavailable, "Unavailable"},
	{context.DeadlineExceeded, http.StatusGatewayTimeout, "Timeout"},
}

// ErrorOf returns the answer for a handler's error. It knows an *Error and the errors of package zk,
// wrapped or not. Any other has the status 500.
func ErrorOf(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return TooLarge("the body has more than %d bytes", e.Limit)
	}
	if e, ok := errors.AsType[*zk.RequestTooLargeError](err); ok {
		return TooLarge("%v", e).WithHint("If the servers have a larger jute.maxbuffer, give it to the console too, in CLIENT_JVMFLAGS.")
	}
	if _, ok := errors.AsType[*zk.PathError](err); ok {
		return BadRequest("%v", err)
	}
	if _, ok := errors.AsType[dial.Unreachable](err); ok {
		return Errorf(http.StatusServiceUnavailable, "Unavailable", "%v", err)
	}
	e := Errorf(http.StatusInternalServerError, "Internal", "%v", err)
	if call, ok := errors.AsType[*zk.Error](err); ok {
		e.Path = call.Path
	}
	for _, c := range causes {
		if errors.Is(err, c.err) {
			e.Status, e.Code = c.status, c.code
			break
		}
	}
	return e
}
