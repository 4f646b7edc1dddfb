// SPDX-License-Identifier: Apache-2.0

package owner

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/sys/userdir"
)

// ends is a connection as one of its ends sees it.
type ends struct {
	net.Conn
	own, peer string
}

func (e ends) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(e.own)) }
func (e ends) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(e.peer)) }

const clientAddr, serverAddr = "127.0.0.1:40000", "127.0.0.1:8080"

var atClient, atServer = ends{own: clientAddr, peer: serverAddr}, ends{own: serverAddr, peer: clientAddr}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newDataDir has a path that is too long for a socket, and for the older calls of Windows.
func newDataDir(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), strings.Repeat("long", 40), strings.Repeat("path", 40))
	must(t, os.MkdirAll(filepath.Join(dir, "version-2"), 0o755))
	return dir
}

func TestAProofCountsOnceAndLeavesNothing(t *testing.T) {
	dir := newDataDir(t)
	v := NewVerifier(dir)
	token, withdraw, err := Prove(dir, atClient)
	must(t, err)
	defer withdraw()
	files, _ := os.ReadDir(filepath.Join(dir, "version-2"))
	if len(files) != 1 || strings.Contains(files[0].Name(), token) || v.Verify(files[0].Name(), atServer) {
		t.Errorf("a copy of the directory gives the token away: %v", files)
	}
	if !v.Verify(token, ends{own: "[::ffff:127.0.0.1]:8080", peer: clientAddr}) {
		t.Error("the proof is refused")
	}
	if files, _ = os.ReadDir(filepath.Join(dir, "version-2")); len(files) > 0 || v.Verify(token, atServer) {
		t.Errorf("the proof counts again, or has left %v", files)
	}
}

func TestWhatProvesNothing(t *testing.T) {
	type attempt struct {
		Verifier
		token, path string
		conn        ends
	}
	for name, spoil := range map[string]func(*testing.T, *attempt){
		"no token":                      func(_ *testing.T, a *attempt) { a.token = "" },
		"another token":                 func(_ *testing.T, a *attempt) { a.token += "A" },
		"another connection":            func(_ *testing.T, a *attempt) { a.conn.peer = "127.0.0.1:40001" },
		"another port":                  func(_ *testing.T, a *attempt) { a.conn.own = "127.0.0.1:8081" },
		"another server's files":        func(t *testing.T, a *attempt) { a.Verifier = NewVerifier(newDataDir(t)) },
		"the file of another user":      func(_ *testing.T, a *attempt) { a.users = []string{"somebody else"} },
		"a withdrawn proof":             func(t *testing.T, a *attempt) { must(t, os.Remove(a.path)) },
		"a proof from before the start": func(_ *testing.T, a *attempt) { a.Verifier = NewVerifier(a.DataDir) },
		"a renamed empty file of the server": func(t *testing.T, a *attempt) {
			empty := filepath.Join(a.DataDir, "initialize")
			must(t, os.WriteFile(empty, nil, 0o644))
			must(t, os.Rename(empty, a.path))
		},
		"the renamed proof of another connection": func(t *testing.T, a *attempt) {
			a.conn.peer = "127.0.0.1:40001"
			must(t, os.Rename(a.path, proofFor(a.DataDir, a.token, a.conn.RemoteAddr(), a.conn.LocalAddr()).path))
		},
		"a host that shares the files": func(t *testing.T, a *attempt) {
			a.conn = ends{own: "192.0.2.1:8080", peer: "192.0.2.2:40000"}
			p := proofFor(a.DataDir, a.token, a.conn.RemoteAddr(), a.conn.LocalAddr())
			must(t, os.Rename(a.path, p.path))
			must(t, userdir.SetTime(p.path, p.modified))
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := attempt{Verifier: NewVerifier(newDataDir(t)), conn: atServer}
			var err error
			a.token, _, err = Prove(a.DataDir, atClient)
			must(t, err)
			a.path = proofFor(a.DataDir, a.token, atClient.LocalAddr(), atClient.RemoteAddr()).path
			spoil(t, &a)
			if a.Verify(a.token, a.conn) {
				t.Error("it is accepted")
			}
		})
	}
}

func TestAProofCountsWhereTimesAreCoarse(t *testing.T) {
	for name, unit := range map[string]time.Duration{"NTFS": 100, "exFAT": 10 * time.Millisecond, "FAT": 2 * time.Second} {
		v := NewVerifier(newDataDir(t))
		token, _, err := Prove(v.DataDir, atClient)
		must(t, err)
		p := proofFor(v.DataDir, token, atClient.LocalAddr(), atClient.RemoteAddr())
		must(t, userdir.SetTime(p.path, p.modified.Truncate(unit)))
		if !v.Verify(token, atServer) {
			t.Errorf("%s: the proof is refused", name)
		}
	}
}

func TestProveWritesOnlyBesideALocalServer(t *testing.T) {
	if _, _, err := Prove(newDataDir(t), ends{own: "192.0.2.2:40000", peer: "192.0.2.1:8080"}); !errors.Is(err, ErrOtherHost) {
		t.Errorf("for another host: %v", err)
	}
	if _, _, err := Prove(t.TempDir(), atClient); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("in a directory without data: %v", err)
	}
}
