// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"maps"
	"net"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

func TestDNSOutageIsOneFinding(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "myid"), "1")
	file := writeConfig(t, dir, "server.1=a:2888:3888 server.2=b:2888:3888 server.3=c:2888:3888")
	c := newClinic(t)
	c.dial = func(_ context.Context, _, addr string) (net.Conn, error) {
		if addr != "127.0.0.1:2181" {
			return nil, &net.DNSError{Err: "no such host", Name: addr}
		}
		client, server := net.Pipe() // the server listens, but does not respond until its name resolves
		server.Close()
		return client, nil
	}
	c.finds(file, "error addresses .* a does not resolve; .* server.2 is unreachable.*; .* server.3 is unreachable")
}

func TestStoppedServersComeFirst(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		e.Leader()
		e.Stop(3)
		time.Sleep(10 * time.Second)
		const second, third = "error server .*zoo2.cfg: the server does not respond", "error server .*zoo3.cfg: the server does not respond"
		newClinic(t).finds(files(e), third)

		e.Stop(2)
		time.Sleep(time.Minute)
		newClinic(t).finds(files(e), second, third, noLeader+".*no quorum")
		newClinic(t).finds(e.Server(2).ConfigFile(), second, "error peers .* server.3 is unreachable")
	})
}

func TestWrongQuorumCertificateIsOneFinding(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca, opt := certtest.NewCA(t), options("sslQuorum=true")
		maps.Copy(opt.Settings, ca.Keys("ssl.quorum.", ca.Issue("member", certtest.Hosts("elsewhere"))))
		opt.Hooks.Security = seclibs.Libraries{}
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start()
		time.Sleep(30 * time.Second)
		targets := e.Server(1).ConfigFile() + "," + e.Addr(2, 3)
		has(t, newClinic(t).finds(targets, "error certificates .* not for the host"), "other members too")
		newClinic(t, "certificates").finds(targets, noLeader+".*TLS")
	})
}

func TestConnectionLeakIncludesItsRefusals(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("maxClientCnxns=20"))
		e.Start()
		e.Leader()
		for _, s := range e.Servers {
			for range 19 {
				connect(t, s.Addr())
			}
			last := connect(t, s.Addr())
			sendHandshake(t, s.Addr(), proto.ConnectRequest{})
			last.Close() // makes room for the doctor
		}
		time.Sleep(time.Second)
		const leak = `warning connections .* it has 19, .*; server.\d refused connections over a limit \(3 times in total`
		text := newClinic(t).finds(e.Addr(), leak, leak, leak)
		has(t, text, `\nwarning \[connections\] `+e.Addr(1)+", "+e.Addr(2)+", "+e.Addr(3)+`: .*\n .*\nnot checked .*\n0 errors, 1 warning\n$`)
	})
}
