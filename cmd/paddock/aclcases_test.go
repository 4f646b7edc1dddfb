// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"paddock/zk"
)

type aclTool string

const (
	cpTool      aclTool = "cp"
	mvTool      aclTool = "mv"
	importTool  aclTool = "import"
	undoTool    aclTool = "undo"
	restoreTool aclTool = "restore" // the console has only that of one value
)

// A fileEdit is what happens to an export before its import.
type fileEdit string

const (
	unedited   fileEdit = "unedited"
	dropACL    fileEdit = "one ACL removed"
	addLine    fileEdit = "one znode added"
	zkuiFormat fileEdit = "zkui"
)

// An aclCase is a server, its past and a command. Paths include any chroot.
type aclCase struct {
	list        modelList
	unknownList bool        // the server does not tell it, like that of an earlier release without conf
	history     []modelTree // each differs from the one before by a transaction; an import's file shows the first

	tool     aclTool
	console  bool
	logins   []principal
	chroot   string
	from, to string
	flags    []string
	edit     fileEdit
	edited   string // the path in the file that edit concerns
	route    string // of the console's undo
	undone   int    // the state in history whose transaction a route may undo alone

	sources map[string]string // the path of each znode's source, by that of its target
}

func (c *aclCase) String() string {
	return fmt.Sprintf("%s %q from %s to %s; console %t %s, logins %v, chroot %q, file %q %s, list %q, unknown %t",
		c.tool, c.flags, c.from, c.to, c.console, c.route, c.logins, c.chroot, c.edit, c.edited, c.list, c.unknownList)
}

func (c *aclCase) has(flag string) bool { return slices.Contains(c.flags, flag) }
func (c *aclCase) readsHistory() bool   { return c.tool == undoTool || c.tool == restoreTool }
func (c *aclCase) present() modelTree   { return c.history[len(c.history)-1] }

func (c *aclCase) sourceTree() modelTree { return c.history[0] }

func (c *aclCase) sourceWithACL(target string) (from string, ok bool) {
	from, ok = c.sources[target]
	return from, ok && !c.has("--no-acl") && c.edit != zkuiFormat && from != c.edited
}

// keepsACLs reports whether the command promises to leave the ACLs of existing znodes alone.
func (c *aclCase) keepsACLs() bool {
	return c.has("-k") || c.tool == undoTool && !c.has("--acls") || c.tool == restoreTool && c.console
}

// isValid reports whether only permissions and consent could stand in the way of the command.
func (c *aclCase) isValid() bool {
	switch {
	case c.unknownList, c.to == "/" && c.has("--prune"):
		return false
	case c.readsHistory(): // the console refuses where undo leaves a znode out
		return !c.console
	case c.has("-f"), c.has("-k"):
		return true
	}
	return !c.present().has(c.to)
}

var modelLists = []modelList{
	nil, nil, nil, {"/*"}, {"/*"}, {"/a"}, {"/b"}, {"/a", "/a/x"}, {"/*", "/a/*"}, {"/a/*", "/b/*"}, {"/*", "/b/y"},
	{"/a/x", "/n"}, {"/*", "/a/x/*"},
}

// namesAt has the names at each depth. Subtrees share them, so that a copy meets existing znodes.
var namesAt = [][]string{{"a", "b"}, {"x", "y"}, {"x", "y"}}

// A drawing makes the random choices of a case.
type drawing struct {
	*rand.Rand
	values int
}

func oneOf[T any](d *drawing, choices ...T) T { return choices[d.IntN(len(choices))] }

func (d *drawing) oneIn(n int) bool { return d.IntN(n) == 0 }

func (d *drawing) value() string {
	d.values++
	return fmt.Sprint("v", d.values)
}

// acl returns a closed ACL. Most belong to ann, so that her commands are often allowed.
func (d *drawing) acl() (g grants) {
	g[oneOf(d, bob, cat)] = oneOf(d, 0, 0, readOnly, readOnly, everyPerm)
	g[oneOf(d, ann, ann, ann, bob)] = oneOf(d, everyPerm, everyPerm, everyPerm, everyPerm, everyPerm, dataPerms)
	g[anyone] = oneOf(d, 0, 0, 0, readOnly)
	return g
}

func (d *drawing) aclAt(depth int) grants {
	if d.IntN(4) <= min(depth, 2) { // as applications create them
		return grants{anyone: everyPerm}
	}
	return d.acl()
}

func (d *drawing) tree() modelTree {
	readOnlyRoot := grants{anyone: readOnly, ann: everyPerm}
	t := modelTree{"/": {acl: oneOf(d, grants{anyone: everyPerm}, grants{anyone: everyPerm}, readOnlyRoot)}}
	var grow func(parent string, depth int)
	grow = func(parent string, depth int) {
		for _, name := range namesAt[depth] {
			if depth > 0 && d.oneIn(5-depth) {
				continue
			}
			p := path.Join(parent, name)
			t[p] = modelZnode{d.value(), d.aclAt(depth)}
			if depth+1 < len(namesAt) {
				grow(p, depth+1)
			}
		}
	}
	grow("/", 0)
	return t
}

// znodeOf returns a path of t below root, but not "/". It prefers short ones.
func (d *drawing) znodeOf(t modelTree, root string) string {
	paths := slices.DeleteFunc(t.below(root), func(p string) bool { return p == "/" })
	p := oneOf(d, paths...)
	if parent := path.Dir(p); d.oneIn(2) && slices.Contains(paths, parent) {
		return parent
	}
	return p
}

func drawCase(seed, index uint64) *aclCase {
	d := &drawing{Rand: rand.New(rand.NewPCG(seed, index))}
	c := &aclCase{list: oneOf(d, modelLists...), unknownList: d.oneIn(6), history: []modelTree{d.tree()}}
	c.tool = oneOf(d, cpTool, cpTool, mvTool, importTool, importTool, importTool, undoTool, undoTool, restoreTool)
	c.console = d.oneIn(4)
	c.logins = oneOf(d, []principal{superuser}, []principal{superuser}, []principal{superuser}, []principal{ann},
		[]principal{ann}, []principal{ann, bob}, []principal{ann, bob}, []principal{bob}, nil)
	c.from = d.znodeOf(c.sourceTree(), "/")
	if d.oneIn(5) {
		d.limitSession(c)
	}
	if c.logins != nil && d.oneIn(3) {
		c.logins = append(c.logins, shared)
	}
	if c.readsHistory() {
		d.drawPast(c)
	} else {
		d.drawCopy(c)
	}
	c.sources = map[string]string{}
	for _, p := range c.sourceTree().below(c.from) {
		c.sources[path.Join(c.to, strings.TrimPrefix(p, c.from))] = p
	}
	if c.console || !c.readsHistory() { // the commands that read files take full paths
		d.drawChroot(c)
	}
	return c
}

// limitSession makes ann a job to which a listed top-level znode denies one permission.
func (d *drawing) limitSession(c *aclCase) {
	c.list, c.logins = modelList{"/*"}, []principal{ann}
	for _, name := range namesAt[0] {
		lacks := oneOf[int32](d, zk.PermWrite, zk.PermCreate, zk.PermDelete, zk.PermAdmin, zk.PermAdmin)
		c.sourceTree()["/"+name] = modelZnode{d.value(), grants{ann: everyPerm &^ lacks, bob: everyPerm}}
	}
}

func (d *drawing) drawCopy(c *aclCase) {
	if c.tool != mvTool {
		c.flags = []string{oneOf(d, "-f", "-f", "-f", "-k")}
		for _, flag := range []string{"--no-acl", "--prune"} {
			if d.oneIn(5) {
				c.flags = append(c.flags, flag)
			}
		}
		if d.oneIn(8) {
			c.flags = nil
		}
	}
	if c.tool == importTool {
		d.drawFile(c)
	}
	if c.to == "" && d.oneIn(6) { // a sibling, so that a chroot can contain both
		c.to = path.Join(path.Dir(c.from), "n")
	}
	for c.to == "" || c.tool != importTool && (isWithin(c.from, c.to) || isWithin(c.to, c.from)) {
		c.to = oneOf(d, d.znodeOf(c.present(), "/"), d.znodeOf(c.present(), "/"), "/")
		if c.to == "/" || c.tool == mvTool || d.oneIn(3) {
			c.to = path.Join(c.to, oneOf(d, "n", "n", "n/x"))
		}
	}
}

func (d *drawing) drawFile(c *aclCase) {
	if d.oneIn(10) {
		c.from = "/"
	}
	switch c.edit = oneOf(d, unedited, unedited, unedited, unedited, dropACL, addLine, zkuiFormat); c.edit {
	case dropACL:
		c.edited = d.znodeOf(c.sourceTree(), c.from)
		mayGuard := (c.unknownList || c.list.has(c.edited)) && len(c.sourceTree().below(c.edited)) > 1
		if mayGuard { // the file would no longer say what protects the znodes below
			c.edit, c.edited = unedited, ""
		}
	case addLine:
		c.edited = path.Join(d.znodeOf(c.sourceTree(), c.from), "added")
	case zkuiFormat:
		c.flags = slices.DeleteFunc(c.flags, func(flag string) bool { return flag == "--prune" })
	}
	if d.oneIn(2) { // a deployment in place, after the server has drifted from the file
		c.to = c.from
		d.change(c, d.IntN(12))
	}
}

func (d *drawing) drawPast(c *aclCase) {
	c.to = c.from
	d.change(c, d.IntN(8))
	switch {
	case c.tool == undoTool && c.console:
		c.route = oneOf(d, "undo", "undo", "undo-transaction", "undo-acl")
		c.flags = oneOf(d, nil, []string{"--values"})
	case c.tool == undoTool:
		c.flags = oneOf(d, nil, []string{"--values"}, []string{"--values", "--acls"},
			[]string{"--values", "--acls", "--creates"})
	}

	// This change gives the command something to do.
	z := c.present()[c.to]
	switch {
	case c.route == "undo-acl":
		c.flags = []string{"--acls"}
		c.put(c.to, modelZnode{z.value, d.acl()})
	case c.console && c.tool == restoreTool, c.has("--values") && d.oneIn(2):
		c.put(c.to, modelZnode{d.value(), z.acl})
	default:
		c.delete(oneOf(d, c.sourceTree().below(c.to)...))
	}
	c.undone = len(c.history) - 1
	d.change(c, d.IntN(4))
}

// change adds n changes at, below and above the target to the history.
func (d *drawing) change(c *aclCase, n int) {
	for range n {
		p := oneOf(d, slices.DeleteFunc(c.present().below("/"), func(p string) bool {
			return !isWithin(c.to, p) && !isWithin(p, c.to)
		})...)
		if guard := c.list.guard(p); d.oneIn(4) {
			p = guard
		}
		z := c.present()[p]
		switch kind := d.IntN(8); {
		case p == "/":
			continue
		case kind < 4:
			z.acl = d.aclAt(0)
		case kind < 7:
			z.value = d.value()
		default:
			p, z = path.Join(p, "z"+d.value()), modelZnode{d.value(), d.aclAt(1)}
		}
		c.put(p, z)
	}
}

func (c *aclCase) put(p string, z modelZnode) {
	next := maps.Clone(c.present())
	next[p] = z
	c.history = append(c.history, next)
}

func (c *aclCase) delete(root string) {
	for _, p := range slices.Backward(c.present().below(root)) {
		next := maps.Clone(c.present())
		delete(next, p)
		c.history = append(c.history, next)
	}
}

// drawChroot may choose an existing znode that contains the paths of the command.
func (d *drawing) drawChroot(c *aclCase) {
	for at := c.to; at != "/"; at = path.Dir(at) {
		containsSource := c.tool == importTool || c.readsHistory() || isWithin(at, c.from)
		if c.present().has(at) && containsSource && d.oneIn(2) && !(c.readsHistory() && at == c.to) {
			c.chroot = at
			return
		}
	}
}
