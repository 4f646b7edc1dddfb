// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/zk"
)

// A Dump is the content of a subtree.
type Dump struct {
	Root       string
	Znodes     []Znode
	Deletes    []string // paths that a file of zkui deletes
	Ephemerals []string // paths that Load left out
}

// A Znode is what can be copied of a znode.
type Znode struct {
	Path string
	Data []byte
	ACL  []zk.ACL // nil keeps the ACL of an existing znode, and leaves a new one open

	seen Versions // at the source
}

// ErrHiddenACL means that the server masked a password's hash. A copy with that ACL would lock
// its owner out.
var ErrHiddenACL = errors.New("the server shows the whole ACL only to a session with the admin permission")

// Load reads the subtree at root, parents first. It leaves out ephemeral znodes, and
// /zookeeper unless root lies in it. It fails if it cannot read everything else.
func Load(ctx context.Context, c *zk.Client, root string, withACL bool, line progress.Reporter) (*Dump, error) {
	if c.State() != zk.ConnectedReadOnly { // a follower may lag
		if err := c.Sync(ctx, root); err != nil {
			return nil, err
		}
	}
	line.Start("reading", 0, "znodes")
	defer line.Clear()
	d := &Dump{Root: root}
	err := Walk(ctx, c, root, Reading{Data: true, ACL: withACL}, func(n *Node) error {
		line.Add(1)
		switch {
		case reserved(c, n.Path) && !reserved(c, root):
			n.Children = nil
		case n.Denied != nil:
			return n.Denied
		case n.Stat.EphemeralOwner != 0:
			d.Ephemerals = append(d.Ephemerals, n.Path)
		case slices.ContainsFunc(n.ACL, masked):
			return fmt.Errorf("%s: %w", n.Path, ErrHiddenACL)
		default:
			d.Znodes = append(d.Znodes, Znode{n.Path, n.Data, n.ACL, n.Versions()})
		}
		return nil
	})
	return d, err
}

func reserved(c *zk.Client, path string) bool { return tree.Contains("/zookeeper", c.Chroot()+path) }

func masked(a zk.ACL) bool { return a.Scheme == "digest" && strings.HasSuffix(a.ID, ":x") }

// Parse reads and checks a file in either format.
func Parse(text []byte) (*Dump, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	parse := parseZkui
	switch start := bytes.TrimSpace(text); {
	case len(start) == 0: // as from a failed export in a pipe
		return nil, errors.New("the input is empty")
	case start[0] == '{':
		parse = parseJSON
	}
	d, err := parse(text)
	if err != nil {
		return nil, err
	}
	return d, d.check()
}

func (d *Dump) check() error {
	if err := zk.CheckPath(d.Root); err != nil {
		return fmt.Errorf("%q is not a valid root", d.Root)
	}
	seen := make(map[string]bool, len(d.Znodes))
	for _, z := range d.Znodes {
		switch {
		case zk.CheckPath(z.Path) != nil:
			return fmt.Errorf("%q is not a valid path", z.Path)
		case !tree.Contains(d.Root, z.Path):
			return fmt.Errorf("%s is outside the root %s", z.Path, d.Root)
		case seen[z.Path]:
			return fmt.Errorf("%s appears twice", z.Path)
		}
		seen[z.Path] = true
	}
	return nil
}

// rebase returns the place of path after the root has moved to target.
func (d *Dump) rebase(path, target string) string {
	if path == d.Root {
		return target
	}
	return Join(target, strings.TrimPrefix(path, Join(d.Root, "")))
}
