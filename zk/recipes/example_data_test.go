// SPDX-License-Identifier: Apache-2.0

package recipes_test

import (
	"context"
	"fmt"
	"time"

	"paddock/zk"
	"paddock/zk/recipes"
)

// A job whose worker fails returns to the queue.
func ExampleQueue() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()

	jobs := recipes.NewQueue(c, "/jobs")
	check(jobs.Put(ctx, []byte("resize cat.png")))

	item, err := jobs.Take(ctx)
	check(err)
	fmt.Printf("failed: %s\n", item.Data)
	check(item.Release(ctx))

	item, err = jobs.Take(ctx)
	check(err)
	fmt.Printf("done: %s\n", item.Data)
	check(item.Ack(ctx))
	// Output:
	// failed: resize cat.png
	// done: resize cat.png
}

// A job that fails makes way for the others.
func ExampleItem_Requeue() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()

	jobs := recipes.NewQueue(c, "/jobs")
	check(jobs.Put(ctx, []byte("resize broken.png")))
	check(jobs.Put(ctx, []byte("resize cat.png")))

	item, err := jobs.Take(ctx)
	check(err)
	check(item.Requeue(ctx))

	item, err = jobs.Take(ctx)
	check(err)
	fmt.Printf("%s\n", item.Data)
	check(item.Ack(item.Context()))
	// Output: resize cat.png
}

// A worker outlasts a job that fails, and the end of its session.
func ExampleQueue_Consume() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c, stop := exampleClient()
	defer stop()
	for _, job := range []string{"broken.png", "cat.png"} {
		check(recipes.NewQueue(c, "/jobs").Put(ctx, []byte(job)))
	}

	resize := func(_ context.Context, item *recipes.Item) error {
		if string(item.Data) == "broken.png" {
			return fmt.Errorf("%s is not an image", item.Data)
		}
		fmt.Printf("resized %s\n", item.Data)
		cancel() // this worker needs only one job
		return nil
	}
	conn := recipes.NewConnector(func(ctx context.Context) (*zk.Client, error) { return zk.Connect(ctx, c.Server()) })
	defer conn.Close()
	err := conn.Run(ctx, func(c *zk.Client) error {
		return recipes.NewQueue(c, "/jobs").Consume(ctx, resize, func(err error) { fmt.Println(err) })
	})
	fmt.Println(err)
	// Output:
	// broken.png is not an image
	// resized cat.png
	// context canceled
}

// An urgent alert overtakes an earlier one.
func ExamplePriorityQueue() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()

	alerts := recipes.NewPriorityQueue(c, "/alerts")
	check(alerts.Put(ctx, []byte("disk is 80% full"), 5))
	check(alerts.Put(ctx, []byte("site is down"), 1))

	item, err := alerts.Take(ctx)
	check(err)
	fmt.Printf("%s\n", item.Data)
	check(item.Ack(ctx))
	// Output: site is down
}

// Reminders arrive when they are due.
func ExampleDelayQueue() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()

	reminders := recipes.NewDelayQueue(c, "/reminders")
	check(reminders.Put(ctx, []byte("renew the certificate"), time.Now().Add(24*time.Hour)))
	check(reminders.Put(ctx, []byte("retry the payment"), time.Now().Add(20*time.Millisecond)))

	item, err := reminders.Take(ctx)
	check(err)
	fmt.Printf("%s\n", item.Data)
	check(item.Ack(ctx))
	// Output: retry the payment
}

// A customer cancels an order before it is shipped.
func ExampleIDQueue() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()

	orders := recipes.NewIDQueue(c, "/orders")
	check(orders.Put(ctx, []byte("a lamp"), "order-17"))
	check(orders.Put(ctx, []byte("a chair"), "order-18"))
	_, err := orders.Remove(ctx, "order-17")
	check(err)

	item, err := orders.Take(ctx)
	check(err)
	fmt.Printf("%s: %s\n", item.ID, item.Data)
	check(item.Ack(ctx))
	// Output: order-18: a chair
}

// Workers add up their progress.
func ExampleCounter() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()

	imported := recipes.NewCounter(c, "/import/rows")
	for _, rows := range []int64{500, 120} {
		total, err := imported.Add(ctx, rows)
		check(err)
		fmt.Println(total)
	}
	// Output:
	// 500
	// 620
}

// Of two deployments that start from the same release, only one succeeds.
func ExampleValue() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()

	release := recipes.NewValue(c, "/release")
	check(release.Set(ctx, []byte("1.0")))
	for _, next := range []string{"1.1", "2.0"} {
		swapped, err := release.CompareAndSwap(ctx, []byte("1.0"), []byte(next))
		check(err)
		fmt.Println(next, swapped)
	}
	// Output:
	// 1.1 true
	// 2.0 false
}

// Two servers number their tickets, and ask ZooKeeper once for each 100.
func ExampleIDGenerator() {
	ctx := context.Background()
	c, stop := exampleClient()
	defer stop()

	east, west := recipes.NewIDGenerator(c, "/ids/tickets", 100), recipes.NewIDGenerator(c, "/ids/tickets", 100)
	for _, server := range []*recipes.IDGenerator{east, west, east} {
		id, err := server.Next(ctx)
		check(err)
		fmt.Println(id)
	}
	// Output:
	// 1
	// 101
	// 2
}

// check stands for the error handling of a real program.
func check(err error) {
	if err != nil {
		panic(err)
	}
}
