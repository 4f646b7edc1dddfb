// SPDX-License-Identifier: Apache-2.0

package stream

import (
	"context"
	"errors"

	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/znode"
	"paddock/proto"
	"paddock/zk"
)

// sendState reads the znodes one after the other, while the feed collects the changes. Only its
// last event can have an exact id, so a caller that leaves earlier gets the state again.
func (s *stream) sendState(f *feed, lost string) error {
	ctx, exact := s.Context(), f.tail != nil
	start, err := visible.Now(ctx, f.client)
	if err != nil {
		return err
	}
	id := inexactID(start)
	if lost != "" {
		s.write(encode("reset", id, message{Message: lost}))
	}
	s.at, s.exact, s.ahead = position{zxid: start}, exact, map[string]proto.Zxid{}
	err = f.readState(ctx, func(state *frame) error {
		if s.write(state.text); state.at.zxid > start {
			s.ahead[state.path] = state.at.zxid
		}
		return s.err
	})
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return err
	}
	if exact {
		id = s.at.String()
	}
	s.write(encode("synced", id, synced{start.String(), exact}))
	return s.err
}

func (f *feed) readState(ctx context.Context, each func(*frame) error) error {
	if !f.recursive {
		state, err := f.sharedState(ctx)
		if err != nil {
			return err
		}
		return each(state)
	}
	return subtree.Walk(ctx, f.client, f.path, subtree.Reading{Data: true}, func(n *subtree.Node) error {
		if n.Denied != nil {
			return nil
		}
		return each(stateFrame(n.Path, n.Data, n.Stat))
	})
}

// sharedState keeps a thousand streams that begin together from holding a thousand copies of a value.
func (f *feed) sharedState(ctx context.Context) (*frame, error) {
	_, stat, err := f.client.GetACL(ctx, f.path)
	if err != nil {
		return nil, err
	}
	f.reading.Lock()
	defer f.reading.Unlock()
	if f.state == nil || stat.Mzxid > f.stateStat.Mzxid || stat.Aversion != f.stateStat.Aversion {
		data, stat, err := f.client.Get(ctx, f.path)
		if err != nil {
			return nil, err
		}
		f.state, f.stateStat = stateFrame(f.path, data, stat), stat
	}
	return f.state, nil
}

func stateFrame(path string, data []byte, stat zk.Stat) *frame {
	z := stat.Mzxid
	return &frame{position{zxid: z}, path, encode("state", inexactID(z), event{path, znode.DataOf(data), z.String()})}
}
