// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/server/replica"
	"paddock/proto"
)

// disk is the goroutine that runs the peer's disk operations, in order. The next operations
// queue up during a flush, and adjacent appends share the next one.
type disk struct {
	store       *storage.Store
	snapshotter *replica.Snapshotter
	flush       replica.Flush
	budget      *budget
	saved       func(ops uint64)   // reports that the first ops operations are durable
	applied     func()             // waits until the tree has every decided transaction
	eldest      func() lineage.Txn // of the tree
	inDoubt     func() bool        // the tree may be wrong
	fail        func(error)        // called at most once; the disk does nothing afterwards

	tasks *queue[diskTask]
	ended sync.WaitGroup
	began atomic.Int64 // the present task, in ns from started; 0 if there is none

	synced atomic.Bool // the peer is in the broadcast stage; the loop sets it

	started time.Time

	// Owned by the goroutine.
	ops   uint64 // operations done
	batch storage.Batch
}

// diskTask is either an operation of the peer or a function. Only operations count for saved.
type diskTask struct {
	op     zab.DiskOp
	run    func() error
	queued time.Time // of an operation
}

// writeBytes bounds the buffer for one write. A longer run of appends is written in pieces.
const writeBytes = 8 << 20

func (d *disk) start() {
	d.tasks, d.started = newQueue[diskTask](), time.Now()
	d.ended.Go(d.work)
}

// put queues an operation.
func (d *disk) put(op zab.DiskOp) {
	d.budget.add(entryBytes(op.Append))
	d.tasks.put(diskTask{op: op, queued: time.Now()})
}

// then queues a function behind all operations so far.
func (d *disk) then(run func()) { d.must(func() error { run(); return nil }) }

// must is like then, but an error of run stops the disk.
func (d *disk) must(run func() error) { d.tasks.put(diskTask{run: run}) }

func (d *disk) work() {
	var tasks []diskTask
	var entries int // to append, in tasks
	gather := func() int {
		before := len(tasks)
		tasks = d.tasks.take(tasks)
		for _, t := range tasks[before:] {
			entries += len(t.op.Append)
		}
		return entries
	}
	for range d.tasks.ready {
		d.flush.Gather(gather, d.tasks.ready)
		gather()
		for rest := tasks; len(rest) > 0; {
			d.began.Store(max(1, int64(time.Since(d.started))))
			n, err := d.do(rest)
			d.began.Store(0)
			if err != nil {
				d.fail(err)
				return
			}
			rest = rest[n:]
		}
		clear(tasks)
		tasks, entries = tasks[:0], 0
	}
}

// hangs reports whether the present task has taken longer than limit because one call has. A task
// with many calls, such as a snapshot, may take any time.
func (d *disk) hangs(limit time.Duration) bool {
	began := d.began.Load()
	return began != 0 && time.Since(d.started)-time.Duration(began) > limit && d.store.Watcher().Blocked() > limit
}

// do makes the first tasks durable and returns how many.
func (d *disk) do(tasks []diskTask) (n int, err error) {
	op := &tasks[0].op
	n = 1
	switch {
	case tasks[0].run != nil:
		return n, tasks[0].run()
	case op.Append != nil:
		n, err = d.append(tasks)
	case op.AcceptedEpoch != nil:
		err = d.store.WriteEpoch(storage.AcceptedEpoch, *op.AcceptedEpoch)
	case op.CurrentEpoch != nil:
		err = d.store.WriteEpoch(storage.CurrentEpoch, *op.CurrentEpoch)
	case op.Lineage != nil:
		err = d.store.WriteLineage(*op.Lineage)
	case op.Snapshot:
		d.applied()
		err = d.saveTree(op.Truncate)
	}
	if err == nil {
		d.ops += uint64(n)
		d.saved(d.ops)
	}
	return n, err
}

// saveTree writes a leader's tree as a snapshot. The lineage file must describe it before a restart.
func (d *disk) saveTree(truncate *proto.Zxid) error {
	if err := d.snapshotter.Save(truncate); err != nil {
		return err
	}
	return d.store.DescribeTree(d.eldest())
}

// append logs the appends that tasks begin with.
func (d *disk) append(tasks []diskTask) (n int, err error) {
	log := d.store.Log()
	total, bytes, began := 0, 0, time.Now()
	for n < len(tasks) && tasks[n].op.Append != nil {
		for _, e := range tasks[n].op.Append {
			if len(d.batch.Buf) > writeBytes {
				if err := log.AppendSync(&d.batch); err != nil {
					return n, err
				}
				d.batch.Reset()
			}
			d.batch.AddPayload(e.Zxid, e.Data)
		}
		total += len(tasks[n].op.Append)
		bytes += entryBytes(tasks[n].op.Append)
		n++
	}
	if err := log.AppendSync(&d.batch); err != nil {
		return n, err
	}
	d.batch.Reset()
	d.budget.add(-bytes)
	d.store.Meters().Logged(total, tasks[0].queued, began, time.Now())
	d.snapshotter.Logged(d.synced.Load() && !d.inDoubt())
	return n, nil
}

// close finishes the queued tasks and ends the goroutine. It does not close the log.
func (d *disk) close() {
	d.tasks.close()
	d.ended.Wait()
}
