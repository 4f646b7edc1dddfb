// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/datalimit"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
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
			{"1100K", []string{`warning memory .* \d+% of memory.dataLimit: only the leader refuses writes`, smaller}},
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
		newClinic(t).finds(files(e), `error memory .* hosts whose sessions have grown get no more; .* 1.0 MiB in 4100 sessions of 10.0.0.7`)
		report, err := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(t)}.Ask(t.Context(), s.Addr(), "tops")
		must(t, err)
		has(t, report, `"kind":"sessions","name":"10.0.0.7","sessions":4100`)
	})
}

func TestEffectOfMemory(t *testing.T) {
	const limit = 100 << 20
	for _, tt := range []struct {
		role          string
		tree, watches int64 // percent
		want          string
	}{
		{"leader", 85, 0, "warning: growth is refused from 90% on"},
		{"leader", 95, 0, "error: growth is refused"},
		{"standalone", 95, 0, "error: growth is refused"},
		{"observer", 95, 0, "warning: only the leader refuses writes, but this server would if it led"},
		{"leader", 10, 85, "error: clients whose watches have grown get no more"},
		{"follower", 10, 85, "error: clients whose watches have grown get no more"},
	} {
		m := dataMemory{use: datalimit.Use{Tree: tt.tree << 20, Watches: tt.watches << 20}, limit: limit}
		if level, effect := m.effect(tt.role); level+": "+effect != tt.want {
			t.Errorf("%+v: %s: %s", tt, level, effect)
		}
	}
}

func TestLeakJustBelowItsBound(t *testing.T) {
	for refused, want := range map[bool]string{false: warning, true: failure} {
		m := dataMemory{use: datalimit.Use{Tree: 90<<20 - 1000}, limit: 100 << 20, refused: refused}
		if level, effect := m.effect("leader"); level != want {
			t.Errorf("after a refusal (%v): %s: %s", refused, level, effect)
		}
	}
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
