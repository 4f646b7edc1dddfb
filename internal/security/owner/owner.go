// SPDX-License-Identifier: Apache-2.0

// Package owner lets a program prove to a server on its own host that it runs as root or as the
// server's user (docs/reference/admin-server.md#the-owner).
//
// The program creates an empty file among the server's snapshots. The file's name and its time of
// modification come from a hash of a random token and of both addresses of one connection. The
// program sends the token on that connection. The server looks at the file's owner and time, and
// removes the file.
//
// So the server keeps no key that a backup could copy or that a reader of its files could find.
// A proof counts once. It counts on no other connection, so a false server cannot pass it on.
package owner

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/sock"
	"paddock/internal/sys/userdir"
)

// Header is the field of an HTTP request that has the token.
const Header = "Paddock-Owner"

// Of returns the user of a file: a number, or a SID on Windows.
func Of(path string) (string, error) {
	user, _, err := ownerAndTime(path)
	return user, err
}

// ErrOtherHost means that a connection leaves this host.
var ErrOtherHost = errors.New("the server is on another host")

const proofPrefix = ".paddock.owner."

// A proof describes the file for one token on one connection.
type proof struct {
	path string // in version-2, because some servers may write nowhere else

	// The name alone would prove too little: a user who may write to the directory can give any name to a
	// file of the server, or to the proof of another connection. Only a file's owner can choose its time.
	// Contents would do too, but a full disk has no room for them.
	modified time.Time
}

func proofFor(dataDir, token string, client, server net.Addr) proof {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %s", endpoint(client), endpoint(server), token))
	// An even second of the 1980s or 1990s fits every file system, and no file that a server writes has one.
	seconds := 2 * int64(binary.BigEndian.Uint32(sum[16:])>>4)
	nanoseconds := int64(binary.BigEndian.Uint32(sum[20:]) % 1e9)
	return proof{
		path:     filepath.Join(dataDir, dirlock.InnerDir, fmt.Sprintf("%s%x", proofPrefix, sum[:16])),
		modified: time.Unix(startOf1981+seconds, nanoseconds),
	}
}

const startOf1981 = 347155200 // seconds since 1970

// hasTime reports whether t is the time of p, as exactly as some file system stores it.
func (p proof) hasTime(t time.Time) bool {
	units := []time.Duration{1, 100, time.Microsecond, time.Millisecond, 10 * time.Millisecond, time.Second}
	return slices.ContainsFunc(units, func(unit time.Duration) bool { return t.Equal(p.modified.Truncate(unit)) })
}

// endpoint spells an address in the same way at both ends of a connection.
func endpoint(addr net.Addr) netip.AddrPort {
	a, _ := netip.ParseAddrPort(addr.String()) // the callers have checked it with sock.IsLocal
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}

// Prove returns the token to send on c, a connection to the server of dataDir. The caller must call
// withdraw when it has the answer.
func Prove(dataDir string, c net.Conn) (token string, withdraw func(), err error) {
	if !sock.IsLocal(c) {
		return "", nil, ErrOtherHost
	}
	token = rand.Text()
	p := proofFor(dataDir, token, c.LocalAddr(), c.RemoteAddr())
	// The file is readable, so that a copy of the directory does not fail.
	f, err := userdir.OpenFile(p.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return "", nil, fmt.Errorf("this user cannot create a file in %s: %w", filepath.Dir(p.path), errors.Unwrap(err))
	}
	f.Close()
	withdraw = func() { userdir.Remove(p.path) }
	if err := userdir.SetTime(p.path, p.modified); err != nil {
		withdraw()
		return "", nil, fmt.Errorf("this user cannot set the time of a file: %w; "+
			"an SMB share needs the mount option uid= with the server's user", err)
	}
	return token, withdraw, nil
}

// A Verifier checks proofs for one server. It is safe for concurrent use.
type Verifier struct {
	DataDir string   // absolute
	users   []string // in the form of Of
}

// NewVerifier returns the Verifier of a data directory that is in use. It accepts the system's
// administrators, the user of this process, and the user who owns version-2 now. On a file system
// that gives all files to one user, those are all who may write there.
//
// It removes the proofs that killed programs have left, so call it before the port opens.
func NewVerifier(dataDir string) Verifier {
	v := Verifier{users: trustedUsers()}
	v.DataDir, _ = filepath.Abs(dataDir) // without a working directory, no proof is found
	inner := filepath.Join(v.DataDir, dirlock.InnerDir)
	if user, err := Of(inner); err == nil {
		v.users = append(v.users, user)
	}
	removeProofs(inner)
	return v
}

// removeProofs stops a program that had the port before the server. That program may know the token
// of a proof, and could now connect from the address of the proof's maker.
func removeProofs(dir string) {
	files, _ := os.ReadDir(dir) // a server without files has no proofs
	for _, f := range files {
		if strings.HasPrefix(f.Name(), proofPrefix) {
			userdir.Remove(filepath.Join(dir, f.Name()))
		}
	}
}

// Verify reports whether token, which came on c, proves an owner. It uses the proof up.
func (v Verifier) Verify(token string, c net.Conn) bool {
	if token == "" || !sock.IsLocal(c) {
		return false
	}
	p := proofFor(v.DataDir, token, c.RemoteAddr(), c.LocalAddr())
	user, modified, err := ownerAndTime(p.path)
	if err != nil || !slices.Contains(v.users, user) || !p.hasTime(modified) {
		return false
	}
	_ = userdir.Remove(p.path) // if that fails, the client removes the file
	return true
}
