// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"hash/maphash"
	"strings"

	"paddock/proto"
)

func (t *Tree) hash(path string) uint32 {
	return fold(maphash.String(t.seed, path))
}

func fold(h uint64) uint32 { return uint32(h) ^ uint32(h>>32) }

func (t *Tree) find(path string) Ref { return t.findHashed(path, t.hash(path)) }

// findHashed looks up path by its hash, and confirms the match by comparing names up to the root.
func (t *Tree) findHashed(path string, h uint32) Ref {
	if path == "" || path == "/" {
		return rootRef
	}
	if path[0] != '/' {
		return 0
	}
	for r := *t.index.bucket(h); r != 0; {
		n := t.nodes.node(r)
		if n.hash == h && t.isPath(n, path) {
			return r
		}
		r = n.hnext
	}
	return 0
}

func (t *Tree) isPath(n *node, path string) bool {
	end := len(path)
	for {
		start := end - int(n.nameLen)
		if start < 1 || path[start-1] != '/' || path[start:end] != string(t.name(n)) {
			return false
		}
		end = start - 1
		if n.parent == rootRef {
			return end == 0
		}
		n = t.nodes.node(n.parent)
	}
}

func (t *Tree) name(n *node) []byte { return t.arena.bytes(n.block, n.bytes())[:n.nameLen] }

func (t *Tree) data(n *node) []byte {
	if n.dataLen < 0 {
		return nil
	}
	if n.dataLen == 0 {
		return []byte{}
	}
	return t.arena.bytes(n.block, n.bytes())[n.nameLen:]
}

func (t *Tree) aclOf(r Ref) []proto.ACL { return t.acls.lists[t.nodes.node(r).acl].list }

// path builds r's path; the root's is "/".
func (t *Tree) path(r Ref) string {
	if r == rootRef {
		return "/"
	}
	return string(t.appendPath(nil, r))
}

// appendPath appends r's path; the root's is "".
func (t *Tree) appendPath(b []byte, r Ref) []byte {
	size := 0
	for k := r; k != rootRef; {
		n := t.nodes.node(k)
		size += 1 + int(n.nameLen)
		k = n.parent
	}
	at := len(b) + size
	b = append(b, make([]byte, size)...)
	for k := r; k != rootRef; {
		n := t.nodes.node(k)
		at -= int(n.nameLen)
		copy(b[at:], t.name(n))
		at--
		b[at] = '/'
		k = n.parent
	}
	return b
}

// walk visits r and all below it, parents first.
func (t *Tree) walk(r Ref, visit func(Ref)) {
	visit(r)
	at := r
	for {
		n := t.nodes.node(at)
		if n.firstChild != 0 {
			at = n.firstChild
		} else {
			for at != r && t.nodes.node(at).nextSib == 0 {
				at = t.nodes.node(at).parent
			}
			if at == r {
				return
			}
			at = t.nodes.node(at).nextSib
		}
		visit(at)
	}
}

// ComparePaths orders paths as a walk meets them that takes siblings by name: a subtree has no other path within it.
func ComparePaths(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '/' || b[i] != '/' && a[i] < b[i]:
			return -1
		default:
			return 1
		}
	}
	return len(a) - len(b)
}

// Split splits a path into its parent's path ("" for the root) and its name.
func Split(path string) (parent, name string) {
	i := strings.LastIndexByte(path, '/')
	if i < 0 {
		return "", path
	}
	return path[:i], path[i+1:]
}

// Contains reports whether path is root or lies below it. The root "" is the same as "/".
func Contains(root, path string) bool {
	rest, ok := strings.CutPrefix(path, strings.TrimSuffix(root, "/"))
	return ok && (rest == "" || rest[0] == '/')
}
