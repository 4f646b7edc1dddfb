// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"fmt"
	"unsafe"

	"paddock/proto"
)

// Loader fills a tree from a snapshot and the transactions after it. It holds
// the write lock from Load to Close.
type Loader struct {
	Writer
	keys    map[int64]aclID // the snapshot's keys
	lost    aclID           // stands in for lists that the snapshot lacks; 0 until needed
	fresh   bool            // nothing is loaded yet, and the tree has not been cleared
	parent  Ref             // of the znode loaded last
	prefix  []byte          // its path, with the slash
	expect  int             // znodes that the next snapshot may hold
	Dangled int             // znodes whose list the snapshot lacks
	shows   proto.Zxid      // the highest zxid in the loaded stats
}

// Load opens the tree for loading. Without Expect, the new tree is taken to be as large as the old one.
func (t *Tree) Load() *Loader {
	return &Loader{Writer: t.Write(nil), fresh: true, expect: t.nodes.live, keys: map[int64]aclID{-1: openACL}}
}

// Reset empties the tree. It removes the root too, since the next snapshot contains one.
func (l *Loader) Reset() {
	l.t.clear(l.expect)
	*l = Loader{Writer: l.Writer, keys: map[int64]aclID{-1: openACL}}
}

// Expect announces how many bytes of znodes will be loaded, so that the index can be sized
// in advance.
func (l *Loader) Expect(bytes int64) {
	const bytesPerZnode = 160 // few are much smaller in a file
	l.expect = int(min(bytes/bytesPerZnode, 16<<20))
}

// Prefaulter returns a function that has the system supply the memory that the next znodes will take.
// Clearing those pages is a fifth of a load. The function may run while another goroutine adds
// znodes, but not during Reset.
func (l *Loader) Prefaulter() func() {
	rest := l.t.mem.rest
	return func() { populate(rest[:min(len(rest), largePage)]) }
}

func (l *Loader) begin() {
	if l.fresh {
		l.Reset()
	}
}

// LoadSession adds a session.
func (l *Loader) LoadSession(id int64, timeoutMs int32) {
	l.begin()
	l.t.sessions[id] = timeoutMs
}

// LoadACL adds a list under the snapshot's key for it.
func (l *Loader) LoadACL(key int64, list []proto.ACL) {
	l.begin()
	id := l.t.acls.take(list)
	l.keys[key] = id
}

// LoadNode adds a znode; its parent was loaded before it.
func (l *Loader) LoadNode(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	l.begin()
	t := l.t
	id, ok := l.keys[aclKey]
	if !ok {
		// A list added while Apache's server wrote the snapshot. The log names it.
		if l.lost == 0 {
			l.lost = t.acls.take(deniedList)
		}
		id = l.lost
		l.Dangled++
	}
	if id != openACL {
		t.acls.lists[id].refs++
	}
	if string(path) != proto.ConfigPath { // the config znode changes without a transaction
		l.shows = max(l.shows, st.Mzxid, st.Pzxid)
	}
	if len(path) == 0 {
		if t.nodes.live > 0 {
			return fmt.Errorf("the root appears twice")
		}
		t.putChild(0, "", "", data, t.sums.Path("", data), id, st)
		return nil
	}
	if path[0] != '/' || path[len(path)-1] == '/' {
		return fmt.Errorf("path %q does not begin with a slash, or ends with one", path)
	}
	p := unsafe.String(&path[0], len(path)) // the tree keeps no path
	up, name := Split(p)
	if l.parent == 0 || len(up)+1 != len(l.prefix) || up != string(l.prefix[:len(up)]) {
		if l.parent = 0; t.nodes.live > 0 {
			l.parent = t.find(up)
		}
		if l.parent == 0 {
			return fmt.Errorf("znode %q comes before its parent", path)
		}
		l.prefix = append(l.prefix[:0], path[:len(up)+1]...)
	}
	if r := t.find(p); r != 0 {
		// The znode was deleted and recreated while a fuzzy snapshot was written. The later copy wins.
		t.removeBelow(r)
		t.remove(r, len(p))
	}
	t.putChild(l.parent, p, name, data, t.sums.Path(p, data), id, st)
	return nil
}

// LoadDone ends a snapshot. zxid is the one in the file's name.
func (l *Loader) LoadDone(zxid proto.Zxid) error {
	l.begin()
	t := l.t
	if t.nodes.live == 0 {
		return fmt.Errorf("the snapshot holds no root")
	}
	t.addSystemNodes()
	for _, id := range l.keys {
		t.dropACL(id) // the reference that LoadACL added
	}
	t.dropACL(l.lost)
	l.keys, l.lost, l.parent = nil, 0, 0
	t.zxid = zxid
	return nil
}

// Shows returns the newest zxid in the znodes that were loaded last. A snapshot includes
// some transactions that were committed while it was written, so this may be later than the
// zxid in its name.
func (t *Tree) Shows() proto.Zxid { return proto.Zxid(t.shows.Load()) }

// Close finishes loading and unlocks the tree.
func (l *Loader) Close() {
	l.t.shows.Store(int64(l.shows))
	if l.t.nodes.live > 0 {
		l.t.orderChildren()
	}
	l.RebuildQuotas()
	l.Writer.Close()
}
