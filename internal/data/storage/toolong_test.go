// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bufio"
	"bytes"
	"errors"
	"strings"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// setData sets the data of a znode to size bytes.
func setData(z proto.Zxid, size int) *proto.Txn {
	return &proto.Txn{Zxid: z, Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/n1", Data: bytes.Repeat([]byte("x"), size)}}
}

// TestLoweredMaxBuffer: a directory that was written with a larger jute.maxbuffer is not
// damaged. The error names the value that does, which is that of the longest record, and
// nothing on disk has changed.
func TestLoweredMaxBuffer(t *testing.T) {
	const limit = 4000
	for _, c := range []struct {
		name string
		fill func(s *Store)
	}{
		{"one log", func(s *Store) {
			logTxns(t, s, testTxn(1), setData(2, 5000), testTxn(3), setData(4, 9000), testTxn(5))
		}},
		{"the longest is in a later log", func(s *Store) {
			logTxns(t, s, testTxn(1), setData(2, 5000))
			s.Log().Roll()
			logTxns(t, s, testTxn(3))
			s.Log().Roll()
			logTxns(t, s, setData(4, 9000))
		}},
		{"a snapshot, and a log after it", func(s *Store) {
			logTxns(t, s, testTxn(1), setData(2, 5000))
			s.Log().Roll()
			snapshotOf(t, s, 2, 5000)
			logTxns(t, s, setData(3, 9000))
		}},
		{"a snapshot alone", func(s *Store) {
			logTxns(t, s, testTxn(1))
			snapshotOf(t, s, 1, 5000, 9000-20, 6000) // a transaction's data lies between other fields
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := vfs.NewMem()
			s := started(t, testOptions(m))
			c.fill(s)
			s.Close()
			before := fingerprint(t, m)
			o := testOptions(m)
			o.MaxBuffer = limit
			_, err := mustOpen(t, o).Recover(newMapTree())
			var long *TooLongError
			if !errors.As(err, &long) || long.Size < 8900 || long.Size > 9100 {
				t.Fatalf("%v, want a record of about 9000 bytes", err)
			}
			for _, bad := range []string{"damage", "empty", "restore", "remove"} {
				if strings.Contains(err.Error(), bad) {
					t.Errorf("%q speaks of %q", err, bad)
				}
			}
			if after := fingerprint(t, m); after != before {
				t.Errorf("changed:\n%s\nbefore:\n%s", after, before)
			}
			o.MaxBuffer = long.Size
			if r, err := mustOpen(t, o).Recover(newMapTree()); err != nil || len(r.Skipped) > 0 {
				t.Errorf("with the value that was named: %+v, %v", r, err)
			}
		})
	}
}

func logTxns(t *testing.T, s *Store, txns ...*proto.Txn) {
	t.Helper()
	var b Batch
	for _, x := range txns {
		b.Add(x)
	}
	if err := s.Log().AppendSync(&b); err != nil {
		t.Fatal(err)
	}
}

// snapshotOf writes a snapshot with znodes of these sizes.
func snapshotOf(t *testing.T, s *Store, z proto.Zxid, sizes ...int) {
	t.Helper()
	w, err := s.CreateSnapshot(z)
	if err != nil {
		t.Fatal(err)
	}
	writeZnodes(t, w, sizes...)
	if _, _, err := w.Finish(z, nil); err != nil {
		t.Fatal(err)
	}
}

func writeZnodes(t *testing.T, w treeTaker, sizes ...int) {
	t.Helper()
	w.Sessions(0, func(func(int64, int32) bool) {})
	w.ACLs(0, func(func(int64, []proto.ACL) bool) {})
	err := w.Node(nil, nil, -1, &proto.StatPersisted{})
	for i, size := range sizes {
		err = errors.Join(err, w.Node([]byte{'/', 'n', byte('1' + i)}, make([]byte, size), -1, &proto.StatPersisted{}))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A leader's tree with large znodes is refused for that reason, and read to its end.
func TestLoweredMaxBufferOfALearner(t *testing.T) {
	var sent bytes.Buffer
	w := NewStreamWriter(&sent)
	writeZnodes(t, w, 10, 5000, 7000, 20)
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
	sent.WriteString("next")
	in := bufio.NewReader(&sent)
	_, err := ReadStream(in, 4000, newMapTree())
	if long := new(TooLongError); !errors.As(err, &long) || long.Size != 7000 || strings.Contains(err.Error(), "damage") {
		t.Errorf("%v, want 7000 bytes", err)
	}
	if rest, _ := in.Peek(4); string(rest) != "next" {
		t.Errorf("%q is left", rest)
	}
}

// A long entry counts only where its checksum says that it is one.
func TestDamagedLength(t *testing.T) {
	var b Batch
	for _, x := range []*proto.Txn{testTxn(1), setData(2, 5000), testTxn(3)} {
		b.Add(x)
	}
	whole := append(append([]byte{}, logHeader...), b.Buf...)
	for name, edit := range map[string]func(b []byte) []byte{
		"a byte of its data": func(b []byte) []byte { b[len(b)-1000]++; return b },
		"its length":         func(b []byte) []byte { b[bytes.Index(b, []byte("xxxx"))-44] ^= 0xff; return b },
		"truncated":          func(b []byte) []byte { return b[:len(b)-2000] },
	} {
		m := vfs.NewMem()
		if err := m.MkdirAll("/d", 0o755); err != nil {
			t.Fatal(err)
		}
		putFile(m, "/d/log", edit(bytes.Clone(whole)))
		_, err := ReadLog(m, "/d/log", 4000, func(Entry) error { return nil })
		if damage := new(CorruptError); !errors.As(err, &damage) || strings.Contains(err.Error(), "be wiped") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
