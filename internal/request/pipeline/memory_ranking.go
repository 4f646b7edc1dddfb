// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"slices"
)

// This file ranks the users of data memory: first by their growth during the current shortage, then by size.

// MemoryUse is the memory of one subtree, client or host, in bytes.
type MemoryUse struct {
	Bytes int64
	Grown int64 // since the shortage began; 0 if it has shrunk, or if memory is not short
}

func (a MemoryUse) rank(b MemoryUse) int {
	return cmp.Or(cmp.Compare(b.Grown, a.Grown), cmp.Compare(b.Bytes, a.Bytes))
}

// useOf returns the MemoryUse of a client's watches or a host's sessions. Their growth counters always run, so grown is
// used only if they were reset at the start of the current shortage.
func (m *Memory) useOf(bytes, grown int64) MemoryUse {
	shortage := m.Growth().Shortage()
	if shortage == 0 || shortage != m.markedShortage.Load() {
		return MemoryUse{Bytes: bytes}
	}
	return MemoryUse{bytes, max(0, grown)}
}

// A TopZnode is a subtree directly under the root. The entry "/" covers the top-level znodes themselves.
type TopZnode struct {
	Path    string
	GrownAt string // the subtree that accounts for nearly all of the growth, or ""
	MemoryUse
}

// TopZnodes returns the n highest-ranked subtrees, or none while the tree is being replaced.
func (m *Memory) TopZnodes(n int) (list []TopZnode) {
	if m.srv.loading.Load() {
		return nil
	}
	v := m.srv.tree.View(0)
	defer v.Close()
	listed := map[string]bool{}
	for _, g := range m.Growth().Growers(n) {
		listed[g.Name] = true
		list = append(list, TopZnode{"/" + g.Name, g.Path, MemoryUse{max(v.HeldBy(g.Name), g.Grown), g.Grown}})
	}
	for _, h := range v.Largest(n) {
		if !listed[h.Name] {
			list = append(list, TopZnode{Path: "/" + h.Name, MemoryUse: MemoryUse{Bytes: h.Bytes}})
		}
	}
	slices.SortStableFunc(list, func(a, b TopZnode) int { return a.rank(b.MemoryUse) })
	return list[:min(n, len(list))]
}

// A Watcher is a client and the memory of its watches.
type Watcher struct {
	Client *Client
	MemoryUse
}

// Watchers returns the clients that have watches, highest-ranked first.
func (m *Memory) Watchers() (list []Watcher) {
	for _, c := range m.srv.clients.all() {
		if h := c.watches.Holding(); h.Bytes > 0 {
			list = append(list, Watcher{c, m.useOf(h.Bytes, h.Grown)})
		}
	}
	slices.SortStableFunc(list, func(a, b Watcher) int { return a.rank(b.MemoryUse) })
	return list
}

// A Host is a client address, and the memory of its sessions and connections.
type Host struct {
	Addr     string
	Sessions int
	MemoryUse
}

// Hosts returns the n highest-ranked hosts.
func (m *Memory) Hosts(n int) (list []Host) {
	use := m.Use()
	for _, host := range m.srv.sessions.Hosts() {
		h := holdingOf(host, use)
		list = append(list, Host{host.Addr, host.Sessions, m.useOf(h.Bytes, h.Grown)})
	}
	slices.SortFunc(list, func(a, b Host) int { return cmp.Or(a.rank(b.MemoryUse), cmp.Compare(a.Addr, b.Addr)) })
	return list[:min(n, len(list))]
}
