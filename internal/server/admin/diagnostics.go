// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"encoding/json"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/data/watch"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// Diagnostics is the answer to diag, in JSON: what paddock doctor needs and Apache's words lack.
// A server without a leader answers too. It names no path and no session.
type Diagnostics struct {
	Time      time.Time `json:"time"`
	MaxBuffer int64     `json:"jute_maxbuffer"`

	// Only a member of an ensemble has these.
	ID            int64  `json:"server_id,omitempty"`
	Members       string `json:"members,omitempty"`
	Role          string `json:"role,omitempty"`  // empty without a leader
	Epoch         int64  `json:"epoch,omitempty"` // the leader's
	AcceptedEpoch int64  `json:"accepted_epoch,omitempty"`

	Lineage *lineage.Card `json:"lineage,omitempty"`
	Outside string        `json:"stays_out,omitempty"` // both histories, if the member stays out
	Remedy  string        `json:"remedy,omitempty"`

	Verdict  zab.Verdict    `json:"verdict,omitzero"` // if the tree differs, or once did
	Replaced []storage.Kept `json:"replaced,omitempty"`

	Zxid    proto.Zxid    `json:"zxid"`
	Digest  uint64        `json:"digest"` // of the tree at Zxid; 0 is unknown
	Clients []ClientFacts `json:"clients"`
}

// ClientFacts describes a connection that has a session.
type ClientFacts struct {
	Addr         string `json:"address"`
	LastXid      int32  `json:"last_xid"`
	OldHandshake bool   `json:"old_handshake,omitempty"`

	Watches        int `json:"watches,omitempty"`
	WatchedMissing int `json:"watched_missing,omitempty"` // on paths without a znode
	WatchedBytes   int `json:"watched_bytes,omitempty"`   // of the paths
}

func (a *Admin) diagnostics() answer {
	d := Diagnostics{MaxBuffer: a.src.Config.JuteMaxBuffer, Replaced: a.replaced()}
	if h := a.health(); h.Membership != nil {
		d.ID, d.Members = h.Sid, h.Membership.String()
		d.AcceptedEpoch, _ = a.src.AcceptedEpoch() // 0 stands for unknown
		d.Outside, d.Remedy = h.Standing.Outside, h.Standing.Remedy
		d.Verdict = h.Verdict
		if h.Serving {
			d.Role, d.Epoch = h.Mode, h.Epoch
		}
	}
	if a.hasTree() {
		t := a.src.Pipeline.Tree()
		v := t.View(0)
		if d.Zxid = v.Zxid(); t.Shows() <= d.Zxid { // a fuzzy tree matches no other
			d.Digest = v.Digest()
		}
		v.Close()
		d.Clients = a.clientFacts()
	}
	if s := a.health().Standing; s.Lineage != nil && (a.hasTree() || s.Last != 0) {
		card := s.Lineage.Card(max(d.Zxid, s.Last), d.AcceptedEpoch)
		d.Lineage = &card
	}
	d.Time = time.Now()
	text, _ := json.Marshal(d) // these types cannot fail
	return word(append(text, '\n'))
}

func (a *Admin) clientFacts() (list []ClientFacts) {
	var clients []*pipeline.Client
	a.src.Connections(func(c *pipeline.Client) { clients = append(clients, c) })
	index := map[watch.Watcher]int{}
	for _, c := range clients {
		if c.Session() != nil {
			index[c] = len(list)
			list = append(list, ClientFacts{Addr: c.Peer, LastXid: c.Stats().LastXid, OldHandshake: c.OldHandshake()})
		}
	}
	a.src.Pipeline.Watches().All(func(path string, w watch.Watcher, n int) {
		i, ok := index[w]
		if !ok {
			return
		}
		list[i].Watches += n
		list[i].WatchedBytes += n * len(path)
		v := a.src.Pipeline.Tree().View(0) // one for each path, so that no write waits long
		defer v.Close()
		if v.Find(path) == 0 {
			list[i].WatchedMissing += n
		}
	})
	return list
}
