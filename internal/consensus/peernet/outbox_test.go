// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"bytes"
	"io"
	"net"
	"testing"
	"time"
)

// TestWriteSegments: whatever the socket takes at once, and a peer that reads
// late, all arrives in its order.
func TestWriteSegments(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	out, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	in, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	in.SetReadDeadline(time.Now().Add(patience))

	fill := func(c byte, n int) []byte { return bytes.Repeat([]byte{c}, n) }
	const large = 16 << 20 // more than any socket takes
	body := func(w io.Writer) error {
		_, err := w.Write(fill('d', 100))
		return err
	}
	batch := []segment{{bytes: fill('a', 10)}, {bytes: fill('b', large)}, {bytes: fill('c', 10)}, {body: body}, {bytes: fill('e', large)}, {bytes: fill('f', 1)}}
	want := bytes.Join([][]byte{fill('a', 10), fill('b', large), fill('c', 10), fill('d', 100), fill('e', large), fill('f', 1)}, nil)
	written := make(chan error, 1)
	go func() { written <- writeSegments(out, batch) }()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(in, got); err != nil {
		t.Fatal(err)
	}
	if err := <-written; err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Error("other bytes arrived than were written")
	}
}

// What is proposed while a peer is sent a tree waits until it has that. A peer that
// was disconnected for it would be sent the tree again, and fall behind again.
func TestAsMuchMayWaitAsAPeerWasSentBefore(t *testing.T) {
	leader := newLinkRig(t, func(o *LinkOptions) { o.QueueBytes = 1000 })
	raw := rawDial(t, leader.listen())
	raw.Write(Encode(&hello))
	to := leader.event("up", 0).link
	const tree, waiting = 1 << 20, 100
	sent, queued := make(chan bool), make(chan bool)
	leader.Send(to, Item{Body: func(w io.Writer) error {
		_, err := w.Write(make([]byte, tree))
		close(sent)
		<-queued
		return err
	}})
	go io.CopyN(io.Discard, raw, tree) // and no more
	<-sent
	for i := range waiting {
		leader.Send(to, Item{Frame: Encode(proposal(i, tree/waiting/2))})
	}
	close(queued)
	if k := leader.link(to); k == nil || k.why() != nil {
		t.Fatal("disconnected with less in its queue than it has taken")
	}
	f := Encode(proposal(1, tree/10))
	for end := time.Now().Add(patience); leader.link(to) != nil && time.Now().Before(end); {
		leader.Send(to, Item{Frame: f})
	}
	leader.down(to, "the peer reads too slowly: ")
}

// Once it has caught up a peer may fall behind by no more than any other.
func TestAPeerThatIsServedHasTheUsualRoom(t *testing.T) {
	leader := newLinkRig(t, func(o *LinkOptions) { o.QueueBytes = 1000 })
	raw := rawDial(t, leader.listen())
	raw.Write(Encode(&hello))
	to := leader.event("up", 0).link
	const tree = 64 << 20 // more than a socket takes of a peer that reads nothing
	leader.Send(to, Item{Body: func(w io.Writer) error {
		_, err := w.Write(make([]byte, tree))
		return err
	}})
	if _, err := io.CopyN(io.Discard, raw, tree); err != nil {
		t.Fatal(err)
	}
	leader.Served(to)
	f, sent := Encode(proposal(1, tree/1000)), 0
	for k := leader.link(to); k.why() == nil && sent < tree; sent += len(f) {
		leader.Send(to, Item{Frame: f})
	}
	if sent >= tree {
		t.Errorf("%d bytes wait for it", sent)
	}
}

// What a peer has missed comes to it in one go, and may be more than the limit. What is
// proposed while that is in flight is no reason to disconnect it: it would be sent the same
// again.
func TestWhatComesInOneGoLeavesTheUsualRoom(t *testing.T) {
	leader := newLinkRig(t, func(o *LinkOptions) { o.QueueBytes = 1000 })
	raw := rawDial(t, leader.listen())
	raw.Write(Encode(&hello))
	to := leader.event("up", 0).link
	const missed = 64 << 20 // more than a socket takes if the peer reads nothing
	leader.Queue(to, Item{Frame: Encode(proposal(1, missed))})
	leader.Queue(to, Item{Frame: Encode(proposal(2, 100))})
	if k := leader.link(to); k == nil || k.why() != nil {
		t.Fatal("disconnected with 100 bytes behind what it had missed")
	}
	leader.Queue(to, Item{Frame: Encode(proposal(3, 1000))})
	leader.down(to, "the peer reads too slowly: ")
}
