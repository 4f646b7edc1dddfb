// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/top"
	"paddock/internal/ops/znodes/space"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/web/console/api"
)

func (o *Operator) load(c *api.Call) error {
	sort := cmp.Or(c.Query("sort"), usage.Orders[0].Name)
	order := slices.IndexFunc(usage.Orders, func(o usage.Order) bool { return o.Name == sort })
	if order < 0 {
		return api.BadRequest("sort must be requests, latency, bytes, watches or ephemerals")
	}
	rows, err := c.Int("rows", 20, 1, usage.Listed)
	if err != nil {
		return err
	}
	s := o.of(c.Ensemble)
	frame, err := s.frame.get(c.Context(), freshFigures, func(ctx context.Context) (top.Frame, error) {
		r, err := s.members(ctx)
		if err != nil {
			return top.Frame{}, err
		}
		f := s.usage.at(s.Ensemble, r.Addrs()).Poll(ctx)
		f.Paths = below(s.Chroot(), f.Paths)
		return f, nil
	})
	if err != nil {
		return err
	}
	return c.JSON(frame.Top(usage.Orders[order], rows))
}

// below returns the rows of the paths in a chroot, as its clients name them.
func below(chroot string, all []usage.Row) (rows []usage.Row) {
	for _, row := range all {
		if rest, ok := strings.CutPrefix(row.Name, chroot); chroot == "" || ok && (rest == "" || rest[0] == '/') {
			row.Name = cmp.Or(rest, "/")
			rows = append(rows, row)
		}
	}
	return rows
}

const (
	widest   = 12                     // children of an area, by bytes and again by znodes
	progress = 500 * time.Millisecond // between two maps
)

type spaceLine struct {
	Area       space.Area `json:"area"`
	Unreadable int        `json:"unreadable"`
	Done       bool       `json:"done"`
	Error      *api.Error `json:"error,omitempty"`
}

// measureSpace sends the map so far while it walks, because a million znodes take a while.
func measureSpace(c *api.Call) error {
	root, err := c.Path()
	if err != nil {
		return err
	}
	depth, err := c.Int("depth", 2, 1, 3)
	if err != nil {
		return err
	}
	session, err := c.Session()
	if err != nil {
		return err
	}
	var line spaceLine
	m, sent, begun := space.NewMap(depth+1, widest), time.Now(), false
	send := func() error {
		c.W.Header().Set("Content-Type", "application/x-ndjson")
		line.Area, sent = m.Area(), time.Now()
		if err := json.NewEncoder(c.W).Encode(line); err != nil {
			return err
		}
		return c.Flush()
	}
	err = subtree.Walk(c.Context(), session, root, subtree.Reading{}, func(n *subtree.Node) error {
		if begun = true; n.Denied != nil {
			line.Unreadable++
		}
		if m.Add(n); time.Since(sent) < progress {
			return nil
		}
		return send()
	})
	if !begun {
		return c.ExplainNoAuth(session, err)
	}
	if line.Done = err == nil; err != nil {
		line.Error = api.ErrorOf(err)
	}
	send() // a failure means that the caller has left
	return nil
}
