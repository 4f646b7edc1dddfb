// SPDX-License-Identifier: Apache-2.0

package control

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"syscall"

	"paddock/internal/ops/znodes/dial"
)

// Failures collects the errors of several admin servers, and says where the command would work. By
// default an admin server listens only on loopback, so no host can name all members.
type Failures struct {
	errs     error
	leader   string // advice that names the leader
	loopback string // advice about a host that has refused the connection

	plaintext  string // advice about a port without TLS
	leaderName string // see AdvisedError.Leader
}

const advicePlaintext = "pass --tls=false, which also ignores PADDOCK_AUTH_FILE"

// Add adds the error of the server at u.
func (f *Failures) Add(u *url.URL, err error) {
	f.errs = errors.Join(f.errs, fmt.Errorf("%s: %w", u.Host, err))
	local := dial.IsLoopback(u.Hostname())
	if errors.Is(err, syscall.ECONNREFUSED) && !local {
		f.loopback = "an admin server listens only on loopback, unless admin.serverAddress says otherwise: " +
			"run the command on the server's own host, with --admin localhost:" + u.Port()
	} else if errors.Is(err, syscall.ECONNREFUSED) && f.loopback == "" {
		f.loopback = "if the server is running, it has admin.enableServer=false, or another admin.serverPort or admin.serverAddress"
	}
	if errors.As(err, new(tls.RecordHeaderError)) {
		f.plaintext = "TLS is enabled, but " + u.Host + " does not use it: " + advicePlaintext
	}
}

// AskForLeader asks the server at u, which does not lead, which one does.
func (f *Failures) AskForLeader(ctx context.Context, a Admin, u *url.URL) {
	if f.leader != "" {
		return
	}
	var leader struct {
		Self bool   `json:"is_leader"`
		ID   int64  `json:"leader_id"`
		Host string `json:"leader_ip"`
	}
	err := a.getWithin(ctx, u, patience, "leader", &leader)
	if err == nil && !leader.Self && leader.Host != "" {
		f.leaderName = fmt.Sprintf("server %d (%s)", leader.ID, leader.Host)
		f.leader = fmt.Sprintf("the leader is server %d: run the command on its host, %s, and name that host's admin server in --admin", leader.ID, leader.Host)
	}
}

// Err returns the errors and the advice, or nil.
func (f *Failures) Err() error {
	if advice := cmp.Or(f.leader, f.loopback, f.plaintext); advice != "" {
		return &AdvisedError{f.errs, advice, f.leaderName}
	}
	return f.errs
}

// An AdvisedError has advice for the command line, which other callers replace with their own.
type AdvisedError struct {
	Cause  error
	Advice string
	Leader string // as in "server 2 (zk2)", if the servers have named a leader that was not asked
}

func (e *AdvisedError) Error() string { return e.Cause.Error() + "\n" + e.Advice }
func (e *AdvisedError) Unwrap() error { return e.Cause }
