// SPDX-License-Identifier: Apache-2.0

// Package znode has the JSON form of a znode as a client sees it, which the shell prints.
// Fields are in the order of their keys. The tools for files have another form.
package znode

import (
	"unicode/utf8"

	"paddock/internal/security/acl"
	"paddock/proto"
)

// JSON is a znode. It has an ACL, children and data only if they were read.
type JSON struct {
	ACL      []ACL    `json:"acl,omitzero"`
	Children []string `json:"children,omitzero"`
	Data
	Path string `json:"path"`
	Stat Stat   `json:"stat"`
}

// Data has at most one field set. A pointer to nil is null: the znode has no data at all.
type Data struct {
	Text   **string `json:"data,omitzero"`
	Base64 *[]byte  `json:"dataBase64,omitzero"`
}

// DataOf chooses text for UTF-8.
func DataOf(data []byte) Data {
	switch {
	case data == nil:
		return Data{Text: new(*string)}
	case utf8.Valid(data):
		return Data{Text: new(new(string(data)))}
	}
	return Data{Base64: &data}
}

// Stat has the names that zkCli prints. Times are milliseconds since 1970. Ids are hexadecimal,
// because many readers of JSON round large numbers.
type Stat struct {
	ACLVersion     int32  `json:"aclVersion"`
	Czxid          string `json:"cZxid"`
	Ctime          int64  `json:"ctime"`
	Cversion       int32  `json:"cversion"`
	DataLength     int32  `json:"dataLength"`
	DataVersion    int32  `json:"dataVersion"`
	EphemeralOwner string `json:"ephemeralOwner"`
	Mzxid          string `json:"mZxid"`
	Mtime          int64  `json:"mtime"`
	NumChildren    int32  `json:"numChildren"`
	Pzxid          string `json:"pZxid"`
}

func StatOf(s proto.Stat) Stat {
	return Stat{s.Aversion, s.Czxid.String(), s.Ctime, s.Cversion, s.DataLength, s.Version,
		proto.SessionID(s.EphemeralOwner).String(), s.Mzxid.String(), s.Mtime, s.NumChildren, s.Pzxid.String()}
}

// ACL is one entry of an ACL.
type ACL struct {
	ID     string `json:"id"`
	Perms  string `json:"perms"`
	Scheme string `json:"scheme"`
}

func ACLOf(entries []proto.ACL) []ACL {
	list := make([]ACL, len(entries))
	for i, e := range entries {
		list[i] = ACL{e.ID, acl.PermLetters(e.Perms), e.Scheme}
	}
	return list
}
