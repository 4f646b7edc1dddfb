// SPDX-License-Identifier: Apache-2.0

// Command gozk is the driver of go-zookeeper/zk. See interop/secure/driver_test.go.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

func main() {
	addr, chroot, _ := strings.Cut(os.Args[1], "/")
	chroot = "/" + chroot // the library has no chroots, so the driver adds it to each path
	timeout, err := time.ParseDuration(os.Args[2] + "s")
	check(err)
	conn, events, err := zk.Connect([]string{addr}, timeout, zk.WithDialer(dialer(os.Args[3], os.Args[4])))
	check(err)
	go func() {
		for event := range events {
			if event.State == zk.StateHasSession {
				fmt.Printf("connected %x\n", conn.SessionID())
			}
		}
	}()

	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 2<<20)
	for lines.Scan() {
		go submit(conn, chroot, strings.Fields(lines.Text()))
	}
	check(lines.Err())
}

func dialer(trusted, keys string) zk.Dialer {
	cert, err := tls.LoadX509KeyPair(keys, keys)
	check(err)
	ca, err := os.ReadFile(trusted)
	check(err)
	config := &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(ca)
	return func(network, addr string, _ time.Duration) (net.Conn, error) {
		// The library's limit of one second is too short for a handshake on a busy machine.
		return tls.DialWithDialer(&net.Dialer{Timeout: time.Minute}, network, addr, config)
	}
}

func submit(conn *zk.Conn, chroot string, words []string) {
	verb, path := words[0], words[1]
	switch verb {
	case "watch":
		_, _, events, err := conn.ExistsW(chroot + path)
		check(err)
		fmt.Println("watching", path)
		event := <-events
		check(event.Err)
		names := map[zk.EventType]string{zk.EventNodeCreated: "created", zk.EventNodeDataChanged: "changed"}
		fmt.Println(names[event.Type], path)
	case "get":
		data, _, err := conn.Get(chroot + path)
		check(err)
		fmt.Println("read", path, string(data))
	case "set":
		_, err := conn.Set(chroot+path, []byte(words[2]), -1)
		check(err)
		fmt.Println("wrote", path)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
