// SPDX-License-Identifier: Apache-2.0

package stream

import (
	"context"
	"fmt"
	"sync"

	"paddock/internal/ops/history/visible"
	"paddock/internal/web/console/api"
	"paddock/proto"
	"paddock/zk"
)

// maxBacklog bounds the bytes that wait for one stream. The streams of a feed share them.
const maxBacklog = visible.MaxBatch

// A topic is what the streams of a feed have in common.
type topic struct {
	client    *zk.Client
	path      string
	recursive bool
	tail      *tail // has the changes; if nil, the feed reads them from the server
}

// A hub holds a feed for each topic that has streams, and a reader of the logs for each ensemble.
type hub struct {
	mu    sync.Mutex
	feeds map[topic]*feed
	logs  map[*api.Ensemble]*logReader
}

// A feed finds the changes of a topic, on a goroutine of its own.
type feed struct {
	topic
	ensemble *api.Ensemble
	digests  []string
	cancel   context.CancelFunc
	users    int // the hub's mutex guards it

	begin sync.Once
	ready chan struct{}  // closed at the first restart
	scope *visible.Scope // of a feed with a tail; set before ready is closed

	reading   sync.Mutex // lets one stream at a time read the state of a single znode; guards the next two
	state     *frame     // the last one that was read
	stateStat zk.Stat

	mu    sync.Mutex
	boxes map[*box]bool
	at    proto.Zxid // if the feed has a tail, it has passed on the changes up to this one
	err   error      // that has ended it
}

// A box holds the frames for one stream. The feed's mutex guards its last three fields.
type box struct {
	wake chan struct{}

	frames []*frame
	size   int
	missed string // why frames are missing; the box then gets no more
}

func (h *hub) join(t topic, call *api.Call) *feed {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.feeds[t]
	if f == nil {
		ctx, cancel := context.WithCancel(context.Background())
		f = &feed{topic: t, ensemble: call.Ensemble, digests: call.Digests(), cancel: cancel, ready: make(chan struct{}), boxes: map[*box]bool{}}
		h.feeds[t] = f
		go func() {
			err := f.run(ctx)
			h.mu.Lock()
			h.forget(f)
			h.mu.Unlock()
			f.restart(err.Error(), err)
		}()
	}
	f.users++
	return f
}

func (h *hub) leave(f *feed) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if f.users--; f.users == 0 {
		f.cancel()
		h.forget(f)
	}
}

// forget lets the next stream start a new feed. The caller holds h.mu.
func (h *hub) forget(f *feed) {
	if h.feeds[f.topic] == f {
		delete(h.feeds, f.topic)
	}
}

func (f *feed) subscribe(ctx context.Context) (*box, error) {
	select {
	case <-f.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	b := &box{wake: make(chan struct{}, 1)}
	if f.err == nil {
		f.boxes[b] = true
	}
	return b, f.err
}

func (f *feed) unsubscribe(b *box) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.boxes, b)
}

// take empties b. If the feed has a tail, the stream then has all changes up to upTo. The error has ended the feed.
func (f *feed) take(b *box) (frames []*frame, upTo proto.Zxid, missed string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	frames, b.frames, b.size = b.frames, nil, 0
	return frames, f.at, b.missed, f.err
}

// publish passes on the frames up to a transaction.
func (f *feed) publish(frames []*frame, upTo proto.Zxid) {
	size := 0
	for _, fr := range frames {
		size += len(fr.text)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.at = max(f.at, upTo); len(frames) == 0 {
		return
	}
	for b := range f.boxes {
		if b.size > maxBacklog {
			f.drop(b, fmt.Sprintf("the client fell more than %d MiB behind the event stream", maxBacklog>>20))
		} else {
			b.frames, b.size = append(b.frames, frames...), b.size+size
			signal(b.wake)
		}
	}
}

// restart makes the feed go on after a gap, or end with err. Its streams must subscribe again.
func (f *feed) restart(why string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.err = err
	for b := range f.boxes {
		f.drop(b, why)
	}
	f.begin.Do(func() { close(f.ready) })
}

func (f *feed) drop(b *box, why string) {
	b.frames, b.missed = nil, why
	delete(f.boxes, b)
	signal(b.wake)
}

func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
