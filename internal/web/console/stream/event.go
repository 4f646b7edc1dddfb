// SPDX-License-Identifier: Apache-2.0

package stream

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/znodes/znode"
	"paddock/internal/web/console/api"
	"paddock/proto"
)

// A position is the place after a change. Its id is "0x1f", or "0x1f.2" inside a transaction.
type position struct {
	zxid proto.Zxid
	part int // the changes of that transaction so far; 0 is all
}

func (p position) String() string {
	if p.part == 0 {
		return p.zxid.String()
	}
	return fmt.Sprintf("%s.%d", p.zxid, p.part)
}

// inexactID is the id of an event from which a stream cannot go on. It only shows that the caller returns.
func inexactID(z proto.Zxid) string { return "~" + z.String() }

func parseID(id string) (p position, exact bool) {
	zxid, part, inside := strings.Cut(id, ".")
	z, err := past.ParseZxid(zxid)
	n, _ := strconv.Atoi(part)
	return position{z, n}, err == nil && (!inside || n > 0 && z.Counter() > 0)
}

func (p position) before(q position) bool {
	return p.zxid < q.zxid || p.zxid == q.zxid && cmp.Or(p.part, math.MaxInt) < cmp.Or(q.part, math.MaxInt)
}

// lastWhole returns the last transaction that is wholly before p.
func (p position) lastWhole() proto.Zxid {
	if p.part == 0 {
		return p.zxid
	}
	return p.zxid - 1
}

// The data of the events.
type (
	event struct {
		Path string `json:"path"`
		znode.Data
		Zxid string `json:"zxid,omitempty"`
	}
	synced struct {
		Zxid      string `json:"zxid"`
		Resumable bool   `json:"resumable"`
	}
	message struct {
		Message string `json:"message"`
		Code    string `json:"code,omitempty"` // of an error
	}
)

var comment = []byte(":\n\n")

// encode returns an event. JSON has no line ends, so no value can forge a field.
func encode(name, id string, data any) []byte {
	b := bytes.NewBufferString("event: " + name + "\n")
	if id != "" {
		b.WriteString("id: " + id + "\n")
	}
	b.WriteString("data: ")
	enc := json.NewEncoder(b)
	enc.SetEscapeHTML(false)
	enc.Encode(data) // it cannot fail for these types
	return append(b.Bytes(), '\n')
}

// A frame is an encoded change. It is immutable.
type frame struct {
	at   position
	path string
	text []byte
}

var eventNames = map[change.Op]string{change.Create: "create", change.SetData: "set", change.SetACL: "setAcl", change.Delete: "delete"}

func newFrame(op change.Op, path string, data []byte, at position, id string) *frame {
	e := event{Path: path}
	if op == change.Create || op == change.SetData {
		e.Data = znode.DataOf(data)
	}
	if at.zxid > 0 {
		e.Zxid = at.zxid.String()
	}
	return &frame{at, path, encode(eventNames[op], id, e)}
}

func framesOf(steps []visible.Step) (frames []*frame) {
	for _, s := range steps {
		at := position{s.Zxid, s.Index}
		id := at
		if s.Last {
			id.part = 0
		}
		frames = append(frames, newFrame(s.Op, s.Path, s.Data, at, id.String()))
	}
	return frames
}

// A writer sends events, and keeps the first error.
type writer struct {
	*api.Call
	begun bool
	err   error
}

func (w *writer) write(text []byte) {
	if !w.begun {
		w.begun = true
		w.W.Header().Set("Content-Type", "text/event-stream")
		w.W.Header().Set("X-Accel-Buffering", "no") // for nginx
		w.W.WriteHeader(http.StatusOK)
	}
	if w.err == nil {
		_, w.err = w.W.Write(text)
	}
}

func (w *writer) flush() error {
	if w.write(nil); w.err == nil {
		w.err = w.Flush()
	}
	return w.err
}

// end tells the caller of the error that ends the stream, and returns the result of the handler.
func (w *writer) end(err error) error {
	if !w.begun {
		return err
	}
	if w.Context().Err() == nil {
		w.write(encode("error", "", message{err.Error(), api.ErrorOf(err).Code}))
	}
	return nil
}
