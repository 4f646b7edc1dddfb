// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"paddock/internal/data/session"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// An isolated server has acl.subtrees, and a lock of the application shop.
type isolated struct {
	*servertest.Server
	ca   *certtest.CA
	shop *zk.Client
}

func startIsolated(t *testing.T, ca *certtest.CA, subtrees string) isolated {
	s := servertest.Start(t, tlsOptions(t, ca, ca.Issue("server"), "acl.subtrees="+subtrees,
		"4lw.commands.whitelist=*,tops", "X509AuthenticationProvider.superUser=CN=admin"))
	shop := mustLogin(t, s.SecureAddr(), certified(ca, "shop"))
	_, err := shop.Multi(t.Context(), zk.CreateOp("/shop", nil, zk.CreatorAllACL, 0),
		zk.CreateOp("/shop/secret", nil, zk.OpenACL, 0), zk.CreateOp("/shop/secret/lock", nil, zk.OpenACL, zk.Ephemeral))
	must(t, err)
	return isolated{s, ca, shop}
}

// dialAs connects with a new certificate for name, or without TLS if name is "".
func (s isolated) dialAs(t *testing.T, name string) net.Conn {
	if name == "" {
		return mustDial(t, s.Addr())
	}
	config := s.ca.Client(s.ca.Issue(name))
	config.ServerName = "127.0.0.1"
	return tls.Client(mustDial(t, s.SecureAddr()), config)
}

// resumeOn asks for a session with the password that follows from its id, and describes the outcome.
func resumeOn(conn net.Conn, id int64) string {
	defer conn.Close()
	password := session.Password(id)
	request := jute.Marshal(&proto.ConnectRequest{TimeOut: 30_000, SessionID: id, Passwd: password[:]})
	conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(request))), request...))
	var head [12]byte // the length, the version and the timeout
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		return "hangup"
	}
	if binary.BigEndian.Uint32(head[8:]) == 0 {
		return "expired"
	}
	return "resumed"
}

func TestSessionIsBoundToItsCertificate(t *testing.T) {
	ca := certtest.NewCA(t)
	for _, row := range []struct{ subtrees, certificate, want string }{
		{"/*", "billing", "hangup"},
		{"/*", "", "hangup"},
		{"/*", "shop", "resumed"},
		{"", "billing", "resumed"}, // as on Apache ZooKeeper
	} {
		runToday(t, fmt.Sprint(row), func(t *testing.T) {
			s := startIsolated(t, ca, row.subtrees)
			id := int64(s.shop.SessionID())
			if got := resumeOn(s.dialAs(t, row.certificate), id); got != row.want {
				t.Errorf("got %s, want %s", got, row.want)
			}
			if row.want != "hangup" {
				return
			}
			_, _, err := s.shop.Get(t.Context(), "/shop/secret/lock")
			must(t, err)
			s.shop.Close()
			if got := resumeOn(s.dialAs(t, row.certificate), id); got != "expired" {
				t.Errorf("after the end of the session, got %s", got)
			}
		})
	}
}

func TestTopsFollowsTheCertificate(t *testing.T) {
	ca := certtest.NewCA(t)
	runToday(t, "isolated", func(t *testing.T) {
		s := startIsolated(t, ca, "/*")
		for certificate, shown := range map[string]bool{"shop": true, "admin": true, "billing": false, "": false} {
			if got := wordOn(s.dialAs(t, certificate), "tops"); strings.Contains(got, "/shop/secret") != shown {
				t.Errorf("%q gets %s", certificate, got)
			}
		}
	})
}

// Monitoring scripts often read only once.
func TestOneReadOverTLSReturnsAFullRecord(t *testing.T) {
	ca := certtest.NewCA(t)
	runToday(t, "mntr", func(t *testing.T) {
		conn := startIsolated(t, ca, "").dialAs(t, "probe")
		defer conn.Close()
		io.WriteString(conn, "mntr")
		if n, err := conn.Read(make([]byte, 8192)); n != 8192 {
			t.Errorf("%d bytes: %v", n, err)
		}
	})
}
