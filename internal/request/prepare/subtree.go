// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"slices"

	"paddock/internal/data/tree"
	"paddock/jute"
	"paddock/proto"
)

// RemoveRecursive prepares a removeRecursive as a multi of deletes, children first. After an
// error the caller rolls back what it has removed so far.
//
// The transaction may not grow larger than a request. So it costs no more than a multi of deletes,
// and every server can read it. Beyond that the answer is the same as beyond the request's own
// limit, on which ClickHouse removes the znodes one by one.
func RemoveRecursive(p *Preparer, s *Step) (jute.Record, proto.Code) {
	if code := p.checkPath(s); code != proto.OK {
		return nil, code
	}
	if special(s.Path) {
		return nil, proto.ErrBadArguments
	}
	up, _ := tree.Split(s.Path)
	parent := p.get(up)
	switch code := p.allows(&parent, proto.PermDelete); {
	case code == proto.ErrNoAuth:
		return nil, code
	case !p.get(s.Path).exists:
		return noEffect(s)
	}
	r := removal{Preparer: p, left: int64(s.limit), room: min(p.opt.MaxRequest, p.maxBody()) - p.req.dec.Pos()}
	if code := r.subtree(s.Path); code != proto.OK {
		return nil, code
	}
	return &proto.MultiTxn{Ops: r.deletes}, proto.OK
}

// A removal is the state of one RemoveRecursive.
type removal struct {
	*Preparer
	left    int64 // znodes that the request still allows
	room    int   // bytes by which the transaction may be larger than its request
	deletes []proto.SubTxn
}

// deleteBytes is what a delete takes in a multi, besides its path.
const deleteBytes = 12

// subtree removes a znode that exists, and all below it.
func (r *removal) subtree(path string) proto.Code {
	node := r.get(path)
	if code := r.allows(&node, proto.PermDelete); code != proto.OK {
		return code
	}
	if r.left--; r.left < int64(node.children) || int(node.children)*(deleteBytes+len(path)) > r.room {
		return proto.ErrNotEmpty
	}
	if node.children > 0 {
		if code := r.children(path, node.children); code != proto.OK {
			return code
		}
		node = r.get(path)
	}
	up, _ := tree.Split(path)
	parent := r.get(up)
	r.remove(path, up, &parent, &node)
	r.deletes = append(r.deletes, proto.SubTxn{Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: path}})
	return proto.OK
}

// children removes the n children of a znode. Each is in the tree, or in flight, or both.
func (r *removal) children(path string, n int32) (code proto.Code) {
	try := func(child string) (more bool) {
		if r.get(child).exists {
			if r.expanded += deleteBytes + len(child); r.expanded > r.room {
				code = proto.ErrNotEmpty
			} else {
				n, code = n-1, r.subtree(child)
			}
		}
		return code == proto.OK && n > 0
	}
	// The newest come first, so the search ends before those that an earlier removal has taken.
	for _, child := range slices.Backward(r.inflight.touchedBelow(path)) {
		if !try(child) {
			return code
		}
	}
	for c := range r.view.EachChild(r.view.Find(path)) {
		if !try(path + "/" + string(r.view.Name(c))) {
			break
		}
	}
	return code
}

// touchedBelow returns the children of path that transactions in flight change, oldest first and
// some of them more than once. It builds its index only when asked, so other writes pay nothing.
func (f *inflight) touchedBelow(path string) []string {
	if f.below == nil {
		f.below, f.indexed = map[string][]string{}, f.from
	}
	for _, t := range f.queue[f.indexed:] {
		if child := t.state.path; child != "" {
			up, _ := tree.Split(child)
			f.below[up] = append(f.below[up], child)
		}
	}
	f.indexed = len(f.queue)
	return f.below[path]
}

// typicalDelete is a guess at the bytes of a delete in a multi. ClickHouse's paths are long.
const typicalDelete = 128

// Weight returns by how many bytes the transaction may well be larger than the request, up to most.
func (s *Step) Weight(most int) int {
	if !s.Keeper {
		return 0
	}
	sum := int64(s.limit)
	for i := range s.Steps {
		sum += int64(s.Steps[i].limit)
	}
	return int(min(sum*typicalDelete, int64(most)))
}
