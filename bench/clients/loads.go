// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"io"
	"log"
	"sync"
	"sync/atomic"
	"time"

	gozk "github.com/go-zookeeper/zk"

	"paddock/zk"
	"paddock/zk/recipes"
)

const path = "/clients" // as in Clients.java

var (
	ctx   = context.Background()
	value = make([]byte, 100)
)

func connect() *zk.Client { return must(zk.Connect(ctx, *addr, zk.WithConnectRounds(3))) }

func createZnode() {
	c := connect()
	defer c.Close()
	must(c.Create(ctx, path, value, zk.OpenACL, 0))
}

// repeat runs step on n goroutines for the time d, and returns the steps in a second.
func repeat(n int, d time.Duration, step func(worker int) error) float64 {
	var steps atomic.Int64
	var workers sync.WaitGroup
	begun := time.Now()
	for i := range n {
		workers.Go(func() {
			for time.Since(begun) < d {
				check(step(i))
				steps.Add(1)
			}
		})
	}
	workers.Wait()
	return float64(steps.Load()) / time.Since(begun).Seconds()
}

func zkBlocking(l load, d time.Duration) float64 {
	c := connect()
	defer c.Close()
	return repeat(l.n, d, func(int) (err error) {
		if l.op == "get" {
			_, _, err = c.Get(ctx, path)
		} else {
			_, err = c.Set(ctx, path, value, zk.AnyVersion)
		}
		return err
	})
}

func zkAsync(l load, d time.Duration) float64 {
	c := connect()
	defer c.Close()
	op := zk.GetOp(path)
	if l.op == "set" {
		op = zk.SetOp(path, value, zk.AnyVersion)
	}
	window := make(chan *zk.Future[zk.OpResult], l.n)
	return repeat(1, d, func(int) error {
		for len(window) < l.n {
			window <- c.Async(ctx, op)
		}
		_, err := (<-window).Wait()
		return err
	})
}

func goZookeeper(l load, d time.Duration) float64 {
	c, _, err := gozk.Connect([]string{*addr}, 30*time.Second, gozk.WithLogger(log.New(io.Discard, "", 0)))
	check(err)
	defer c.Close()
	must(c.Sync(path)) // waits for the session
	return repeat(l.n, d, func(int) (err error) {
		if l.op == "get" {
			_, _, err = c.Get(path)
		} else {
			_, err = c.Set(path, value, -1)
		}
		return err
	})
}

func zkLock(l load, d time.Duration) float64 {
	var locks []*recipes.Lock
	for range l.n {
		c := connect()
		defer c.Close()
		locks = append(locks, recipes.NewLock(c, path))
	}
	return repeat(l.n, d, func(i int) error { return must(locks[i].Acquire(ctx)).Release(ctx) })
}
