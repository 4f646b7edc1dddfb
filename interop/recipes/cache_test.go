// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"

	"paddock/zk"
	"paddock/zk/recipes"
)

func TestCaches(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		ctx, conn := deadline(t), connector(t, c)
		node, err := recipes.WatchNode(ctx, conn, path, nil)
		must(t, err)
		children, err := recipes.WatchChildren(ctx, conn, path, nil)
		must(t, err)
		tree, err := recipes.WatchTree(ctx, conn, path, nil)
		must(t, err)
		all := func() any { return contents(node) + " " + contents(children) + " " + contents(tree) }
		p.do("store", path, "r")
		p.do("store", path+"/a", "a")
		p.do("store", path+"/a/b", "b")
		becomes(t, all, "r a rab")

		endSession(ctx, t, conn)
		must(t, c.Delete(ctx, path+"/a/b", zk.AnyVersion))
		p.do("store", path, "R")
		becomes(t, all, "R a Ra")

		node.Close() // the tree has a watch on the same path
		children.Close()
		p.do("store", path+"/a", "A")
		becomes(t, all, "R a RA")
	})
}

func contents(cache *recipes.Cache) string {
	var b strings.Builder
	for _, n := range cache.Nodes() {
		b.Write(n.Data)
	}
	return b.String()
}

func endSession(ctx context.Context, t *testing.T, conn *recipes.Connector) {
	c, err := conn.Client(ctx)
	must(t, err)
	must(t, c.Close())
}

func TestConfigAndValue(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		ctx, value := deadline(t), recipes.NewValue(c, path, p.options()...)
		must(t, value.Set(ctx, []byte("1")))
		parse := func(data []byte) (int, error) { return strconv.Atoi(string(data)) }
		config, err := recipes.WatchConfig(ctx, connector(t, c), path, parse, nil)
		must(t, err)
		state := func() any { return []any{config.Get(), errors.Is(config.Err(), strconv.ErrSyntax)} }
		p.do("store", path, "rubbish")
		becomes(t, state, "[1 true]")
		swapped, err := value.CompareAndSwap(ctx, []byte("rubbish"), []byte("2"))
		must(t, err)
		same(t, swapped, true)
		becomes(t, state, "[2 false]")
	})
}

func TestEphemeralNode(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		ctx, conn := deadline(t), connector(t, c)
		node, err := recipes.KeepEphemeral(ctx, conn, path, []byte("here"), p.options()...)
		must(t, err)
		data := func() any {
			data, _, _ := c.Get(ctx, path)
			return string(data)
		}
		must(t, c.Delete(ctx, path, zk.AnyVersion))
		becomes(t, data, "here")
		endSession(ctx, t, conn)
		becomes(t, data, "here")
		must(t, node.Close(ctx))
		same(t, data(), "")
	})
}
