// SPDX-License-Identifier: Apache-2.0

package recipes_test

import (
	"context"
	"fmt"

	"paddock/zk"
	"paddock/zk/recipes"
)

// A report is written under a lock, and begun again if the lock is lost.
func ExampleConnector_Run() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	attempts := 0
	write := func(ctx context.Context) error {
		if attempts++; attempts == 1 {
			check(c.DeleteAll(context.Background(), "/locks/report")) // an operator breaks the lock
			<-ctx.Done()
		}
		return context.Cause(ctx)
	}
	check(conn.Run(ctx, func(c *zk.Client) error {
		hold, err := recipes.NewLock(c, "/locks/report").Acquire(ctx)
		if err != nil {
			return err
		}
		defer hold.Release(ctx)
		return write(hold.Context())
	}))
	fmt.Println("attempts:", attempts)
	// Output: attempts: 2
}

// A database stands for primary for as long as it runs.
func ExampleJoinElection() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	latch, err := recipes.JoinElection(ctx, conn, "/primary", recipes.WithID("10.0.0.7:5432"))
	check(err)
	_, err = latch.Await(ctx)
	check(err)
	fmt.Println("leads:", latch.IsLeader())

	check(conn.Close())
	<-latch.Done()
	fmt.Println(latch.Err())
	// Output:
	// leads: true
	// client is closed
}

// A proxy sends writes to the current primary.
func ExampleWatchLeader() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	primaries := make(chan string, 2)
	watcher, err := recipes.WatchLeader(ctx, conn, "/primary", func(id string, present bool) {
		if present {
			primaries <- id
		}
	})
	check(err)
	defer watcher.Close()

	first, err := recipes.JoinElection(ctx, conn, "/primary", recipes.WithID("10.0.0.7:5432"))
	check(err)
	_, err = recipes.JoinElection(ctx, conn, "/primary", recipes.WithID("10.0.0.8:5432"))
	check(err)
	fmt.Println(<-primaries)
	first.Close()
	fmt.Println(<-primaries)
	// Output:
	// 10.0.0.7:5432
	// 10.0.0.8:5432
}

// Any service may register, but nobody may change the entry of another.
func ExampleWithParentACL() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()
	conn := exampleConnector(c)
	defer conn.Close()

	registry := recipes.NewRegistry(conn, "/services", recipes.WithACL(zk.ReadACL), recipes.WithParentACL(zk.OpenACL))
	_, err := registry.Register(ctx, recipes.Instance{Name: "billing", ID: "one"})
	check(err)
	_, err = c.Set(ctx, "/services/billing/one", nil, zk.AnyVersion)
	fmt.Println(err)
	// Output: zk: setData /services/billing/one: not authorised
}
