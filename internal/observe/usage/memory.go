// SPDX-License-Identifier: Apache-2.0

package usage

// A Holder is something that holds a part of a server's memory for data.
type Holder struct {
	Kind     string `json:"kind"`
	Name     string `json:"name"` // the address of a server, a client or a host, or a top znode
	Session  string `json:"session,omitempty"`
	Sessions int    `json:"sessions,omitempty"` // of a host
	Bytes    int64  `json:"bytes"`
	Percent  Value  `json:"percent_of_limit"` // of memory.dataLimit; unknown if that is off
}

// The kinds of a Holder.
const (
	AllData  = "all"      // a server
	Znodes   = "znodes"   // a top znode
	Watches  = "watches"  // a client
	Sessions = "sessions" // a host
)
