// SPDX-License-Identifier: Apache-2.0

package gateway_test

import (
	"fmt"
	"testing"
	"time"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/zktest"
)

func TestGatewayRecoversFromAWipedServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := zktest.Start(t)
		c := consoletest.For(t, s.Addr(), "")
		for i := range 30 {
			c.Do("POST", fmt.Sprint("/znodes/v1/?name=n", i), nil).Want(201)
		}
		s.Wipe()
		s.Restart()
		time.Sleep(2 * time.Minute)
		c.Get("/znodes/v1/n0").Want(404)
	})
}

func TestHeartbeatsCountDuringAnOutage(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := zktest.Start(t)
		c := consoletest.For(t, s.Addr(), "")
		id := openSession(c, "expire=5")
		c.Do("POST", "/znodes/v1/?name=lock&ephemeral=true&session="+id, nil).Want(201)
		s.Kill()
		for range 2 {
			time.Sleep(time.Second)
			c.Do("PUT", "/sessions/v1/"+id, nil).Want(503)
		}
		s.Restart()
		time.Sleep(2 * time.Second)
		c.Do("PUT", "/sessions/v1/"+id, nil).Want(200)
		c.Get("/znodes/v1/lock").Want(200)
	})
}

func TestSessionDeletedDuringAnOutageEndsAfterIt(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := zktest.Start(t)
		c := consoletest.For(t, s.Addr(), "")
		id := openSession(c, "expire=600")
		c.Do("POST", "/znodes/v1/?name=lock&ephemeral=true&session="+id, nil).Want(201)
		s.Kill()
		time.Sleep(time.Second)
		c.Do("DELETE", "/sessions/v1/"+id, nil).Want(204)
		s.Restart()
		time.Sleep(3 * time.Second)
		c.Get("/znodes/v1/lock").Want(404)
	})
}
