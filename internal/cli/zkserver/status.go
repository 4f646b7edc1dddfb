// SPDX-License-Identifier: Apache-2.0

package zkserver

import (
	"cmp"
	"fmt"
	"net"
	"strings"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/probe/words"
)

// secureNote is what Apache's script prints if the TLS port does not answer.
const secureNote = " \n" + `Note: We used secureClientPort (%s) to establish connection, but we failed. The 'status'
  command establishes a client connection to the server to execute diagnostic commands. Please make sure you
  provided all the Client SSL connection related parameters in the CLIENT_JVMFLAGS environment variable! E.g.:
  CLIENT_JVMFLAGS="-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty
  -Dzookeeper.ssl.trustStore.location=/tmp/clienttrust.jks -Dzookeeper.ssl.trustStore.password=password
  -Dzookeeper.ssl.keyStore.location=/tmp/client.jks -Dzookeeper.ssl.keyStore.password=password
  -Dzookeeper.client.secure=true" ./zkServer.sh status` + "\n "

// Status prints the server's client port and its mode. It fails if the server does not
// serve. srvr returns the answer to that word, which is zero if there is none.
func (in *Instance) Status(srvr func(addr string, secure bool) words.Srvr) error {
	at, secure := in.findPort()
	if at.port == "" {
		return in.fail("Unable to find either secure or unsecure client port in any configs. Terminating.")
	}
	host := strings.Trim(cmp.Or(at.host, "localhost"), "[]")
	in.say("Client port found: %s. Client address: %s. Client SSL: %t.", at.port, host, secure)
	if mode := srvr(net.JoinHostPort(host, at.port), secure).Mode; mode != "" {
		in.say("Mode: %s", mode)
		return nil
	}
	if secure {
		in.say(secureNote, at.port)
	}
	return in.fail("Error contacting service. It is probably not running.")
}

// An address is written as in the configuration. Either part may be empty.
type address struct{ host, port string }

// findPort returns the plain client port, or else the secure one. It prints where it looks.
func (in *Instance) findPort() (at address, secure bool) {
	if at = in.portOfKey("clientPort"); at.port != "" {
		return at, false
	}
	ownPlain, ownSecure := in.portsOfOwnLine()
	if ownPlain.port != "" {
		return address{cmp.Or(ownPlain.host, at.host), ownPlain.port}, false
	}
	in.say("Client port not found. Looking for secureClientPort in the static config.")
	static := in.portOfKey("secureClientPort")
	return cmp.Or(ownSecure, static), true
}

func (in *Instance) portOfKey(key string) address {
	return address{in.keys[key+"Address"], strings.TrimLeft(in.keys[key], "0")} // 0 is no port
}

// portsOfOwnLine reads the server's line, "server.N=QUORUM;PLAIN;SECURE".
func (in *Instance) portsOfOwnLine() (plain, secure address) {
	id, err := config.ReadMyID(datadir.MyIDPath(in.dataDir))
	if err != nil {
		in.say("myid could not be determined, will not able to locate clientPort in the server configs.")
		return plain, secure
	}
	key := fmt.Sprint("server.", id)
	_, ports, _ := strings.Cut(in.keys[key], ";")
	if ports == "" {
		in.say("Client port not found in static config file. Looking in dynamic config file.")
		dynamic, _ := config.ReadKeys(in.keys["dynamicConfigFile"]) // there may be none
		_, ports, _ = strings.Cut(dynamic[key], ";")
	}
	if ports == "" {
		in.say("Client port not found in the server configs")
	}
	first, second, _ := strings.Cut(ports, ";")
	return splitAddress(first), splitAddress(second)
}

// splitAddress splits "[HOST:]PORT".
func splitAddress(s string) address {
	s = strings.TrimSpace(s)
	if host, port, err := net.SplitHostPort(s); err == nil {
		return address{host, port}
	}
	return address{port: s}
}
