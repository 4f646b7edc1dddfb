// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"fmt"
	"strings"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
)

// A Summary describes a history to a person who must choose one.
type Summary struct {
	Name          string
	Begun         string // a time
	LastRun, Last string // a time and a zxid; "unknown" if no chain has a manifest
	Chains        int
	Bytes         int64
}

// Histories returns the histories in s, and fails if s has no chain.
func Histories(ctx context.Context, s store.Store) (all []Summary, err error) {
	t, err := survey(ctx, s)
	if err != nil {
		return nil, err
	}
	if len(t.histories) == 0 {
		return nil, fmt.Errorf("%s has no backups", t.top)
	}
	for _, h := range t.histories {
		all = append(all, h.summary())
	}
	return all, nil
}

func (h *history) summary() Summary {
	chains := chainsOf(h.lines...)
	s := Summary{Name: h.name(), Begun: past.Stamp(chains[0].begun.UnixMilli()), LastRun: "unknown", Last: "unknown", Chains: len(chains)}
	if chains[0].begun.IsZero() {
		s.Begun = "unknown"
	}
	for _, c := range chains {
		for _, o := range c.objects {
			s.Bytes += o.Size
		}
	}
	if head := h.last().head; head != nil {
		s.LastRun = past.Stamp(head.Time.UnixMilli())
		s.Last = head.Last.String()
	}
	return s
}

// describe returns a line of text for each history.
func describe(histories []*history) string {
	var text strings.Builder
	for _, h := range histories {
		s := h.summary()
		fmt.Fprintf(&text, "\n  series=%s begun=%s last_run=%s last=%s chains=%d bytes=%d",
			s.Name, s.Begun, s.LastRun, s.Last, s.Chains, s.Bytes)
		if h.last().archived() {
			text.WriteString(" (archived and unreadable, so it may belong to the same ensemble)")
		}
	}
	return text.String()
}
