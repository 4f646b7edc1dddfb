// SPDX-License-Identifier: Apache-2.0

package audit

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"

	"paddock/internal/observe/logging"
	"paddock/proto"
)

// A Caller is a person or a program for whom a console has written. Login is "" for one without a name.
type Caller struct{ Login, Address string }

// A Write is a request that a console has sent for a caller.
type Write struct {
	Caller
	Ensemble string
	Request  string // the route, such as "POST /api/v1/delete"
	Op       proto.OpCode
	Path     string
	Session  proto.SessionID
	Zxid     proto.Zxid // 0 if the reply was lost
}

// A WriteLog records what no server knows: which of the callers that share a console's session has
// made a transaction (docs/recovery/history.md#who-made-a-change). The zero value has no file, and is
// ready for concurrent use.
type WriteLog struct {
	file io.Writer

	mu            sync.Mutex
	recent, older map[transaction]Caller
}

// A transaction has its session, because a zxid alone also occurs in other ensembles.
type transaction struct {
	session int64
	zxid    proto.Zxid
}

// keptWrites is the least number of transactions that a WriteLog remembers. Its files hold about as many.
const keptWrites = 50_000

// WriteLogFiles returns the rotation of a write log at path.
func WriteLogFiles(path string) logging.Rotation {
	return logging.Rotation{Path: path, MaxSize: 4 << 20, Backups: 3}
}

// ContinueWriteLog returns a WriteLog that remembers the files at path, and appends to file, which must not block.
func ContinueWriteLog(path string, file io.Writer) (*WriteLog, error) {
	var earlier Sessions
	if _, err := earlier.ReadRotated(context.Background(), path); err != nil {
		return nil, err
	}
	info, err := os.Stat(path)
	if err == nil && info.Size() > 0 && len(earlier.callers) == 0 { // the rotation would remove it in the end
		return nil, fmt.Errorf("%s exists, but was not written by --write-log", path)
	}
	return &WriteLog{file: file, older: earlier.callers}, nil
}

// Record remembers w, and writes its line to log and to the file.
func (l *WriteLog) Record(log *slog.Logger, w Write) {
	fields := []field{{"login", w.Login}, {"address", w.Address}, {"ensemble", w.Ensemble}, {"request", w.Request},
		{"op", w.Op.String()}, {"path", w.Path}, {"session", w.Session.String()}}
	if w.Zxid == 0 {
		fields = append(fields, field{"result", "unknown"})
	} else {
		fields = append(fields, field{"zxid", w.Zxid.String()})
		l.remember(transaction{int64(w.Session), w.Zxid}, w.Caller)
	}
	var attrs []any
	for _, f := range fields {
		if f.value != "" {
			attrs = append(attrs, f.key, f.value[:min(len(f.value), valueMax)])
		}
	}
	log.Info("write", attrs...)
	if l.file != nil {
		l.file.Write(jsonLine("INFO", "write", fields))
	}
}

func (l *WriteLog) remember(t transaction, by Caller) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.recent) == keptWrites {
		l.older, l.recent = l.recent, nil
	}
	if l.recent == nil {
		l.recent = map[transaction]Caller{}
	}
	l.recent[t] = by
}

// Caller returns for whom the console has made a transaction, if the log remembers it.
func (l *WriteLog) Caller(session int64, z proto.Zxid) (Caller, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	by, ok := l.recent[transaction{session, z}]
	if !ok {
		by, ok = l.older[transaction{session, z}]
	}
	return by, ok
}
