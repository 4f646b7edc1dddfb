// SPDX-License-Identifier: Apache-2.0

package audit

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/observe/logging"
	"paddock/proto"
)

func TestWriteLogOutlastsARestart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "writes")
	start := func() *WriteLog {
		small := logging.Rotation{Path: path, MaxSize: 1, Backups: 3} // each line has a file of its own
		l, err := ContinueWriteLog(path, logging.NewLazyFile(small, func(err error) { t.Error(err) }))
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	var text strings.Builder
	log := slog.New(slog.NewTextHandler(&text, nil))
	alice, forger := Caller{"alice", "10.0.0.1:5"}, Caller{"digest:x\",\"login\":\"alice\n", "10.0.0.2:5"}
	l := start()
	l.Record(log, Write{Caller: alice, Op: proto.OpSetData, Session: 7, Zxid: 1})
	l.Record(log, Write{Caller: forger, Op: proto.OpSetData, Session: 7, Zxid: 2})
	l.Record(log, Write{Caller: alice, Op: proto.OpSetData, Session: 7})
	if !strings.HasSuffix(text.String(), "op=setData session=0x7 result=unknown\n") || strings.Count(text.String(), "\n") != 3 {
		t.Errorf("the log has:\n%s", text.String())
	}

	l = start()
	for id, want := range map[transaction]Caller{{7, 1}: alice, {7, 2}: forger, {7, 3}: {}, {8, 1}: {}} {
		if got, _ := l.Caller(id.session, id.zxid); got != want {
			t.Errorf("%v is by %q, want %q", id, got, want)
		}
	}
}

func TestWriteLogForgetsTheOldest(t *testing.T) {
	var l WriteLog
	const last = 2*keptWrites + 1
	for z := range proto.Zxid(last) {
		l.remember(transaction{7, z + 1}, Caller{Login: "alice"})
	}
	for z, want := range map[proto.Zxid]bool{1: false, last - keptWrites: true, last: true} {
		if _, known := l.Caller(7, z); known != want {
			t.Errorf("%v is known: %v", z, known)
		}
	}
}
