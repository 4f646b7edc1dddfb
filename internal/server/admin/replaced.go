// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"slices"
	"time"

	"paddock/internal/data/storage"
)

// replaced returns the committed histories that the server has given up and still keeps.
func (a *Admin) replaced() []storage.ReplacedData {
	return slices.DeleteFunc(slices.Clone(a.src.Replaced()), func(k storage.ReplacedData) bool { return !k.Committed })
}

func (a *Admin) historyMetrics() []Metric {
	r := a.src.Reach()
	return []Metric{
		gauge("paddock_history_seconds", max(0, int64(time.Since(r.From).Seconds())), "seconds of history [retained](../operate/storage.md#retention)").onlyIf(!r.From.IsZero()),
		gauge("paddock_history_cut", oneIf(r.Cut), "1 if there is too little disk space for `autopurge.history`").alertIf("it is 1, and you rely on `undo`"),
		counter("paddock_data_repairs_total", a.src.Repairs().Count, "[repairs](../operate/storage.md#automatic-repair) of deleted or replaced data files").alertIf("it rises unexpectedly"),
		gauge("paddock_data_repair_failing", oneIf(a.src.Repairs().Err != nil),
			"1 if the last repair failed, so a restart can lose writes").alertIf("it stays 1"),
	}
}

// answersShut reports whether a word is answered although the digest keeps clients out. mntr must
// show that state.
func (a *Admin) answersShut(word string) bool { return word == "mntr" && a.health().Shut }

// serverState is the server_state of mntr.
func (a *Admin) serverState() string {
	if a.health().Shut {
		return "diverged"
	}
	return a.mode()
}

func (a *Admin) replacedMetrics() []Metric {
	h := a.health()
	flag := func(name string, is bool, doc string) Metric {
		return gauge(name, oneIf(is), "ensembles only: 1 if "+doc).onlyIf(h.Membership != nil)
	}
	// The counter never falls, so it matters only for mismatches that the digest check has not taken up.
	mismatches := a.src.Pipeline.Counts().DigestMismatches.Load()
	unresolved := mismatches > 0 && !h.DigestStatus.Copied && h.DigestStatus.Zxid <= 0
	return []Metric{
		flag("paddock_tree_differs", h.Shut || h.DigestStatus.Differs || unresolved,
			"there is a [digest mismatch](../operate/ensembles.md#inconsistent-data-digest-mismatch) with the leader").
			alertIf("it stays 1"),
		flag("paddock_tree_copied", h.DigestStatus.Copied, "the server has resynced after a digest mismatch; "+
			"after a second mismatch, it refuses to join").alertIf("it is 1"),
		gauge("paddock_replaced_histories", len(a.replaced()), "[copies of committed data](../operate/storage.md#replaced-data) that the server replaced in the last day and still keeps").
			alertIf("it rises without a restore"),
	}
}
