// SPDX-License-Identifier: Apache-2.0

// Command user uses what paddock's Go packages have gained since the last release. It prints a line "ok NAME" or
// "FAIL NAME: WHY" for each check.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"time"

	"paddock/zk"
)

func main() {
	plain := flag.String("plain", "", "a server with nothing set")
	full := flag.String("full", "", "a server with the SASL user bob")
	for _, name := range []string{"ensemble", "alone"} {
		flag.String(name, "", "a server that no check here needs")
	}
	flag.Parse()
	report("an added scheme", addedScheme())
	report("Kerberos login without its key tab", missingKeytab())
	report("empty items of a connect string", emptyItems())
	report("ReplyTooLargeError", replyTooLarge(*plain))
	report("ForgetWatches", forgetWatches(*plain))
	report("repeated chroots and SRV names", otherConnectStrings())
	report("Async, Hooks, SetServers and Lease", asyncClient(*plain))
	report("zktest", serversInATest())
	report("WithTLS", withTLS(*plain))
	report("WithSASL", withSASL(*full))
	report("locks, elections and barriers", lockRecipes(*plain))
	report("queues, counters, caches and discovery", dataRecipes(*plain))
}

func report(name string, err error) {
	if err != nil {
		fmt.Printf("FAIL %s: %v\n", name, err)
		return
	}
	fmt.Println("ok", name)
}

func emptyItems() error {
	servers, chroot, err := zk.ParseServers("a:1,, b ,/app")
	if err != nil || !slices.Equal(servers, []string{"a:1", "b:2181"}) || chroot != "/app" {
		return fmt.Errorf("got %q, %q, %v", servers, chroot, err)
	}
	return nil
}

func forgetWatches(server string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	c, err := zk.Connect(ctx, server)
	if err != nil {
		return err
	}
	defer c.Close()
	_, _, watch, err := c.ExistsWatch(ctx, "/forgotten")
	if err := errors.Join(err, c.ForgetWatches("/forgotten", zk.WatchData)); err != nil {
		return err
	}
	if ev := <-watch; ev.Type != zk.EventDataWatchRemoved {
		return fmt.Errorf("got %v", ev)
	}
	return nil
}

func replyTooLarge(server string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	limit := 4096
	c, err := zk.Connect(ctx, server, zk.WithMaxReply(limit))
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Create(ctx, "/large", make([]byte, limit), zk.OpenACL, 0); err != nil {
		return err
	}
	_, _, err = c.Get(ctx, "/large")
	var large *zk.ReplyTooLargeError
	if !errors.As(err, &large) || large.Max != limit || large.Size <= limit || !errors.Is(err, zk.ErrConnectionLoss) {
		return fmt.Errorf("got %v", err)
	}
	return nil
}
