// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"cmp"
	"slices"
	"time"

	"paddock/internal/consensus/peernet"
)

// Observer describes the link to an observer that this server keeps up to date.
type Observer struct {
	Sid                int64
	Peer               string
	Since              time.Time
	Received, Requests int // all its packets; those that are requests
	peernet.Output
}

// Observers returns the observers that learn from this server, by sid.
func (d *Driver) Observers() (list []Observer) {
	d.view.mu.Lock()
	defer d.view.mu.Unlock()
	for link, l := range d.view.learners {
		if l.observer && l.synced {
			list = append(list, Observer{l.sid, l.peer.String(), l.since, l.packets, l.requests, d.links.Output(link)})
		}
	}
	slices.SortFunc(list, func(x, y Observer) int { return cmp.Compare(x.Sid, y.Sid) })
	return list
}

// ResetObservers resets the counts that Observers returns.
func (d *Driver) ResetObservers() {
	d.view.mu.Lock()
	defer d.view.mu.Unlock()
	for link, l := range d.view.learners {
		if l.observer {
			l.packets, l.requests = 0, 0
			d.links.ResetOutput(link)
		}
	}
}
