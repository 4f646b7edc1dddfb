// SPDX-License-Identifier: Apache-2.0

package servertest

import (
	"strings"
	"testing"

	"paddock/internal/test/testnet"
)

func TestMain(m *testing.M) { Main(m) }

func everyWay(t *testing.T, test func(*testing.T, Options)) {
	t.Run("in a bubble", func(t *testing.T) {
		Bubble(t, func(t *testing.T) { test(t, Options{}) })
	})
	t.Run("in this process", func(t *testing.T) { test(t, Options{}) })
	t.Run("in a child", func(t *testing.T) { test(t, Options{Command: Self()}) })
}

// setRoot writes the root, which must have the given version.
func setRoot(t *testing.T, addr string, version int32) {
	t.Helper()
	c := Connect(t, addr)
	defer c.Close()
	_, err := c.Set(t.Context(), "/", nil, version)
	must(t, err)
}

func TestRestartKeepsDataAndAddress(t *testing.T) {
	everyWay(t, func(t *testing.T, opt Options) {
		s := Start(t, opt)
		addr := s.Addr()
		setRoot(t, addr, 0)
		if s.Start() == nil || s.Mode() != "standalone" {
			t.Errorf("a running server started again, or its mode is wrong: %q", s.Mode())
		}
		if s.Kill(); s.Running() || s.Mode() != "" {
			t.Error("a killed server serves")
		}
		must(t, s.Start())
		setRoot(t, addr, 1)
		must(t, s.Stop())
	})
}

func TestFailedStartNamesTheCause(t *testing.T) {
	everyWay(t, func(t *testing.T, opt Options) {
		opt.Settings = map[string]string{"tickTime": "soon"}
		s := New(t, opt)
		if err := s.Start(); err == nil || !strings.Contains(err.Error()+s.Log.String(), "tickTime") {
			t.Errorf("Start: %v", err)
		}
	})
}

func TestEnsembleFailsOver(t *testing.T) {
	everyWay(t, func(t *testing.T, opt Options) {
		if testnet.Of(t) == nil { // a stall of the machine must not replace the leader
			opt.Settings = map[string]string{"quickFailover": "false", "syncLimit": "20"}
		}
		e := NewEnsemble(t, "pppo", opt)
		e.Start()
		first := e.Leader()
		if mode := e.Server(4).Mode(); mode != "observer" {
			t.Errorf("server 4 is %q", mode)
		}
		setRoot(t, e.Addr(), 0)
		e.Kill(first)
		setRoot(t, e.Addr(e.Leader()), 1)
	})
}
