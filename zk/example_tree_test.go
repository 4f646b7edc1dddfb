// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"paddock/zk"
)

func ExampleClient_CreateWithParents() {
	ctx := context.Background()
	c, stop := connectToExample()
	defer stop()
	create := zk.CreateOp("/app/workers/w-", nil, zk.ReadACL, zk.Ephemeral|zk.Sequential)
	created, err := c.CreateWithParents(ctx, create, zk.OpenACL)
	fmt.Println(created.Path, err)
	// Output: /app/workers/w-0000000000 <nil>
}

func ExampleClient_DeleteAll() {
	ctx := context.Background()
	c, stop := connectToExample()
	defer stop()
	if _, err := c.CreateWithParents(ctx, zk.CreateOp("/app/theme/colour", nil, zk.OpenACL, 0), zk.OpenACL); err != nil {
		log.Fatal(err)
	}
	if err := c.DeleteAll(ctx, "/app/theme"); err != nil {
		log.Fatal(err)
	}
	fmt.Println(c.Children(ctx, "/app"))
	// Output: [] <nil>
}

func ExampleWithDigest() {
	ctx := context.Background()
	c, stop := connectToExample(zk.WithDigest("app", "secret"))
	defer stop()
	if _, err := c.Create(ctx, "/private", nil, zk.CreatorAllACL, 0); err != nil {
		log.Fatal(err)
	}
	acl, _, err := c.GetACL(ctx, "/private")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(acl[0].Scheme, acl[0].ID[:len("app")])
	// Output: digest app
}

// Give a session up, as after a long time without a connection. The code that uses
// the client sees an expiry, and can open a new session.
func ExampleClient_Expire() {
	c, stop := connectToExample()
	defer stop()
	c.Expire()
	_, _, err := c.Get(context.Background(), "/")
	fmt.Println(errors.Is(err, zk.ErrSessionExpired))
	// Output: true
}

// Give another process a deadline that holds even if this one is paused.
func ExampleClient_LeaseLeft() {
	c, stop := connectToExample()
	defer stop()
	lease, release, err := c.Lease(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	defer release()
	left := c.LeaseLeft()
	if lease.Err() != nil {
		left = 0
	}
	fmt.Println("the work must stop before the session can expire:", left < c.SessionTimeout())
	// Output: the work must stop before the session can expire: true
}
