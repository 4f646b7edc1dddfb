// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

func ExampleClient_Features() {
	ctx := context.Background()
	c, stop := connectToExample() // a server with keeper.features=true
	defer stop()
	features, err := c.Features(ctx)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(features.Has(proto.FeatureRemoveRecursive))
	// Output: true
}

// Replace a subtree in one transaction, whether or not it exists.
func ExampleDeleteRecursiveOp() {
	ctx := context.Background()
	c, stop := connectToExample() // a server with keeper.features=true
	defer stop()
	for _, member := range []string{"old", "new"} {
		_, err := c.Multi(ctx,
			zk.CreateIfNotExistsOp("/app", nil, zk.OpenACL, 0),
			zk.DeleteRecursiveOp("/app/members", 1000),
			zk.CreateOp("/app/members", nil, zk.OpenACL, 0),
			zk.CreateOp("/app/members/"+member, []byte("10.0.0.1"), zk.OpenACL, 0))
		if err != nil {
			log.Fatal(err) // zk.ErrUnimplemented from another server
		}
	}
	list, err := c.Async(ctx, zk.ListOp("/app/members", zk.ListOptions{Data: true})).Wait()
	if err != nil {
		log.Fatal(err)
	}
	for i, name := range list.Names {
		fmt.Printf("%s at %s\n", name, list.Values[i])
	}
	// Output: new at 10.0.0.1
}

// connectToExample starts a server for an example, which has no testing.T for zktest.
func connectToExample(opts ...zk.Option) (c *zk.Client, stop func()) {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	s, err := servertest.Open(servertest.Options{DataDir: dir, Settings: map[string]string{"keeper.features": "true"}})
	if err == nil {
		c, err = zk.Connect(context.Background(), s.ClientAddr().String(), opts...)
	}
	if err != nil {
		log.Fatal(err)
	}
	return c, func() {
		c.Close()
		s.Close()
		os.RemoveAll(dir)
	}
}
