// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"fmt"
	"path"
	"strings"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/ops/znodes/znode"
	"paddock/internal/sys/display"
	"paddock/internal/web/console/api"
	"paddock/proto"
	"paddock/zk"
)

type shownZnode struct {
	Path      string      `json:"path"`
	Label     string      `json:"label"`
	Ephemeral bool        `json:"ephemeral"`
	Stat      znode.Stat  `json:"stat"`
	Facts     []fact      `json:"facts"`
	ACL       []znode.ACL `json:"acl"`
	Value     value.Shown `json:"value"`
	At        *point      `json:"at,omitempty"`

	Data []byte `json:"dataBase64,omitzero"` // for an editor, which may have to create the znode again

	ListedAncestor  string   `json:"listedAncestor,omitempty"`
	SubtreesUnknown bool     `json:"subtreesUnknown,omitempty"`
	Warnings        []string `json:"warnings,omitempty"`
}

type point struct {
	Zxid string `json:"zxid"`
	Time string `json:"time"`
}

func pointOf(p past.Point) point {
	return point{p.Zxid.String(), past.Stamp(max(0, p.Time.UnixMilli()))}
}

func showZnode(r request, at string) error {
	view, err := r.view()
	if err != nil {
		return err
	}
	indent, err := r.Bool("indent")
	if err != nil {
		return err
	}
	z, when := new(past.Znode), (*point)(nil)
	var warnings []string
	if r.Query("at") != "" {
		z, when, warnings, err = r.pastZnode(at)
	} else if z.Data, z.Stat, err = r.client.Get(r.Context(), at); err == nil {
		var later zk.Stat
		z.ACL, later, err = r.client.GetACL(r.Context(), at)
		z.Stat.Aversion = later.Aversion // a save of the ACL names it
	}
	if err != nil {
		return err
	}
	v := value.Open(z.Data, view)
	show := v.Show
	var data []byte
	if indent {
		show, data = v.ShowIndented, z.Data
	}
	listed, known := r.ListedAncestor(r.client, at)
	mayBeLimited := !known && path.Dir(path.Join(r.client.Chroot(), at)) != "/"
	return r.JSON(shownZnode{at, value.Label(path.Base(at)), z.Stat.EphemeralOwner != 0, znode.StatOf(z.Stat),
		factsOf(z.Stat), znode.ACLOf(z.ACL), show(), when, data, listed, mayBeLimited, warnings})
}

func (r request) pastZnode(at string) (*past.Znode, *point, []string, error) {
	m, history, err := r.at()
	if err != nil {
		return nil, nil, nil, err
	}
	z, p, err := history.Znode(r.Context(), at, m)
	if p.Zxid == 0 {
		history.Warnings = append(history.Warnings, "that is before the first transaction, so the tree is empty")
	}
	return z, new(pointOf(p)), history.Warnings, err
}

// A fact is a part of a Stat in words.
type fact struct {
	Name string `json:"name"`
	Time string `json:"time,omitempty"`
	Text string `json:"text"`
}

func factsOf(s zk.Stat) []fact {
	lifetime := fact{Name: "Kind", Text: "not ephemeral"} // a Stat does not tell a container or a TTL
	if s.EphemeralOwner != 0 {
		lifetime.Text = "ephemeral: it ends with session " + proto.SessionID(s.EphemeralOwner).String()
	}
	created := fact{"Created", past.Stamp(s.Ctime), "by transaction " + s.Czxid.String()}
	if s.Czxid == 0 {
		created = fact{Name: "Created", Text: "by the server"}
	}
	changed := fact{Name: "Changed", Text: "never"}
	if s.Version != 0 && s.Mzxid != 0 {
		changed = fact{"Changed", past.Stamp(s.Mtime), fmt.Sprintf("by transaction %s, to version %d", s.Mzxid, s.Version)}
	}
	children := fact{Name: "Children", Text: "none"}
	if s.NumChildren > 0 {
		children.Text = fmt.Sprint(s.NumChildren)
	}
	rights := fact{Name: "ACL", Text: "as created"}
	if s.Aversion > 0 {
		rights.Text = "set " + display.Count(int(s.Aversion), "time")
	}
	size := fact{Name: "Size", Text: display.Count(int(s.DataLength), "byte")}
	return []fact{lifetime, created, changed, size, children, rights}
}

type owner struct {
	Session string `json:"session"`
	Address string `json:"address,omitempty"`
	Server  string `json:"server,omitempty"`
	Hint    string `json:"hint,omitempty"`
}

func showOwner(r request, at string) error {
	_, stat, err := r.client.Get(r.Context(), at)
	if err != nil {
		return err
	}
	if stat.EphemeralOwner == 0 {
		return api.BadRequest("%s is not ephemeral", at)
	}
	seats, notes, err := r.seats()
	if err != nil {
		return err
	}
	o := owner{Session: proto.SessionID(stat.EphemeralOwner).String()}
	if seat, ok := seats[o.Session]; ok {
		o.Address, o.Server = seat.Client, seat.Server
	} else {
		o.Hint = cmp.Or(strings.Join(notes, " "), "The session has no connection to these servers.")
	}
	return r.JSON(o)
}

// seats asks all members for their connected sessions. The notes say which have not answered.
func (r request) seats() (seats map[string]members.Seat, notes []string, err error) {
	addrs, err := r.Ensemble.Addrs(r.Context())
	if err != nil {
		return nil, nil, err
	}
	all, _ := members.Find(r.Context(), r.Ensemble.Words(), addrs, nil)
	seats, notes = all.Sessions(r.Context(), r.Ensemble.Words())
	return seats, notes, nil
}
