// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"time"

	"paddock/internal/ops/subtree"
	"paddock/proto"
	"paddock/zk"
)

// No request sets a version or a counter. A version rises with each setData, and a counter with
// each new child. The child with this name is deleted in the transaction that creates it.
const scratchName = ".paddock-undo"

// A piece is the part of a job that is in one transaction. It never leaves interim data behind.
type piece struct {
	job         *job
	create      bool
	sets, skips int
	version     int32 // before the piece
}

// schedule divides the jobs into transactions.
func (p *Plan) schedule(ctx context.Context) error {
	total := 0
	for _, j := range p.jobs {
		j.skips = max(0, j.behind-j.newChildren)
		if err := p.ids.widen(j); err != nil {
			return err
		}
		total += j.whole().size()
	}
	room := 0
	for _, j := range p.jobs {
		if total > p.MaxRequest {
			// Clients can see the znode before its children are back, so the counter cannot wait for them.
			j.skips = j.behind
			if err := p.ids.widen(j); err != nil {
				return err
			}
		}
		pieces := j.whole().split(p.MaxRequest)
		if len(pieces) > 1 && pieces[1].skips > 0 {
			if err := p.guardCounter(ctx, j); err != nil {
				return err
			}
			pieces = j.whole().split(p.MaxRequest) // the ACL may have grown
		}
		for _, next := range pieces {
			if next.size() > room {
				p.batches, room = append(p.batches, nil), p.MaxRequest
			}
			last := &p.batches[len(p.batches)-1]
			*last, room = append(*last, next), room-next.size()
		}
	}
	return nil
}

func (j *job) whole() piece { return piece{j, j.create, j.sets, j.skips, j.have.Stat.Version} }

// split returns pieces of at most limit bytes, unless one write is larger. The counter comes first.
func (p piece) split(limit int) (pieces []piece) {
	j := p.job
	if j.remove {
		return []piece{p}
	}
	for p.size() > 0 {
		next := piece{job: j, create: p.create, version: p.version}
		room := limit - next.size()
		next.skips = min(p.skips, max(0, room/j.skipSize()))
		if next.create && j.hasKey() {
			next.skips = max(next.skips, 1) // see nameKey
		}
		if room -= next.skips * j.skipSize(); !next.create {
			room -= len(j.data)
		}
		next.sets = min(p.sets, max(0, room/subtree.OpSize(j.path, nil)))
		switch {
		case next.size() > 0:
		case p.skips > 0:
			next.skips = 1
		default:
			next.sets = 1
		}
		pieces = append(pieces, next)
		p = piece{j, false, p.sets - next.sets, p.skips - next.skips, p.version + int32(next.sets)}
	}
	return pieces
}

// size returns an upper bound for the bytes of the piece in a request.
func (p piece) size() int {
	const ttlBytes = 8
	j := p.job
	n := p.sets*subtree.OpSize(j.path, nil) + p.skips*j.skipSize()
	if p.create || j.remove {
		n += subtree.OpSize(j.path, j.interimACL) + ttlBytes
	}
	if p.create || p.sets > 0 {
		n += len(j.data)
	}
	return n
}

func (j *job) scratch() string { return subtree.Join(j.path, scratchName) }

func (j *job) skipSize() int {
	return subtree.OpSize(j.scratch(), zk.OpenACL) + subtree.OpSize(j.scratch(), nil)
}

func (p piece) appendOps(ops []zk.Op) []zk.Op {
	j := p.job
	// Only the last write needs the data: no client sees the inside of a transaction.
	dataOf := func(write int) []byte {
		if write < p.sets {
			return []byte{}
		}
		return j.data
	}
	switch ttl, hasTTL := proto.OwnerTTL(j.owner); {
	case j.remove:
		ops = append(ops, zk.DeleteOp(j.path, p.version))
	case !p.create:
	case j.owner == proto.ContainerOwner:
		ops = append(ops, zk.CreateContainerOp(j.path, dataOf(0), j.interimACL))
	case hasTTL:
		ops = append(ops, zk.CreateTTLOp(j.path, dataOf(0), j.interimACL, 0, time.Duration(ttl)*time.Millisecond))
	default:
		ops = append(ops, zk.CreateOp(j.path, dataOf(0), j.interimACL, 0))
	}
	for i := range p.sets {
		ops = append(ops, zk.SetOp(j.path, dataOf(i+1), p.version+int32(i)))
	}
	for range p.skips {
		ops = append(ops, zk.CreateOp(j.scratch(), nil, zk.OpenACL, 0), zk.DeleteOp(j.scratch(), 0))
	}
	return ops
}
