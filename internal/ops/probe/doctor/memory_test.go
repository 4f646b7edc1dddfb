// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func TestMemory(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options("4lw.commands.whitelist=*")
		opt.Hooks.Memory = func() int64 { return 256 << 20 }
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start()
		leader := e.Leader()
		create(t, connect(t, e.Addr(leader)), 10, "/n", 100_000, 0)
		for _, s := range e.Servers {
			must(t, connect(t, s.Addr()).Sync(t.Context(), "/"))
		}
		const smaller = `warning memory .* less than the 168.0 MiB of its leader`
		for _, tt := range []struct {
			limit string // of one follower
			want  []string
		}{
			{"-1", nil},
			{"165M", nil},
			{"100M", []string{smaller}},
			{"1300K", []string{`warning memory .* 1.[01] MiB, 8\d% of memory.dataLimit`, smaller}},
			{"1100K", []string{`warning memory .* \d+% of memory.dataLimit: ` +
				"the leader's memory.dataLimit decides whether writes are rejected", smaller}},
			{"250M", []string{`warning memory .* does not fit into the server's 256.0 MiB`}},
			{"0", []string{`note memory .* is off`}},
		} {
			_, _, err := e.Server(leader%3+1).Local().Change(map[string]*string{"memory.dataLimit": &tt.limit}, config.Origin{})
			must(t, err)
			newClinic(t).finds(files(e), tt.want...)
		}
	})
}

func TestSessionsNameTheirHost(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options("4lw.commands.whitelist=*")
		opt.Hooks.Memory = func() int64 { return 8 << 20 }
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start()
		s := e.Server(e.Leader())
		sessions := s.Local().Pipe().Sessions()
		for id := range int64(4100) {
			if id == 2000 {
				time.Sleep(2 * time.Second) // in which the server notices the shortage
			}
			sessions.SetHost(sessions.AddLocal(id+1, 3_600_000, 0), "10.0.0.7")
		}
		newClinic(t).finds(files(e), `warning memory .* no request is being refused; .* 1.0 MiB in 4100 sessions of 10.0.0.7`)
		report, err := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(t)}.Ask(t.Context(), s.Addr(), "tops")
		must(t, err)
		has(t, report, `"kind":"sessions","name":"10.0.0.7","sessions":4100`)
	})
}

func TestMemoryFindingFollowsTheServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("4lw.commands.whitelist=*", "memory.dataLimit=1M"))
		e.Start()
		c := connect(t, e.Addr(e.Leader()))
		write := func(path string, bytes int) error {
			_, err := c.Create(t.Context(), path, make([]byte, bytes), zk.OpenACL, 0)
			time.Sleep(2 * time.Second) // until all members have it
			return err
		}
		must(t, write("/old", 400_000))
		must(t, write("/new", 450_000))
		newClinic(t).finds(files(e), `warning memory .* no request is being refused`)
		if write("/more", 200_000) == nil {
			t.Fatal("a write beyond the limit is accepted")
		}
		newClinic(t).finds(files(e), `error memory .* 8\d% of memory.dataLimit: rejecting requests that need more memory for znodes`)
		must(t, c.Delete(t.Context(), "/old", -1))
		must(t, write("/more", 200_000))
		newClinic(t).finds(files(e))
	})
}

func TestCapacity(t *testing.T) {
	for m, want := range map[dataMemory]int64{
		{}: 0, {limit: 5}: 5, {memory: 256 << 20}: 168 << 20, {limit: 200 << 20, memory: 256 << 20}: 168 << 20,
	} {
		if got := m.capacity(); got != want {
			t.Errorf("%+v: %d, want %d", m, got, want)
		}
	}
}
