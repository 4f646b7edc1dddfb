// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"paddock/internal/ops/probe/control"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func TestHandOverToEachVoter(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, sites := startEnsemble(t, "pppppo", nil)
		client := connect(t, e.Server(2))
		events := client.SessionEvents()
		for _, to := range []int{1, 3, 2, 5, 4, 1, 1} {
			before := e.Leader()
			handed, err := adminOf(sites...).HandOver(t.Context(), int64(to))
			must(t, err)
			if handed.Leader != int64(to) || handed.Changed != (before != to) || e.Leader() != to {
				t.Fatalf("from %d to %d: %+v, and server %d leads", before, to, handed, e.Leader())
			}
			_, err = client.Create(t.Context(), "/n", nil, open, zk.Sequential)
			must(t, err)
		}
		for len(events) > 0 {
			if (<-events).State == zk.Disconnected {
				t.Error("the client was disconnected")
			}
		}
		if log := e.Server(1).Log.String(); !strings.Contains(log, `leadership transfer" to=3 by=digest:root`) {
			t.Error(log)
		}
	})
}

func TestHandOverRefusalsKeepTheLeader(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, sites := startEnsemble(t, "pppppo", nil)
		_, err := adminOf(sites...).HandOver(t.Context(), 3)
		must(t, err)
		e.Leader()
		e.Kill(1)
		running := adminOf(sites[1:]...)
		epoch := e.Server(3).Local().Health().Epoch
		for to, want := range map[int64]string{
			1: "server 1 is not connected",
			6: "server 6 is an observer",
			9: "server 9 is not a member; the voters are [1 2 3 4 5]",
		} {
			_, err := running.HandOver(t.Context(), to)
			r, refused := errors.AsType[*control.Refusal](err)
			if !refused || r.Status != http.StatusUnprocessableEntity || !strings.Contains(r.Text, want) {
				t.Errorf("to %d: %v, want %q", to, err, want)
			}
		}
		if now := e.Server(3).Local().Health().Epoch; now != epoch {
			t.Errorf("the epoch went from %d to %d", epoch, now)
		}

		_, err = adminOf(sites[1]).HandOver(t.Context(), 2)
		if err == nil || !strings.Contains(err.Error(), "the leader is server 3") {
			t.Errorf("at a follower: %v", err)
		}
		e.Stop(3)
		if got := e.Leader(); got != 5 {
			t.Errorf("after the refusals, SIGTERM made server %d the leader", got)
		}
	})
}
