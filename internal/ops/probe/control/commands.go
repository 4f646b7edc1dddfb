// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/ops/probe/words"
	"paddock/proto"
)

// answerTime is longer than a server waits for the end of a session.
const answerTime = 15 * time.Second

// first asks the servers in turn until one succeeds, and returns its address. It stops at an answer
// that the others would repeat, and if the outcome is unknown.
func (a Admin) first(ctx context.Context,
	ask func(context.Context, Admin, *url.URL) error) (server string, err error) {
	urls, err := a.URLs()
	if err != nil {
		return "", err
	}
	var failures Failures
	for _, u := range urls {
		err := a.within(ctx, u, answerTime, ask)
		if err == nil {
			return u.Host, nil
		}
		r, refused := errors.AsType[*Refusal](err)
		isFinal := refused && (r.Status == http.StatusBadRequest || r.Status == http.StatusUnprocessableEntity)
		if Unauthorized(err) || isFinal {
			return "", fmt.Errorf("%s: %w", u.Host, err)
		}
		failures.Add(u, err)
		if refused && strings.Contains(r.Text, notLeader) {
			failures.AskForLeader(ctx, a, u)
		}
		if errors.Is(err, errUnknown) || refused && r.Status == http.StatusInternalServerError {
			failures.leader = "" // this server took the command, so running it elsewhere is no remedy
			break
		}
	}
	return "", failures.Err()
}

// notLeader is in the refusal of a command that only the leader runs.
const notLeader = "this server does not lead"

// Ended describes a session that was ended.
type Ended struct {
	Server     string `json:"server"` // the admin server that did it
	Session    string `json:"session"`
	Ephemerals int    `json:"ephemerals"` // that it had
	DryRun     bool   `json:"dry_run,omitempty"`

	Paths []string `json:"paths,omitempty"` // of the first ephemeral znodes, after a dry run
}

// EndSession ends a session, and returns when one member has deleted its ephemeral znodes.
func (a Admin) EndSession(ctx context.Context, id proto.SessionID) (e Ended, err error) {
	e.Server, err = a.first(ctx, func(ctx context.Context, a Admin, u *url.URL) error {
		return a.post(ctx, u, "end_session", map[string]string{"session": id.String()}, &e)
	})
	return e, err
}

// WouldEnd is the dry run of EndSession.
func (a Admin) WouldEnd(ctx context.Context, id proto.SessionID) (e Ended, err error) {
	e.DryRun = true
	e.Server, err = a.first(ctx, func(ctx context.Context, a Admin, u *url.URL) error {
		return a.post(ctx, u, "end_session", map[string]any{"session": id.String(), "dry_run": true}, &e)
	})
	return e, err
}

// Closed describes a connection that was closed.
type Closed struct {
	Server  string `json:"server"` // the admin server that did it
	Address string `json:"address"`
	Session string `json:"session,omitempty"`
}

// CloseConnection closes the connection of a session, or the one from an address such as
// "10.0.0.7:4242". That may also be the link of a follower or an observer.
func (a Admin) CloseConnection(ctx context.Context, which string) (c Closed, err error) {
	c.Server, err = a.first(ctx, func(ctx context.Context, a Admin, u *url.URL) error {
		return a.post(ctx, u, "close_connection", map[string]string{"connection": which}, &c)
	})
	return c, err
}

// Handed is the result of a leadership transfer.
type Handed struct {
	Server  string `json:"server"` // the admin server of the previous leader
	Leader  int64  `json:"leader"`
	Host    string `json:"host"` // of the leader
	Epoch   int64  `json:"epoch"`
	Changed bool   `json:"changed"` // false if the member was already the leader
}

// HandOver asks the servers in turn until one leads, and has it transfer leadership to the member with this ID.
func (a Admin) HandOver(ctx context.Context, to int64) (h Handed, err error) {
	h.Server, err = a.first(ctx, func(ctx context.Context, a Admin, u *url.URL) error {
		return a.post(ctx, u, "handover", map[string]int64{"to": to}, &h)
	})
	return h, err
}

// Leader is the answer to followers.
type Leader struct {
	Server    string     `json:"server"`
	ID        int64      `json:"leader_id"`
	Zxid      string     `json:"last_zxid"` // that it has proposed
	Followers []Follower `json:"followers"`
}

// A Follower is a member as its leader sees it. The pointers are nil where that knows nothing.
type Follower struct {
	ID          int64  `json:"sid"`
	Role        string `json:"role"`  // follower, observer or non-voting
	State       string `json:"state"` // synced, syncing or not-connected
	Address     string `json:"address,omitempty"`
	Zxid        string `json:"last_zxid,omitempty"` // that it has acknowledged
	Lag         *int64 `json:"lag"`                 // transactions
	QueuedBytes *int64 `json:"queued_bytes"`
	SilentMs    *int64 `json:"silent_ms"`
}

// Followers asks the servers in turn until one leads.
func (a Admin) Followers(ctx context.Context) (l Leader, err error) {
	l.Server, err = a.first(ctx, func(ctx context.Context, a Admin, u *url.URL) error {
		return a.get(ctx, u, "followers", &l)
	})
	return l, err
}

// Settings are some or all settings of one server.
type Settings struct {
	Server   string           `json:"server"`
	Settings []config.Setting `json:"settings"`
	Ensemble *Ensemble        `json:"ensemble,omitempty"` // nil for a single server

	// Unmatched has the keys of the rules that were just set, and that match nothing at this server.
	Unmatched []string `json:"unmatched,omitempty"`
	// Replaced has the previous values of the keys that were just changed.
	Replaced map[string]string `json:"replaced,omitempty"`

	url *url.URL
}

// Settings returns all settings of the servers that answer, and the errors of the others.
func (a Admin) Settings(ctx context.Context) ([]Settings, error) {
	return a.each(ctx, answerTime, func(ctx context.Context, a Admin, u *url.URL, s *Settings) error {
		return a.get(ctx, u, "settings", s)
	})
}

// Change changes settings of all servers until their next start. A nil value is that of the last
// start. It returns what has changed where it worked, and the errors of the other servers.
func (a Admin) Change(ctx context.Context, values map[string]*string) ([]Settings, error) {
	return a.each(ctx, answerTime, func(ctx context.Context, a Admin, u *url.URL, s *Settings) error {
		return a.post(ctx, u, "change_settings", values, s)
	})
}

func (a Admin) each(ctx context.Context, timeout time.Duration,
	ask func(context.Context, Admin, *url.URL, *Settings) error) (done []Settings, err error) {
	urls, err := a.URLs()
	if err != nil {
		return nil, err
	}
	var failures Failures
	all, errs := make([]Settings, len(urls)), make([]error, len(urls))
	words.InParallel(len(urls), func(i int) {
		errs[i] = a.within(ctx, urls[i], timeout, func(ctx context.Context, a Admin, u *url.URL) error {
			return ask(ctx, a, u, &all[i])
		})
	})
	for i, u := range urls {
		all[i].Server, all[i].url = u.Host, u
		if errs[i] == nil {
			done = append(done, all[i])
		} else {
			failures.Add(u, errs[i])
		}
	}
	return done, failures.Err()
}
