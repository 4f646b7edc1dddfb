// SPDX-License-Identifier: Apache-2.0

// Package testdns makes resolvers for tests. They send nothing over a network. All but Zone give
// every name the same records.
package testdns

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"strconv"
	"strings"
	"time"
)

const typeA, typeSRV = 1, 33

// A zone has the data of records, by type.
type zone map[byte][][]byte

// A returns a resolver with these IPv4 addresses.
func A(addrs ...string) *net.Resolver {
	var records [][]byte
	for _, addr := range addrs {
		records = append(records, net.ParseIP(addr).To4())
	}
	return resolver(zone{typeA: records})
}

// SRV returns a resolver with an SRV record for each "name:port". Every name has the address
// 127.0.0.1, since the hosts file of Windows lacks localhost.
func SRV(targets ...string) *net.Resolver {
	var records [][]byte
	for _, target := range targets {
		name, port, _ := strings.Cut(target, ":")
		n, _ := strconv.Atoi(port)
		r := binary.BigEndian.AppendUint16(make([]byte, 4), uint16(n)) // after priority and weight
		for label := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '.' }) {
			r = append(append(r, byte(len(label))), label...)
		}
		records = append(records, append(r, 0))
	}
	return resolver(zone{typeSRV: records, typeA: {{127, 0, 0, 1}}})
}

// Slow returns r with a delay before each query, as when the first name server is down.
func Slow(r *net.Resolver, delay time.Duration) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
		time.Sleep(delay)
		return r.Dial(ctx, network, addr)
	}}
}

func resolver(z zone) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go answer(theirs, z)
		return ours, nil
	}}
}

// answer answers one question, as over TCP.
func answer(conn net.Conn, z zone) {
	defer conn.Close()
	var size [2]byte
	io.ReadFull(conn, size[:])
	query := make([]byte, binary.BigEndian.Uint16(size[:]))
	if _, err := io.ReadFull(conn, query); err != nil {
		return
	}
	question := query[12 : 12+bytes.IndexByte(query[12:], 0)+5] // name, type, class
	typ := question[len(question)-3]
	records := z[typ]
	b := append([]byte{0, 0, query[0], query[1], 0x81, 0x80, 0, 1, 0, byte(len(records)), 0, 0, 0, 0}, question...)
	for _, r := range records {
		b = append(b, 0xc0, 12, 0, typ, 0, 1, 0, 0, 0, 60, 0, byte(len(r)))
		b = append(b, r...)
	}
	binary.BigEndian.PutUint16(b, uint16(len(b)-2))
	conn.Write(b)
}
