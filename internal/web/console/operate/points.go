// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"context"
	"slices"
	"sync"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/web/console/api"
)

const (
	keepPoints = time.Hour
	// recordEvery is the time between two points while no page asks. It is shorter than usage.Linger, or no point would have rates.
	recordEvery = 10 * time.Second
)

// A point is what the charts show of one overview.
type point struct {
	Time    time.Time     `json:"time"`
	Members []memberPoint `json:"members"` // those that have served clients
}

type memberPoint struct {
	Address     string      `json:"address"`
	Connections usage.Value `json:"connections"`
	Requests    usage.Value `json:"requests_per_second"`
	LatencyMs   usage.Value `json:"latency_ms"`
	FlushMs     usage.Value `json:"flush_ms"`
}

// A timeline holds the points of the last hour. Overviews are shared, so these are 4,000 at most.
type timeline struct {
	mu     sync.Mutex
	points []point // the oldest first
}

func (t *timeline) add(v overview) {
	p := point{Time: v.Time, Members: []memberPoint{}}
	for _, m := range v.Members {
		if m.Mode != "" {
			p.Members = append(p.Members, memberPoint{m.Addr, m.Connections, m.Requests, m.LatencyMs, m.FlushMs})
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.points = slices.DeleteFunc(t.points, func(old point) bool {
		age := p.Time.Sub(old.Time)
		return age > keepPoints || age <= 0 // the clock may have been set back
	})
	t.points = append(t.points, p)
}

func (t *timeline) after(moment time.Time) []point {
	t.mu.Lock()
	defer t.mu.Unlock()
	first := slices.IndexFunc(t.points, func(p point) bool { return p.Time.After(moment) })
	if first < 0 {
		return []point{}
	}
	return slices.Clone(t.points[first:])
}

// Record takes points of an ensemble until ctx ends, so that its charts are not empty when somebody comes to look.
func (o *Operator) Record(ctx context.Context, e *api.Ensemble) {
	s := o.of(e)
	for ctx.Err() == nil {
		s.overview.get(ctx, freshFigures, s.takeOverview) // a failure leaves a gap in the charts
		select {
		case <-time.After(recordEvery):
		case <-ctx.Done():
		}
	}
}

func (o *Operator) listPoints(c *api.Call) error {
	var after time.Time
	if text := c.Query("after"); text != "" && after.UnmarshalText([]byte(text)) != nil {
		return api.BadRequest("after must be a time such as 2026-01-31T12:00:00Z")
	}
	return c.JSON(map[string][]point{"points": o.of(c.Ensemble).points.after(after)})
}
