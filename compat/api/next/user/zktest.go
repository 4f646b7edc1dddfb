// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

type testService interface {
	Addr() string
	Connect(...zk.Option) *zk.Client
	Dial(context.Context, string) (net.Conn, error)
	Expire(proto.SessionID) bool
	Drop(proto.SessionID)
	Freeze(proto.SessionID) func()
	Advance(time.Duration)
}

var _ interface {
	testService
	ID() int
	Mode() string
	Log() string
	DataDir() string
	Kill()
	Stop()
	Restart()
	FillDisk() func()
	SlowDisk(time.Duration)
} = (*zktest.Server)(nil)

var _ interface {
	testService
	Servers() []*zktest.Server
	Server(int) *zktest.Server
	Leader() *zktest.Server
	Followers() []*zktest.Server
	Partition(...*zktest.Server)
	Heal()
} = (*zktest.Cluster)(nil)

// serversInATest uses a benchmark, which is the only testing.TB that a program can get.
func serversInATest() error {
	testing.Init()
	expired := false
	testing.Benchmark(func(b *testing.B) {
		s := zktest.Start(b, zktest.WithTempDir(), zktest.WithSetting("tickTime", "1000"))
		e := zktest.Ensemble(b, 3, zktest.WithoutSockets())
		expired = s.Expire(s.Connect().SessionID()) && e.Expire(e.Connect().SessionID())
		b.SkipNow() // once is enough
	})
	if !expired {
		return errors.New("no session has expired")
	}
	return nil
}
