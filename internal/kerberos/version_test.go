// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"encoding/binary"
	"io"
	"net"
	"testing"

	"github.com/jcmturner/gokrb5/v8/messages"

	"paddock/internal/kerberos/kdctest"
)

// A KDC may name the version of the client's key in its reply. MIT's does not, so a proxy adds one.
func TestKerberosKeyUnderAnotherVersion(t *testing.T) {
	k := kdctest.Start(t)
	proxy := must(net.Listen("tcp", "127.0.0.1:0"))
	defer proxy.Close()
	go func() {
		for c, err := proxy.Accept(); err == nil; c, err = proxy.Accept() {
			kdc := must(net.Dial("tcp", k.Addr))
			relayWithVersion(kdc, c)
			relayWithVersion(c, kdc)
			kdc.Close()
			c.Close()
		}
	}()
	l := must(NewLogin(withKeytab(alice, k.Keytab(alice)), Config{File: k.Conf, Realm: realm, KDC: proxy.Addr().String()}, nil))
	defer l.Close()
	wantAlice(t, l, acceptorOf(k))
}

// relayWithVersion copies one message.
func relayWithVersion(to io.Writer, from io.Reader) {
	var size uint32
	binary.Read(from, binary.BigEndian, &size)
	message := make([]byte, size)
	io.ReadFull(from, message)
	if reply := new(messages.ASRep); reply.Unmarshal(message) == nil {
		reply.EncPart.KVNO = 17
		message = must(reply.Marshal())
	}
	to.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...))
}
