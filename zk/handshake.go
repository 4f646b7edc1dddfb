// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"

	"paddock/jute"
	"paddock/proto"
)

const maxConnectResponse = 1024 // bytes

// handshake sends req and reads the response
// (docs/protocol/sessions.md#handshake).
func handshake(conn net.Conn, req *proto.ConnectRequest) (*proto.ConnectResponse, error) {
	frame := jute.Append(make([]byte, 4), req)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	if _, err := conn.Write(frame); err != nil {
		return nil, err
	}
	body, err := readFrame(conn, maxConnectResponse)
	if err == io.EOF {
		return nil, errors.New("the server closed the connection instead of opening a session")
	}
	if err != nil {
		return nil, err
	}
	var resp proto.ConnectResponse
	if err := jute.Unmarshal(body, &resp); err != nil {
		return nil, &errProtocol{"handshake: " + err.Error()}
	}
	if resp.TimeOut <= 0 {
		return nil, fmt.Errorf("%w, says the server", ErrSessionExpired)
	}
	return &resp, nil
}

// readFrame reads one frame of at most limit bytes, and nothing after it.
func readFrame(conn io.Reader, limit uint32) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		return nil, err
	}
	const tlsAlert = "\x15\x03"
	if string(head[:2]) == tlsAlert {
		return nil, errors.New("the server requires TLS on this port")
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > limit {
		return nil, &errProtocol{fmt.Sprintf("no ZooKeeper server answers with %q", head)}
	}
	body := make([]byte, n)
	_, err := io.ReadFull(conn, body)
	return body, err
}
