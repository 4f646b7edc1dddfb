// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"paddock/proto"
	"paddock/zk"
)

func otherConnectStrings() error {
	servers, chroot, err := zk.LookupServers(context.Background(), "a:1/app,b:1/app")
	if err != nil || !slices.Equal(servers, []string{"a:1", "b:1"}) || chroot != "/app" {
		return fmt.Errorf("got %q, %q, %v", servers, chroot, err)
	}
	servers, chroot, err = zk.ParseServers("dns-srv://a/app")
	if err != nil || !slices.Equal(servers, []string{"dns-srv://a"}) || chroot != "/app" {
		return fmt.Errorf("got %q, %q, %v", servers, chroot, err)
	}
	return nil
}

func asyncClient(server string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	var calls, events, states atomic.Int32
	c, err := zk.Connect(ctx, server, zk.WithHooks(zk.Hooks{
		Call: func(context.Context, proto.OpCode, string) func(zk.CallInfo) {
			return func(info zk.CallInfo) {
				if info.Err == nil && info.Duration > 0 && info.Sent > 0 && info.Received > 0 {
					calls.Add(1)
				}
			}
		},
		Event:   func(zk.Event) { events.Add(1) },
		Session: func(zk.SessionEvent) { states.Add(1) },
	}))
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.SetServers(server); err != nil || !slices.Equal(c.Servers(), []string{server}) {
		return fmt.Errorf("servers %q, %v", c.Servers(), err)
	}
	lease, release, err := c.Lease(ctx)
	if err != nil {
		return err
	}
	defer release()
	if err := errors.Join(asyncCalls(lease, c), c.Close()); err != nil {
		return err
	}
	if cause := context.Cause(lease); !errors.Is(cause, zk.ErrClosed) || errors.Is(cause, zk.ErrLeaseExpired) {
		return fmt.Errorf("the lease ended with %v", cause)
	}
	if calls.Load() != 9 || events.Load() != 1 || states.Load() < 2 {
		return fmt.Errorf("hooks saw %d calls, %d events and %d states", calls.Load(), events.Load(), states.Load())
	}
	return nil
}

func asyncCalls(ctx context.Context, c *zk.Client) error {
	const path = "/async"
	_, _, cancelled, err := c.ExistsWatch(ctx, "/never")
	if c.CancelWatch("/never", cancelled); err != nil || c.ForgetWatches("/never", zk.WatchAny) == nil {
		return fmt.Errorf("a cancelled watch remains: %v", err)
	}
	c.AsyncMulti(ctx, zk.CreateOp(path, nil, zk.OpenACL, 0))
	c.AsyncMultiRead(ctx, zk.GetOp(path))
	var futures []*zk.Future[zk.OpResult]
	for _, op := range []zk.Op{
		zk.ExistsOp(path).Watch(), zk.SetACLOp(path, zk.ReadACL, 0), zk.GetACLOp(path),
		zk.ChildrenWithStatOp(path), zk.SyncOp(path), zk.DeleteOp(path, 0),
	} {
		futures = append(futures, c.Async(ctx, op))
	}
	var results []zk.OpResult
	for _, f := range futures {
		<-f.Done()
		result, err := f.Wait()
		if err != nil {
			return err
		}
		results = append(results, result)
	}
	if !results[0].Exists || len(results[0].Events) != 1 || !slices.Equal(results[2].ACL, zk.ReadACL) {
		return fmt.Errorf("got %+v", results)
	}
	return nil
}
