// SPDX-License-Identifier: Apache-2.0

package zktest_test

import (
	"fmt"

	"paddock/zk"
	"paddock/zktest"
)

// A server loses its disk, and returns empty.
func ExampleServer_Wipe() {
	t := &exampleTest{} // a test has its own t
	defer t.end()
	s := zktest.Start(t)
	if _, err := s.Connect().Create(t.Context(), "/config", nil, zk.OpenACL, 0); err != nil {
		t.Fatal(err)
	}

	s.Wipe()
	s.Restart()

	_, exists, err := s.Connect().Exists(t.Context(), "/config")
	fmt.Println(exists, err)
	// Output: false <nil>
}

// One client is cut off. It does not hear of its expiry until the route is healed.
func ExampleRoute() {
	t := &exampleTest{} // a test has its own t
	defer t.end()
	s := zktest.Start(t)
	route := s.Route()
	worker, other := s.Connect(zk.WithDialer(route.Dial)), s.Connect()
	if _, err := worker.Create(t.Context(), "/worker", nil, zk.OpenACL, zk.Ephemeral); err != nil {
		t.Fatal(err)
	}

	route.Cut()
	s.Expire(worker.SessionID())
	_, exists, err := other.Exists(t.Context(), "/worker")
	fmt.Println("the znode exists:", exists, err)
	fmt.Println("the worker knows:", worker.State() == zk.Expired)

	route.Heal()
	<-worker.Done()
	fmt.Println("the worker knows:", worker.State() == zk.Expired)
	// Output:
	// the znode exists: false <nil>
	// the worker knows: false
	// the worker knows: true
}
