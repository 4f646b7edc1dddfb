// SPDX-License-Identifier: Apache-2.0

package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"

	"paddock/zk"
	"paddock/zk/recipes"
)

// Only one process runs a migration.
func ExampleLock() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	lock := recipes.NewLock(c, "/locks/migration")
	hold, err := lock.Acquire(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer hold.Release(ctx)

	// Work under the hold's context. The checks refuse the write of a former holder.
	write := zk.CreateOp("/schema", []byte("2"), zk.OpenACL, 0)
	_, err = c.Multi(hold.Context(), append(hold.Checks(), write)...)
	fmt.Println("migrated:", err == nil)

	_, err = lock.TryAcquire(ctx)
	fmt.Println("busy:", errors.Is(err, recipes.ErrBusy))
	// Output:
	// migrated: true
	// busy: true
}

// Searches share an index, and a rebuild needs it alone.
func ExampleNewReadLock() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	for range 2 {
		hold, err := recipes.NewReadLock(c, "/locks/index").Acquire(ctx)
		if err != nil {
			log.Fatal(err)
		}
		defer hold.Release(ctx)
		fmt.Println("searching")
	}
	_, err := recipes.NewWriteLock(c, "/locks/index").TryAcquire(ctx)
	fmt.Println("the rebuild must wait:", errors.Is(err, recipes.ErrBusy))
	// Output:
	// searching
	// searching
	// the rebuild must wait: true
}

// A transfer locks both accounts.
func ExampleNewMultiLock() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	hold, err := recipes.NewMultiLock(c, []string{"/accounts/17", "/accounts/4"}).Acquire(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer hold.Release(ctx)
	_, err = recipes.NewLock(c, "/accounts/4").TryAcquire(ctx)
	fmt.Println("account 4 is locked:", errors.Is(err, recipes.ErrBusy))
	// Output: account 4 is locked: true
}

// At most two hosts restart at a time.
func ExampleSemaphore() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	restarts := recipes.NewSemaphore(c, "/restarts", 2)
	for _, host := range []string{"a", "b", "c"} {
		hold, err := restarts.TryAcquire(ctx)
		if errors.Is(err, recipes.ErrBusy) {
			fmt.Println(host, "waits")
			continue
		}
		if err != nil {
			log.Fatal(err)
		}
		defer hold.Release(ctx)
		fmt.Println(host, "restarts")
	}
	// Output:
	// a restarts
	// b restarts
	// c waits
}

// A standby takes over when the primary leaves.
func ExampleLeaderLatch() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	primary := recipes.NewLeaderLatch(c, "/primary", recipes.WithID("a"))
	first, err := primary.Await(ctx)
	if err != nil {
		log.Fatal(err)
	}
	standby := recipes.NewLeaderLatch(c, "/primary", recipes.WithID("b"))
	defer standby.Close()
	fmt.Println("b leads:", standby.IsLeader())

	primary.Close()
	second, err := standby.Await(ctx)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("b leads with a higher number:", second.Fence() > first.Fence())
	// Output:
	// b leads: false
	// b leads with a higher number: true
}

// One of several processes runs the scheduler.
func ExampleLeaderSelector() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	ctx, shutDown := context.WithCancel(ctx)
	defer shutDown()
	selector := recipes.NewLeaderSelector(c, "/scheduler", recipes.WithID("a"))
	err := selector.Run(ctx, func(ctx context.Context, _ *recipes.Hold) error {
		fmt.Println("scheduling")
		shutDown() // as a signal would
		<-ctx.Done()
		return nil
	})
	fmt.Println("shut down:", errors.Is(err, context.Canceled))
	// Output:
	// scheduling
	// shut down: true
}

// A worker waits for the end of maintenance.
func ExampleBarrier() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	maintenance := recipes.NewBarrier(c, "/maintenance")
	if err := maintenance.Set(ctx); err != nil {
		log.Fatal(err)
	}
	var worker sync.WaitGroup
	worker.Go(func() {
		if err := maintenance.Wait(ctx); err != nil {
			log.Fatal(err)
		}
		fmt.Println("working")
	})
	fmt.Println("maintenance ends")
	if err := maintenance.Remove(ctx); err != nil {
		log.Fatal(err)
	}
	worker.Wait()
	// Output:
	// maintenance ends
	// working
}

// No worker reduces before all have mapped.
func ExampleDoubleBarrier() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()

	var workers sync.WaitGroup
	for range 2 {
		workers.Go(func() {
			step := recipes.NewDoubleBarrier(c, "/job/map", 2)
			if err := step.Enter(ctx); err != nil {
				log.Fatal(err)
			}
			fmt.Println("map")
			if err := step.Leave(ctx); err != nil {
				log.Fatal(err)
			}
			fmt.Println("reduce")
		})
	}
	workers.Wait()
	// Output:
	// map
	// map
	// reduce
	// reduce
}
