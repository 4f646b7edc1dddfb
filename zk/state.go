// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"strconv"

	"paddock/proto"
)

// State is the state of a session.
type State int

// The states of a session. The last three are final.
const (
	Disconnected      State = iota // between two connections, or before the first
	Connected                      // connected to a read-write server
	ConnectedReadOnly              // connected to a server that rejects writes
	Expired                        // a server reported the expiry, or none was reached in time
	AuthFailed                     // a server refused a credential
	Closed                         // stopped by Close or Detach
)

// stateNames are the names that other ZooKeeper clients use.
var stateNames = []string{"Disconnected", "SyncConnected", "ConnectedReadOnly", "Expired", "AuthFailed", "Closed"}

func (s State) String() string {
	if s < 0 || int(s) >= len(stateNames) {
		return "State(" + strconv.Itoa(int(s)) + ")"
	}
	return stateNames[s]
}

// Final reports whether a session in this state has ended.
func (s State) Final() bool { return s >= Expired }

func (s State) connected() bool { return s == Connected || s == ConnectedReadOnly }

// SessionEvent is a change of a session's state.
type SessionEvent struct {
	State     State
	SessionID proto.SessionID
	Server    string // "host:port" of the connection that was made or lost, or ""
	Err       error  // why a connection was lost or the session ended, or nil
}

// SessionEvents returns a new channel that receives the current state and every
// later change. The channel is closed after a final state. A slow reader never
// blocks the client.
func (c *Client) SessionEvents() <-chan SessionEvent {
	c.mu.Lock()
	defer c.mu.Unlock()
	q := newQueue[SessionEvent]()
	q.put(SessionEvent{State: c.state, SessionID: c.session, Server: c.server, Err: c.lastErr})
	if c.state.Final() {
		q.end()
	} else {
		c.listeners = append(c.listeners, q)
	}
	return q.ch
}

// setState changes the state and notifies listeners. The caller must hold c.mu.
func (c *Client) setState(s State, server string, why error) {
	c.state, c.server, c.lastErr = s, server, why
	ev := SessionEvent{State: s, SessionID: c.session, Server: server, Err: why}
	for _, q := range c.listeners {
		q.put(ev)
		if s.Final() {
			q.end()
		}
	}
	queueHook(c, c.opts.hooks.Session, ev)
	c.watches.stateChanged(s, c.dead)
	if s.Final() {
		c.listeners = nil
	}
}
