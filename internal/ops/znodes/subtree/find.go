// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"paddock/internal/sys/duration"
	"paddock/zk"
)

// A Filter is one condition of Find. The functions that make one return nil for a bad value.
type Filter func(*Node) bool

// Find is like [Survey], but visits only the znodes that all filters accept.
func Find(ctx context.Context, c *zk.Client, root string, levels int, filters []Filter, visit func(*Node) error, skipped func(error)) error {
	return Survey(ctx, c, root, Reading{Levels: levels}, func(n *Node) error {
		if slices.ContainsFunc(filters, func(accepts Filter) bool { return !accepts(n) }) {
			return nil
		}
		return visit(n)
	}, skipped)
}

// NameFilter takes a pattern for the last name of a path, as path.Match does.
func NameFilter(pattern string) Filter {
	if _, err := path.Match(pattern, ""); err != nil {
		return nil
	}
	return func(n *Node) bool {
		ok, _ := path.Match(pattern, path.Base(n.Path))
		return ok
	}
}

// TypeFilter takes "ephemeral" or "persistent".
func TypeFilter(kind string) Filter {
	if kind != "ephemeral" && kind != "persistent" {
		return nil
	}
	return func(n *Node) bool {
		return n.Denied == nil && (n.Stat.EphemeralOwner != 0) == (kind == "ephemeral")
	}
}

// MinDepthFilter takes the least depth, where the root has 0.
func MinDepthFilter(depth string) Filter {
	least, err := strconv.Atoi(depth)
	if err != nil || least < 0 {
		return nil
	}
	return func(n *Node) bool { return n.Depth >= least }
}

// SizeFilter takes the bytes of the data: 100, +100 or -100.
func SizeFilter(value string) Filter {
	size, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return nil
	}
	return func(n *Node) bool {
		return n.Denied == nil && compares(value[0], int64(n.Stat.DataLength), size)
	}
}

// AgeFilter takes the time since the last change of the data, with a sign: +24h or -10m.
func AgeFilter(value string) Filter {
	age, err := duration.Parse(value)
	if err != nil || !strings.ContainsAny(value[:1], "+-") {
		return nil
	}
	now := time.Now().UnixMilli()
	return func(n *Node) bool {
		return n.Denied == nil && compares(value[0], now-n.Stat.Mtime, age.Milliseconds())
	}
}

// compares reads the sign of a number as find does: more than, less than, or exactly.
func compares(sign byte, have, number int64) bool {
	switch sign {
	case '+':
		return have > number
	case '-':
		return have < -number
	}
	return have == number
}
