// SPDX-License-Identifier: Apache-2.0

package treefile

import (
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/sys/memlimit"
	"paddock/proto"
)

// Inspect fills t from files that a server may be using, as storage.Source.Load does, unless memory runs low.
// If the tree differs from the digests in the files, differs holds log attributes that say where.
func Inspect(src *storage.Source, until proto.Zxid, t *tree.Tree, memory *memlimit.Guard) (rec storage.Recovered, differs []any, err error) {
	s := &sink{Loader: t.Load()}
	defer s.Close()
	rec, err = src.Load(guardedSink{s, memory}, until)
	s.Done(max(rec.LastZxid, rec.ContentZxid))
	if memory.Err() != nil { // good files have seemed unreadable
		return storage.Recovered{}, nil, memory.Err()
	}
	return rec, s.differs, err
}

type guardedSink struct {
	*sink
	memory *memlimit.Guard
}

func (s guardedSink) LoadNode(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	if err := s.memory.Check(); err != nil {
		return err
	}
	return s.sink.LoadNode(path, data, aclKey, st)
}

func (s guardedSink) Replay(t *proto.Txn) error {
	if err := s.memory.Check(); err != nil {
		return err
	}
	return s.sink.Replay(t)
}
