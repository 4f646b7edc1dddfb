// SPDX-License-Identifier: Apache-2.0

package tree

// This file lets a LongView find znodes by their paths, for a read of more paths than one view may look up.

// View opens a view of the tree as it is now. The long view's methods must not be called until it is closed.
func (lv *LongView) View() (View, bool) { return View{lv.t, lv.slot}, lv.lock() }

// Find returns the znode that was at path, without its name and data. Its Ref is 0 if there was none.
func (lv *LongView) Find(path string) (c Child, ok bool) {
	if !lv.lock() {
		return c, false
	}
	defer lv.unlock()
	lv.indexChanges()
	c.Ref = lv.t.find(path)
	if c.Ref != rootRef && (c.Ref == 0 || lv.saved(c.Ref) != nil) {
		c.Ref = lv.changed[path] // the tree's index no longer speaks for the long view
	}
	if c.Ref == 0 {
		return c, true
	}
	if s := lv.saved(c.Ref); s != nil {
		c.Stat, c.ACL = s.was.stat(), s.acl
	} else {
		c.Stat, c.ACL = lv.t.nodes.node(c.Ref).stat(), lv.t.aclOf(c.Ref)
	}
	return c, true
}

// indexChanges adds the znodes to lv.changed that the writer has changed or deleted since the last call.
func (lv *LongView) indexChanges() {
	p := &lv.t.past
	for ; lv.indexed < p.gone+uint64(len(p.changes)); lv.indexed++ {
		c := &p.changes[lv.indexed-p.gone]
		if c.was.flags&flagLive == 0 || lv.saved(c.ref) != c {
			continue // it is younger than the long view, or indexed already
		}
		if lv.changed == nil {
			lv.changed = map[string]Ref{}
		}
		lv.changed[lv.path(c.ref)] = c.ref
	}
}

// Retained returns roughly how many bytes of old state the tree keeps because the long view is open.
func (lv *LongView) Retained() int64 {
	if !lv.lock() {
		return 0
	}
	defer lv.unlock()
	return lv.t.past.kept - lv.keptBefore
}
