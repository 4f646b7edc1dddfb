// SPDX-License-Identifier: Apache-2.0

package history

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"paddock/internal/audit"
	"paddock/internal/inspect"
	"paddock/internal/past"
	"paddock/proto"
)

// History prints the changes of a subtree, and who made them.
func (t *Tool) History(ctx context.Context) error {
	sessions, err := t.readSessions()
	if err != nil {
		return err
	}
	unnamed, incomplete := false, false
	err = t.files.Changes(ctx, t.Query, func(c past.Change) error {
		client := sessions.Client(c.Session, c.Zxid)
		unnamed = unnamed || c.Session != 0 && client == audit.Client{}
		fields := []any{"time", inspect.Stamp(c.Time.UnixMilli()), "zxid", c.Zxid.String(), "op", c.Op, "path", c.Path}
		return t.print(t.withDetails(withAuthor(fields, c, client), c)...)
	}, func(g past.Gap) error {
		// All logs begin somewhere. That is a finding only if the user has asked for more.
		incomplete = incomplete || g.After.Zxid != 0 || !t.Since.IsLatest()
		return t.print("time", inspect.Stamp(g.Before.Time.UnixMilli()), "zxid", g.Before.Zxid.String(), "op", "gap",
			"after", g.After.Zxid.String())
	})
	if t.out.Flush(); err == nil && unnamed { // Run reports a failed write
		t.files.Warn("the clients of some sessions are unknown: give --clients the .paddock.clients, audit log or log of their server")
	}
	if err == nil && incomplete {
		return ErrIncomplete
	}
	return err
}

// causes names the transactions that are more than a client's request for this one change.
var causes = map[proto.OpCode]string{
	proto.OpMulti:           "multi",
	proto.OpCloseSession:    "sessionEnd",
	proto.OpDeleteContainer: "cleanup",
	proto.OpReconfig:        "reconfig",
}

func withAuthor(fields []any, c past.Change, client audit.Client) []any {
	for _, f := range [][2]string{{"cause", causes[c.Txn]}, {"user", client.User}, {"address", client.Address}} {
		if f[1] != "" {
			fields = append(fields, f[0], f[1])
		}
	}
	if c.Session != 0 { // its top byte is the id of the server that opened it
		fields = append(fields, "session", proto.SessionID(c.Session).String(), "server", uint64(c.Session)>>56)
	}
	if !c.SessionStart.IsZero() {
		fields = append(fields, "sessionStart", inspect.Stamp(c.SessionStart.UnixMilli()))
	}
	return fields
}

func (t *Tool) withDetails(fields []any, c past.Change) []any {
	switch ttl, hasTTL := proto.OwnerTTL(c.Owner); {
	case hasTTL:
		fields = append(fields, "ttl", ttl)
	case c.Owner == proto.ContainerOwner:
		fields = append(fields, "container", true)
	case c.Owner != 0:
		fields = append(fields, "ephemeral", true)
	}
	switch c.Op {
	case past.Create:
		return t.withData(append(fields, "acl", inspect.ACLList(c.ACL)), "data", c.Data)
	case past.SetData:
		return t.withData(append(fields, "version", c.Version), "data", c.Data)
	case past.SetACL:
		return append(fields, "aversion", c.Version, "acl", inspect.ACLList(c.ACL))
	}
	return fields
}

// readSessions reads the server's own logs of clients, if it has any, and those that the user has named.
func (t *Tool) readSessions() (*audit.Sessions, error) {
	sessions := new(audit.Sessions)
	own := []string{clientFile(t.files.DataDir)}
	if cfg := t.files.Config; cfg != nil && cfg.Logs.AuditFile.Path != "" {
		own = append(own, cfg.Logs.AuditFile.Path)
	}
	for _, path := range own {
		if _, err := readRotated(sessions, path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.files.Warn(err.Error())
		}
	}
	for _, path := range t.Clients {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			path = clientFile(path)
		}
		if n, err := readRotated(sessions, path); err != nil {
			return nil, err
		} else if n == 0 {
			t.files.Warn(path + " has no line that names the client of a session")
		}
	}
	return sessions, nil
}

func clientFile(dir string) string {
	if filepath.Base(dir) == "version-2" {
		dir = filepath.Join(dir, "..")
	}
	return audit.ClientFile(dir).Path
}

// readRotated reads path, path.1, path.2 and so on, and counts the lines that name a client.
func readRotated(sessions *audit.Sessions, path string) (total int, err error) {
	for i, name := 1, path; ; i, name = i+1, fmt.Sprintf("%s.%d", path, i) {
		f, err := os.Open(name)
		if i > 1 && errors.Is(err, fs.ErrNotExist) {
			return total, nil
		} else if err != nil {
			return total, err
		}
		n, err := sessions.Read(f)
		f.Close()
		if total += n; err != nil {
			return total, err
		}
	}
}
