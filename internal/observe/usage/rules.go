// SPDX-License-Identifier: Apache-2.0

package usage

import "time"

// RuleCounts are the totals of a rule since a server has had it. They leave out whom the rule
// matches, because a report shows no identities.
type RuleCounts struct {
	Name          string  `json:"name"`
	Figures       string  `json:"figures"` // such as "writes=500 bytes=5M"
	Requests      int64   `json:"requests"`
	Writes        int64   `json:"writes"`
	Bytes         int64   `json:"bytes"`
	WaitedSeconds float64 `json:"waited_seconds"`
	Refused       int64   `json:"refused_connections"`
	Connections   *int    `json:"connections"` // now; nil for a subtree
}

// A RefusalKind is a reason for refusing a client. The values appear in the response to diag.
type RefusalKind string

// The kinds of refusals.
const (
	AheadOfLeader   RefusalKind = "zxid_ahead_of_leader" // or of a standalone server
	AheadOfFollower RefusalKind = "zxid_ahead"
	Oversized       RefusalKind = "oversized_request"
	Plaintext       RefusalKind = "plaintext"
	FailedLogin     RefusalKind = "login"
	ConnectionLimit RefusalKind = "connection_limit"
	HardQuota       RefusalKind = "hard_quota"
	SessionTimeout  RefusalKind = "session_timeout" // of a client that was still connected
)

// HandshakeFailed is the detail of a FailedLogin at the TLS layer.
const HandshakeFailed = "the TLS handshake failed"

// A Refusal counts the refusals of one kind since the server started, and describes the latest.
type Refusal struct {
	Count  int64     `json:"count"`
	Time   time.Time `json:"time"`
	Addr   string    `json:"address"`
	Detail string    `json:"detail,omitempty"` // public, so never a username or a path
}
