// SPDX-License-Identifier: Apache-2.0

package recipes_test

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"paddock/zk"
	"paddock/zk/recipes"
)

// exampleConnector returns a Connector for the server of c.
func exampleConnector(c *zk.Client) *recipes.Connector {
	server := c.Server() + c.Chroot()
	return recipes.NewConnector(func(ctx context.Context) (*zk.Client, error) { return zk.Connect(ctx, server) })
}

// A broker announces its address for as long as it runs.
func ExampleKeepEphemeral() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	node, err := recipes.KeepEphemeral(ctx, conn, "/brokers/1", []byte("10.0.0.7:9092"))
	check(err)
	defer node.Close(ctx)

	address, _, err := c.Get(ctx, "/brokers/1")
	check(err)
	fmt.Printf("%s\n", address)
	// Output: 10.0.0.7:9092
}

// A scheduler sees workers come and go.
func ExampleGroup() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	news := make(chan string, 2)
	group, err := recipes.WatchGroup(ctx, conn, "/workers", func(m recipes.Member, present bool) {
		news <- fmt.Sprint(m.ID, " present: ", present)
	})
	check(err)
	defer group.Close()

	member, err := recipes.JoinGroup(ctx, conn, "/workers", recipes.Member{ID: "worker-1"})
	check(err)
	fmt.Println(<-news)
	check(member.Close(ctx))
	fmt.Println(<-news)
	// Output:
	// worker-1 present: true
	// worker-1 present: false
}

// A search server is notified of each new index.
func ExampleWatchNode() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	published := make(chan []byte, 1)
	cache, err := recipes.WatchNode(ctx, conn, "/index", func(ch recipes.Change) {
		if ch.New != nil {
			published <- ch.New.Data
		}
	})
	check(err)
	defer cache.Close()

	check(recipes.NewValue(c, "/index").Set(ctx, []byte("index-42")))
	fmt.Printf("load %s\n", <-published)
	// Output: load index-42
}

// A router finds the owners of shards in its own memory.
func ExampleWatchChildren() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	check(recipes.NewValue(c, "/shards/0").Set(ctx, []byte("db-a")))
	check(recipes.NewValue(c, "/shards/1").Set(ctx, []byte("db-b")))

	shards, err := recipes.WatchChildren(ctx, conn, "/shards", nil)
	check(err)
	defer shards.Close()
	for _, n := range shards.Nodes() {
		fmt.Printf("%s %s\n", n.Path, n.Data)
	}
	// Output:
	// /shards/0 db-a
	// /shards/1 db-b
}

// A resolver keeps a hierarchy of names.
func ExampleWatchTree() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	check(recipes.NewValue(c, "/names/europe/db").Set(ctx, []byte("10.1.0.5")))

	names, err := recipes.WatchTree(ctx, conn, "/names", nil)
	check(err)
	defer names.Close()
	if n, ok := names.Get("/names/europe/db"); ok {
		fmt.Printf("%s\n", n.Data)
	}
	// Output: 10.1.0.5
}

// A server takes new limits without a restart, and survives a typing error.
func ExampleWatchConfig() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	stored := recipes.NewValue(c, "/config/limits")
	check(stored.Set(ctx, []byte(`{"Rate": 100}`)))

	type limits struct{ Rate int }
	parse := func(data []byte) (l limits, err error) {
		err = json.Unmarshal(data, &l)
		return l, err
	}
	loaded := make(chan error, 1)
	config, err := recipes.WatchConfig(ctx, conn, "/config/limits", parse, func(_ limits, err error) { loaded <- err })
	check(err)
	defer config.Close()
	<-loaded

	for _, edit := range []string{`{"Rate": 250}`, `{"Rate": 9`} {
		check(stored.Set(ctx, []byte(edit)))
		err := <-loaded
		fmt.Println(config.Get().Rate, err)
	}
	// Output:
	// 250 <nil>
	// 250 recipes: configuration /config/limits: unexpected end of JSON input
}

// A server registers, and a client finds it by the name of its service.
func ExampleRegistry() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	registry := recipes.NewRegistry(conn, "/services")
	reg, err := registry.Register(ctx, recipes.Instance{Name: "billing", Address: "10.0.0.7", Port: 8080})
	check(err)
	defer reg.Close(ctx)

	instances, err := registry.Instances(ctx, "billing")
	check(err)
	fmt.Println(instances[0].HostPort())
	// Output: 10.0.0.7:8080
}

// A client spreads its calls, and avoids a server that has failed.
func ExampleProvider() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	registry := recipes.NewRegistry(conn, "/services")
	for _, host := range []string{"a", "b"} {
		check(registry.RegisterPermanent(ctx, recipes.Instance{Name: "search", ID: host, Address: host, Port: 80}))
	}
	provider, err := registry.Provider(ctx, "search", recipes.RoundRobin())
	check(err)
	defer provider.Close()

	calls := map[string]int{}
	for range 10 {
		in, err := provider.Pick()
		check(err)
		if calls[in.Address]++; in.Address == "b" && calls["b"] == 3 { // its third call fails
			provider.MarkDown(in, time.Minute)
		}
	}
	fmt.Println(calls)
	// Output: map[a:7 b:3]
}
