// SPDX-License-Identifier: Apache-2.0

package consistency

import (
	"fmt"
	"path/filepath"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/proto"
)

// settings are those of every server under test: ticks short enough for
// sessions to expire while one looks, snapshots often enough for several.
var settings = map[string]string{
	"tickTime": "100", "maxSessionTimeout": "30000", "snapCount": "500", "preAllocSize": "256",
	"maxClientCnxns": "0", "autopurge.purgeInterval": "0", "keeper.features": "true",
}

// The servers of these tests use real sockets and files, since the races between their readers
// and writers are the subject. Sessions that must survive last 30 s.
func TestMain(m *testing.M) { servertest.Main(m) }

func startLocal(t *testing.T) *servertest.Server {
	t.Helper()
	return servertest.Start(t, servertest.Options{Settings: settings})
}

// interrupt kills a server in a child process, and shuts down one in this process.
func interrupt(s *servertest.Server) error {
	if s.Process() == nil {
		return s.Stop()
	}
	s.Kill()
	return nil
}

// readLogs reads all transaction logs of a server that is stopped.
func readLogs(t *testing.T, dir string) Logged {
	t.Helper()
	type key struct {
		session int64
		xid     int32
		closes  bool
	}
	found := map[key]proto.Zxid{}
	files, err := filepath.Glob(filepath.Join(dir, "version-2", "log.*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no logs in %s (%v)", dir, err)
	}
	for _, f := range files {
		_, err := storage.ReadLog(vfs.OS, f, 0, func(e storage.Entry) error {
			txn, err := e.Txn()
			k := key{txn.Session, txn.Cxid, txn.Type == proto.OpCloseSession}
			if k.closes {
				k.xid = 0 // a session ends only once
			}
			if z, twice := found[k]; twice && err == nil {
				return fmt.Errorf("session %v xid %d is logged as %v and as %v", proto.SessionID(k.session), k.xid, z, txn.Zxid)
			}
			found[k] = txn.Zxid
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return func(session proto.SessionID, xid int32, typ proto.OpCode) (proto.Zxid, bool) {
		k := key{int64(session), xid, typ == proto.OpCloseSession}
		if k.closes {
			k.xid = 0
		}
		z, ok := found[k]
		return z, ok
	}
}
