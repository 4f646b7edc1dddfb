// SPDX-License-Identifier: Apache-2.0

package audit

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/security/acl"
	"paddock/proto"
)

func TestWhenALineIsDue(t *testing.T) {
	anonymous := []acl.ID{{Scheme: "ip", ID: "::1"}}
	bob := append(slices.Clip(anonymous), acl.ID{Scheme: "sasl", ID: "bob"})
	var m Mark
	for _, c := range []struct {
		name   string
		ids    []acl.ID
		minute time.Duration
		want   bool
	}{
		{"the first change", anonymous, 0, true},
		{"the second", anonymous, 1, false},
		{"after a login", bob, 2, true},
		{"within the hour", bob, 61, false},
		{"after an hour", bob, 62, true},
		{"after the repetition", bob, 63, false},
	} {
		if got := m.Due(c.ids, c.minute*time.Minute); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestOneAddressCannotFillTheMainFile(t *testing.T) {
	var main, busy bytes.Buffer
	l, txn := NewClientLog(&main, &busy), &proto.Txn{Session: 7, Zxid: 9}
	long := []proto.ClientInfo{{Scheme: "digest", User: strings.Repeat("x", 10_000)}}
	for port := range 1000 {
		l.Record(txn, fmt.Sprint("127.0.0.1:", port), long, time.Duration(port)*time.Second)
	}
	if lines := strings.Count(main.String()+busy.String(), "\n"); main.Len() > hourlyShare+1024 || lines != 1000 {
		t.Errorf("the main file has %d bytes, and both have %d lines", main.Len(), lines)
	}
	main.Reset()
	l.Record(txn, "127.0.0.2:1", nil, time.Hour-1)
	l.Record(txn, "127.0.0.1:1", nil, time.Hour)
	if strings.Count(main.String(), "\n") != 2 {
		t.Errorf("another address, and the next hour: the main file has %q", &main)
	}
}

func BenchmarkClientLog(b *testing.B) {
	l, ids := NewClientLog(io.Discard, io.Discard), []proto.ClientInfo{{Scheme: "ip", User: "127.0.0.1"}, {Scheme: "sasl", User: "bob"}}
	for b.Loop() {
		l.Record(&proto.Txn{Session: 1 << 56, Zxid: 1 << 32}, "127.0.0.1:40000", ids, 0)
	}
}
