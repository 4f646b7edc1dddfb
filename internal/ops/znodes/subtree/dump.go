// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/spool"
	"paddock/internal/sys/textfile"
	"paddock/zk"
)

// A Dump is the content of a subtree. The caller must call Close.
type Dump struct {
	Root       string
	Ephemerals Some     // that Load left out
	Unreadable Some     // that LoadReadable left out, each with its subtree
	Warnings   []string // about a file
	Largest    int      // the bytes of path, data and ACL in the znode that has most

	znodes   *spool.List[Znode] // by tree.ComparePaths, once it is finished
	children []int32            // how many each of them has in the dump
	last     string             // the path that was added last
	unsorted bool
}

// A Znode is what can be copied of a znode.
type Znode struct {
	Path    string
	Data    spool.Bytes
	ACL     []zk.ACL // nil keeps the ACL of an existing znode, and leaves a new one open
	Counter int32    // the next sequence number is at least this

	Seen   Versions // at the source
	Line   int      // in a file of zkui
	Delete bool     // that line deletes the znode
}

func (z *Znode) size() int { return len(z.Path) + len(z.Data) + 2*aclSize(z.ACL) }

// Some stands for a list of paths in a message.
type Some struct {
	Count int
	First string
}

// Add counts a path.
func (s *Some) Add(path string) { s.Count, s.First = s.Count+1, cmp.Or(s.First, path) }

func (s Some) String() string {
	if s.Count > 1 {
		return fmt.Sprintf("%s and %d more", s.First, s.Count-1)
	}
	return s.First
}

// newDump returns the dump that fill adds to, checked and in order.
func newDump(root string, fill func(*Dump) error) (*Dump, error) {
	d := &Dump{Root: root, znodes: spool.NewList((*Znode).size)}
	err := fill(d)
	if err == nil {
		err = d.finish()
	}
	if err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

// Close frees the dump.
func (d *Dump) Close() { d.znodes.Close() }

// Len returns the number of znodes.
func (d *Dump) Len() int { return d.znodes.Len() }

// EachACL calls visit for each znode that has an ACL.
func (d *Dump) EachACL(visit func(path string, list []zk.ACL)) error {
	return d.znodes.Each(func(z *Znode) error {
		if len(z.ACL) > 0 {
			visit(z.Path, z.ACL)
		}
		return nil
	})
}

func (d *Dump) add(z Znode) error {
	if zk.CheckPath(z.Path) != nil {
		return fmt.Errorf("%q is not a valid path", z.Path)
	}
	d.last, d.unsorted = z.Path, d.unsorted || tree.ComparePaths(d.last, z.Path) > 0
	d.Largest = max(d.Largest, len(z.Path)+len(z.Data)+aclSize(z.ACL))
	return d.znodes.Add(z)
}

func (d *Dump) finish() error {
	if err := zk.CheckPath(d.Root); err != nil {
		return fmt.Errorf("%q is not a valid root", d.Root)
	}
	if d.unsorted {
		if err := d.znodes.Sort(func(a, b *Znode) int { return cmp.Or(tree.ComparePaths(a.Path, b.Path), a.Line-b.Line) }); err != nil {
			return err
		}
	}
	type place struct {
		path  string
		index int
	}
	var above []place
	last := &Znode{}
	d.children = make([]int32, 0, d.Len())
	return d.znodes.Each(func(z *Znode) error {
		switch again := z.Path == last.Path && !last.Delete; {
		case !tree.Contains(d.Root, z.Path):
			return fmt.Errorf("%s is outside the root %s", z.Path, d.Root)
		case again && z.Delete: // a plan deletes first
			return fmt.Errorf("line %d: the input deletes %s after writing it: put the deletion first, "+
				"or remove one of the two", z.Line, z.Path)
		case again:
			return fmt.Errorf("%s appears twice", z.Path)
		}
		for len(above) > 0 && !tree.Contains(above[len(above)-1].path, z.Path) {
			above = above[:len(above)-1]
		}
		if n := len(above); n > 0 && above[n-1].path == parentOf(z.Path) {
			d.children[above[n-1].index]++
		}
		above, d.children, last = append(above, place{z.Path, len(d.children)}), append(d.children, 0), z
		return nil
	})
}

func parentOf(path string) string { return path[:max(1, strings.LastIndexByte(path, '/'))] }

func (d *Dump) each(visit func(z *Znode, children int32) error) error {
	i := -1
	return d.znodes.Each(func(z *Znode) error {
		i++
		return visit(z, d.children[i])
	})
}

// ErrHiddenACL means that the server masked a password's hash. A copy with that ACL would lock
// its owner out.
var ErrHiddenACL = errors.New("the server shows the whole ACL only to a session with the admin permission")

// Load reads the subtree at root. It leaves out ephemeral znodes, and /zookeeper unless root lies
// in it. It fails if it cannot read everything else.
func Load(ctx context.Context, c *zk.Client, root string, withACL bool, line progress.Reporter) (*Dump, error) {
	return load(ctx, c, root, withACL, false, line)
}

// LoadReadable is like Load, but also leaves out the znodes below root that the session may not read.
func LoadReadable(ctx context.Context, c *zk.Client, root string, withACL bool, line progress.Reporter) (*Dump, error) {
	return load(ctx, c, root, withACL, true, line)
}

func load(ctx context.Context, c *zk.Client, root string, withACL, skipDenied bool, line progress.Reporter) (*Dump, error) {
	if c.State() != zk.ConnectedReadOnly { // a follower may lag
		if err := c.Sync(ctx, root); err != nil {
			return nil, err
		}
	}
	line.Start("reading", 0, "znodes")
	defer line.Clear()
	return newDump(root, func(d *Dump) error {
		return Walk(ctx, c, root, Reading{Data: true, ACL: withACL}, func(n *Node) error {
			line.Add(1)
			switch {
			case reserved(c, n.Path) && !reserved(c, root):
				n.Children = nil
			case n.Denied != nil && skipDenied:
				n.Children = nil
				d.Unreadable.Add(n.Path)
			case n.Denied != nil:
				return n.Denied
			case n.Stat.EphemeralOwner != 0:
				d.Ephemerals.Add(n.Path)
			case slices.ContainsFunc(n.ACL, masked):
				return fmt.Errorf("%s: %w", n.Path, ErrHiddenACL)
			default:
				return d.add(Znode{Path: n.Path, Data: n.Data, ACL: n.ACL, Counter: Counter(n.Stat), Seen: n.Versions()})
			}
			return nil
		})
	})
}

func reserved(c *zk.Client, path string) bool { return tree.Contains("/zookeeper", c.Chroot()+path) }

func masked(a zk.ACL) bool { return a.Scheme == "digest" && strings.HasSuffix(a.ID, ":x") }

// EntrySize returns how long a file's entry can be if its znode fits in a request of this size.
// JSON needs up to six bytes for each byte of a value.
func EntrySize(maxRequest int) int64 { return 8 * int64(maxRequest) }

// Parse reads and checks a whole file in either format. It stops between two reads if ctx ends.
// maxEntry limits the bytes of one JSON entry or zkui line.
func Parse(ctx context.Context, r io.Reader, maxEntry int64) (*Dump, error) {
	entries := &textfile.EntryReader{R: textfile.NewReader(r), Max: maxEntry}
	in := bufio.NewReaderSize(&guardedReader{ctx: ctx, r: entries}, 64<<10)
	var blank strings.Builder
	for {
		switch c, err := in.ReadByte(); {
		case err == io.EOF: // as from a failed export in a pipe
			return nil, errors.New("the input is empty")
		case err != nil:
			return nil, err
		case strings.IndexByte(" \t\r\n", c) >= 0:
			blank.WriteByte(c)
		default:
			in.UnreadByte()
			parse := (*Dump).parseZkui
			if c == '{' || c == '[' {
				parse = (*Dump).parseJSON
			}
			whole := io.MultiReader(strings.NewReader(blank.String()), in)
			return newDump("", func(d *Dump) error { return parse(d, whole, entries.Next) })
		}
	}
}

// A guardedReader fails when memory runs low, which can happen before an entry reaches its limit.
type guardedReader struct {
	ctx   context.Context
	r     io.Reader
	guard memlimit.Guard
	err   error // stays, because the parsers look ahead and drop it
}

func (g *guardedReader) Read(p []byte) (n int, _ error) {
	if g.err == nil {
		n, g.err = g.r.Read(p)
		fullErr := g.guard.Take(n) // a read may return bytes beside an error
		g.err = cmp.Or(g.ctx.Err(), fullErr, g.err)
	}
	return n, g.err
}

// rebase returns the place of path after the root has moved to target.
func (d *Dump) rebase(path, target string) string {
	if path == d.Root {
		return target
	}
	return Join(target, strings.TrimPrefix(path, Join(d.Root, "")))
}
