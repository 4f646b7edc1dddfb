// SPDX-License-Identifier: Apache-2.0

package zktoolkit

import (
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// comparer is one run of zkSnapshotComparer.sh. It compares the sizes of subtrees.
type comparer struct {
	*console
	left, right        side
	bytes, nodes       int // a difference must exceed one of them
	debug, interactive bool
}

type side struct {
	file string
	*outline
	layers map[int][]*znode // by depth
}

func compare(con *console, args []string) error {
	c := &comparer{console: con}
	if err := c.parse(args); err != nil {
		return err
	}
	c.printf("Successfully parsed options!\n")
	for _, s := range []*side{&c.left, &c.right} {
		if err := c.load(s); err != nil {
			return err
		}
	}
	c.describe(&c.left)
	c.describe(&c.right)
	depths := max(len(c.left.layers), len(c.right.layers))
	if !c.interactive {
		c.printLimits()
		for depth := range depths {
			c.compareLayer(depth)
		}
	} else if err := c.converse(depths); err != nil {
		return err
	}
	c.printf("All layers compared.\n")
	return nil
}

func (c *comparer) parse(args []string) error {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.StringVarP(&c.left.file, "left", "l", "", "")
	flags.StringVarP(&c.right.file, "right", "r", "", "")
	bytes, nodes := flags.StringP("bytes", "b", "", ""), flags.StringP("nodes", "n", "", "")
	flags.BoolVarP(&c.debug, "debug", "d", false, "")
	flags.BoolVarP(&c.interactive, "interactive", "i", false, "")
	err := parse(flags, args)
	missing := slices.DeleteFunc([]string{"l", "r", "b", "n"}, func(s string) bool { return flags.ShorthandLookup(s).Changed })
	problem := "Missing required options: " + strings.Join(missing, ", ")
	switch {
	case err != nil && err != pflag.ErrHelp:
		problem = err.Error()
	case len(missing) == 1:
		problem = "Missing required option: " + missing[0]
	case len(missing) == 0:
		var errBytes, errNodes error
		c.bytes, errBytes = strconv.Atoi(*bytes)
		c.nodes, errNodes = strconv.Atoi(*nodes)
		return errors.Join(errBytes, errNodes)
	}
	c.printf(compareUsage)
	return exit{2, problem}
}

func (c *comparer) load(s *side) (err error) {
	start := time.Now()
	if s.outline, err = readOutline(s.file, false); err != nil {
		return err
	}
	c.printf("Deserialized snapshot in %s in %f seconds\n", filepath.Base(s.file), time.Since(start).Seconds())
	start, s.layers = time.Now(), map[int][]*znode{}
	s.root().walk(0, func(n *znode, depth int) { s.layers[depth] = append(s.layers[depth], n) })
	c.printf("Processed data tree in %f seconds\n", time.Since(start).Seconds())
	return nil
}

func (c *comparer) describe(s *side) {
	c.printf("Node count: %d\nTotal size: %d\nMax depth: %d\n", s.root().descendants+1, s.root().total, len(s.layers))
	for depth := range len(s.layers) {
		c.printf("Count of nodes at depth %d: %d\n", depth, len(s.layers[depth]))
	}
	c.printf("\n")
}

func (c *comparer) printLimits() {
	c.printf("Printing analysis for nodes difference larger than %d bytes or node count difference larger than %d.\n", c.bytes, c.nodes)
}

// converse compares what the user asks for, until the user has passed the last layer.
func (c *comparer) converse(depths int) error {
	for depth := 0; depth < depths; {
		c.printf("Current depth is %d\n", depth)
		line, err := c.ask(comparePrompt)
		if err != nil {
			return err
		}
		c.printLimits()
		switch n, err := strconv.Atoi(line); {
		case line == "":
			c.compareLayer(depth)
			depth++
		case line[0] == '/':
			c.compareChildren(line)
		case err != nil:
			c.printf("Input %s is not valid. Depth must be in range [0, %d]. ", line, depths-1)
			c.printf("Path must be an absolute path which starts with '/'.\n")
		case n < 0 || n >= depths:
			c.printf("Depth must be in range [0, %d]", depths-1)
		default:
			depth = n
			c.compareLayer(depth)
		}
		c.printf("\n")
	}
	return nil
}

func (c *comparer) compareLayer(depth int) {
	c.printf("Analysis for depth %d\n", depth)
	c.merge(c.left.layers[depth], c.right.layers[depth])
}

func (c *comparer) compareChildren(path string) {
	c.printf("Analysis for node %s\n", path)
	switch l, r := c.left.find(path), c.right.find(path); {
	case l == nil && r == nil:
		c.printf("Path %s is neither found in left tree nor right tree.\n", path)
	case l == nil:
		c.merge(nil, r.children)
	case r == nil:
		c.merge(l.children, nil)
	default:
		c.merge(l.children, r.children)
	}
}

// merge pairs the znodes of two lists by path.
func (c *comparer) merge(left, right []*znode) {
	byPath := func(a, b *znode) int { return strings.Compare(a.path, b.path) }
	slices.SortFunc(left, byPath)
	slices.SortFunc(right, byPath)
	for len(left) > 0 && len(right) > 0 {
		l, r := left[0], right[0]
		order := byPath(l, r)
		if c.debug {
			c.printf("Comparing %s to %s\n%s\n", l.path, r.path, [...]string{"left is less", "same", "right is less"}[order+1])
		}
		switch order {
		case -1:
			c.printSingles("left", l)
			left = left[1:]
		case 1:
			c.printSingles("right", r)
			right = right[1:]
		default:
			c.printPair(l, r)
			left, right = left[1:], right[1:]
		}
	}
	c.printSingles("left", left...)
	c.printSingles("right", right...)
}

func (c *comparer) exceeds(bytes, nodes int) bool {
	return max(bytes, -bytes) > c.bytes || max(nodes, -nodes) > c.nodes
}

func (c *comparer) printSingles(side string, list ...*znode) {
	for _, n := range list {
		if c.exceeds(n.total, n.descendants) {
			c.printf("Node %s found only in %s tree. Descendant size: %d. Descendant count: %d\n", n.path, side, n.total, n.descendants)
		} else if c.debug || c.interactive {
			c.printf("Filtered %s node %s of size %d\n", side, n.path, n.total)
		}
	}
}

func (c *comparer) printPair(l, r *znode) {
	if bytes, nodes := r.total-l.total, r.descendants-l.descendants; c.exceeds(bytes, nodes) {
		c.printf("Node %s found in both trees. Delta: %d bytes, %d descendants\n", l.path, bytes, nodes)
	} else if c.debug || c.interactive {
		c.printf("Filtered node %s of left size %d, right size %d\n", l.path, l.total, r.total)
	}
}
