// SPDX-License-Identifier: Apache-2.0

package datalimit

import (
	"sync"
	"sync/atomic"
)

// A Size is the memory of some znodes, in bytes.
type Size struct {
	All       int64
	Ephemeral int64 // the part of the znodes that the server removes itself: ephemeral, container and TTL znodes
}

// Plus returns the sum of two sizes.
func (a Size) Plus(b Size) Size { return Size{a.All + b.All, a.Ephemeral + b.Ephemeral} }

// Minus returns the difference of two sizes.
func (a Size) Minus(b Size) Size { return Size{a.All - b.All, a.Ephemeral - b.Ephemeral} }

func (a Size) atMost(b Size) Size { return Size{min(a.All, b.All), min(a.Ephemeral, b.Ephemeral)} }

// Growth knows whether memory is short, and by how much each subtree has grown since the shortage began. Every member
// counts what it applies. So each can name a leak, and a new leader gives the leak no new allowance.
//
// The zero value is ready, and is safe for concurrent use.
type Growth struct {
	shortage atomic.Int64 // see Shortage
	grown    atomic.Int64 // see Grown
	dueAt    atomic.Int64 // the tree's bytes at which a shortage would begin, or 0

	mu        sync.Mutex
	policy    Policy
	others    Use  // all but the tree, as of the last Follow
	tree      Size // as of the last Resize or Add
	shortages int64

	// These describe the present shortage.
	root      *subtree // nil without a shortage
	subtrees  int      // below root
	start     int64    // the tree's bytes at the beginning
	inherited int64
	early     bool // only the planned memory is short
}

// Shortage returns the number of the present shortage, or 0 if memory is not short. It takes no lock.
func (g *Growth) Shortage() int64 { return g.shortage.Load() }

// Grown returns the net growth of the tree during the shortage, which may be negative. It takes no lock.
func (g *Growth) Grown() int64 { return g.grown.Load() }

// Follow takes the policy in force, and the use of all but the tree.
func (g *Growth) Follow(p Policy, u Use) {
	g.mu.Lock()
	defer g.mu.Unlock()
	lowered := p.Limit < g.policy.Limit
	g.policy, g.others = p, u
	if lowered {
		g.accept()
	}
	g.review()
}

// Resize takes the size of the tree, after a batch of changes.
func (g *Growth) Resize(tree Size) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.tree = tree
	g.review()
}

// Due reports whether a tree of so many bytes needs a call of Resize before its batch ends. A follower that catches up
// applies many transactions at once. It would miss their growth, and as a leader allow a leak more. Due takes no lock.
func (g *Growth) Due(tree int64) bool {
	at := g.dueAt.Load()
	return at > 0 && tree >= at
}

// Reset forgets the tree, which is being replaced. No shortage begins before the next Resize.
func (g *Growth) Reset() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.tree = Size{}
	g.end()
}

// review begins or ends a shortage. One that only the planned memory has caused begins again near the limit.
// Otherwise -Xmx would get a subtree refused for what it has grown long before.
func (g *Growth) review() {
	u, unplanned := g.use(g.tree.All), g.policy.unplanned()
	switch {
	case g.root == nil:
		if g.tree.All > 0 && g.policy.Short(u) {
			g.begin(!unplanned.Short(u))
		}
	case g.policy.ended(u):
		g.end()
	case g.early && unplanned.Short(u):
		g.begin(false)
	case unplanned.ended(u):
		g.early = true
	}
	g.dueAt.Store(g.nextBeginning())
	if g.early {
		g.grown.Store(0)
	} else {
		g.grown.Store(g.root.bytes())
	}
}

// nextBeginning returns the value for dueAt.
func (g *Growth) nextBeginning() int64 {
	switch {
	case g.root == nil:
		return g.policy.WarnFrom - g.use(0).Fullest()
	case g.early:
		return g.policy.unplanned().WarnFrom - g.use(0).Fullest()
	}
	return 0
}

func (g *Growth) begin(early bool) {
	g.root, g.subtrees = new(subtree), 0
	g.start, g.inherited = g.tree.All, g.persistent()
	g.early = early
	g.shortages++
	g.shortage.Store(g.shortages)
}

func (g *Growth) end() {
	g.root, g.subtrees = nil, 0
	g.shortage.Store(0)
	g.grown.Store(0)
}

func (g *Growth) use(tree int64) Use {
	u := g.others
	u.Tree = tree
	return u
}

// Ephemeral returns the value for Use.Ephemeral, to callers without a view of the tree.
func (g *Growth) Ephemeral() int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.tree.Ephemeral
}

func (g *Growth) persistent() int64 { return g.tree.All - g.tree.Ephemeral }

// Accept allows each subtree what it holds now. A new leader calls it, since its predecessor may have had more memory.
func (g *Growth) Accept() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.accept()
}

func (g *Growth) accept() {
	if g.root != nil {
		g.root.accept()
		g.inherited = g.persistent()
	}
}

// Inherited returns the size of the tree that the server has not judged itself: at the beginning of the shortage, or
// at the last Accept. Ephemeral znodes do not count, or their reserve would raise the limit at each restart.
func (g *Growth) Inherited() int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.root == nil {
		return g.persistent()
	}
	return g.inherited
}

// Add counts a committed change of the znode at path. It does not keep path.
func (g *Growth) Add(path string, change Size) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.root == nil {
		return
	}
	line := append(make([]*subtree, 0, mostLevels+1), g.root)
	for _, name := range Levels(path) {
		parent := line[len(line)-1]
		child := parent.child(name)
		if child == nil {
			child = parent.addChild(name)
			g.subtrees++
		}
		line = append(line, child)
	}
	g.tree = g.tree.Plus(change)
	countChange(line, change, g.policy.treeRoom(g.use(g.tree.All)))
	if g.subtrees > mostSubtrees {
		g.subtrees = g.root.prune(mostSubtrees / 2)
	}
}

// Target describes a write to path. pending returns what is not yet committed of a subtree's growth, that write
// included. It takes the paths of Levels, and "" for the root.
//
// The blame lies halfway between the ancestor that has grown most and the one that has grown least. So a leak has the
// full blame. A leak that is spread over many directories has half of it. Neither counts for a neighbour under a common
// parent, which finds room when the leak has stopped. No subtree is blamed for more than the net growth of any
// ancestor, the root included, so moving data is not growth.
func (g *Growth) Target(path string, pending func(subtree string) Size) Target {
	g.mu.Lock()
	defer g.mu.Unlock()
	s, to := g.root, Target{TreeMost: g.tree.All}
	if s != nil {
		to.TreeMost = g.start + s.allowed
	}
	blames := make([]Size, 0, mostLevels+1) // of the root, and of each ancestor
	blames = append(blames, s.growth().Plus(pending("")))
	capped := blames[0]
	for prefix, name := range Levels(path) {
		isAncestor := len(prefix) < len(path)
		child := s.child(name)
		if isAncestor || len(blames) == 1 { // a znode is no neighbour of its siblings, unless it is a top znode
			beside := s.growthBeside(child)
			for i := range blames {
				blames[i] = blames[i].Minus(beside)
			}
		}
		s = child
		grown := s.growth().Plus(pending(prefix))
		to.Regains = to.Regains || grown.All <= s.allowance()
		if isAncestor {
			capped = capped.atMost(grown)
			blames = append(blames, capped)
		}
	}
	if len(blames) == 1 { // a top znode is the neighbour of all others
		blames = append(blames, Size{})
	} else {
		blames = blames[1:]
	}
	to.Grown = halfway(blames)
	return to
}

// halfway returns the mean of the least and the greatest growth. What has shrunk counts as 0.
func halfway(sizes []Size) Size {
	least, most := sizes[0], sizes[0]
	for _, s := range sizes {
		least = least.atMost(s)
		most = Size{max(most.All, s.All), max(most.Ephemeral, s.Ephemeral)}
	}
	return Size{(max(0, least.All) + max(0, most.All)) / 2, (max(0, least.Ephemeral) + max(0, most.Ephemeral)) / 2}
}

// A Grower is a top znode that has grown during the shortage.
type Grower struct {
	Name  string // without the slash; "" for many small top znodes together
	Grown int64
	Path  string // the deepest subtree that has nearly all of that growth
}

// Growers returns the n top znodes that have grown most, and the root if the others together have grown more.
func (g *Growth) Growers(n int) (list []Grower) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.root == nil {
		return nil
	}
	rest := g.root.bytes()
	for _, top := range g.root.childrenBy((*subtree).bytes) {
		if len(list) == n || top.bytes() <= 0 {
			break
		}
		list = append(list, Grower{top.name, top.bytes(), top.origin("")})
		rest -= top.bytes()
	}
	if len(list) > 0 && rest > list[0].Grown {
		list = append(list, Grower{"", rest, "/"})
	}
	return list
}
