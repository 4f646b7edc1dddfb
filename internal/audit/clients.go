// SPDX-License-Identifier: Apache-2.0

package audit

import (
	"io"
	"path/filepath"

	"paddock/internal/acl"
	"paddock/internal/logs"
	"paddock/proto"
)

// A ClientLog records what the transaction log lacks: the address and the identities behind
// a session (docs/logs.md#the-client-log). It has a line for a connection, not for a write.
type ClientLog struct{ out io.Writer }

// ClientFile returns the place of a server's client log. The name is hidden, because scripts
// rely on the listing of dataDir.
func ClientFile(dataDir string) logs.Rotation {
	return logs.Rotation{Path: filepath.Join(dataDir, ".paddock.clients"), MaxSize: 8 << 20, Backups: 3}
}

// NewClientLog returns a ClientLog that writes to out, which must not block.
func NewClientLog(out io.Writer) *ClientLog { return &ClientLog{out} }

// Record notes who is behind the session of t, from t on.
func (l *ClientLog) Record(t *proto.Txn, address string, ids []proto.ClientInfo) {
	var named []proto.ClientInfo
	for _, id := range ids {
		if id.Scheme != acl.IP {
			named = append(named, proto.ClientInfo{Scheme: id.Scheme, User: id.Scheme + ":" + id.User})
		}
	}
	l.out.Write(jsonLine("INFO", "client", []field{
		{"session", proto.SessionID(t.Session).String()}, {"zxid", t.Zxid.String()}, {"address", address}, {"user", Users(named)}}))
}
