// SPDX-License-Identifier: Apache-2.0

// Package owner lets a program prove to a server on its own host that it runs as root or as the
// server's user (docs/reference/admin-server.md#the-owner).
//
// The program creates an empty file among the server's snapshots. The file's name is a hash of a
// random token and of both addresses of one connection. The program sends the token on that
// connection. The server looks at the file's owner, and removes the file.
//
// So the server keeps no key that a backup could copy or that a reader of its files could find.
// A proof counts once. It counts on no other connection, so a false server cannot pass it on.
package owner

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/sock"
	"paddock/internal/sys/userdir"
)

// Header is the field of an HTTP request that has the token.
const Header = "Paddock-Owner"

// Of returns the user of a file: a number, or a SID on Windows.
func Of(path string) (string, error) { return ownerOf(path) }

// ErrOtherHost means that a connection leaves this host.
var ErrOtherHost = errors.New("the server is on another host")

// proofPath is in version-2, because some servers may write nowhere else.
func proofPath(dataDir, token string, client, server net.Addr) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %s", endpoint(client), endpoint(server), token))
	return filepath.Join(dataDir, dirlock.InnerDir, fmt.Sprintf(".paddock.owner.%x", sum[:16]))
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
	path := proofPath(dataDir, token, c.LocalAddr(), c.RemoteAddr())
	// The file is readable, so that a copy of the directory does not fail.
	f, err := userdir.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return "", nil, fmt.Errorf("this user cannot create a file in %s: %w", filepath.Dir(path), errors.Unwrap(err))
	}
	f.Close()
	return token, func() { userdir.Remove(path) }, nil
}

// A Verifier checks proofs for one server. It is safe for concurrent use.
type Verifier struct {
	DataDir string   // absolute
	users   []string // in the form of ownerOf
}

// NewVerifier returns the Verifier of a data directory that is in use. It accepts the system's
// administrators, the user of this process, and the user who owns version-2 now. On a file system
// that gives all files to one user, those are all who may write there.
func NewVerifier(dataDir string) Verifier {
	v := Verifier{users: trustedUsers()}
	v.DataDir, _ = filepath.Abs(dataDir) // without a working directory, no proof is found
	if user, err := ownerOf(filepath.Join(v.DataDir, dirlock.InnerDir)); err == nil {
		v.users = append(v.users, user)
	}
	return v
}

// Verify reports whether token, which came on c, proves an owner. It uses the proof up.
func (v Verifier) Verify(token string, c net.Conn) bool {
	if token == "" || !sock.IsLocal(c) {
		return false
	}
	path := proofPath(v.DataDir, token, c.RemoteAddr(), c.LocalAddr())
	// In a directory that others may write to, they could link to a file of the server.
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() != 0 || hasOtherNames(info) {
		return false
	}
	user, err := ownerOf(path)
	if err != nil || !slices.Contains(v.users, user) {
		return false
	}
	_ = userdir.Remove(path) // if that fails, the client removes the file
	return true
}
