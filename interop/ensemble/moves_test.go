// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// A mover is a session that sends writes and moves to another server without waiting for the replies.
// After a sync it must find a prefix of those writes, and no others may be applied later.
type mover struct {
	c       *cluster
	rng     *rand.Rand
	hello   proto.ConnectRequest
	path    string
	sent    int   // the last number written
	found   int   // the number last read
	version int32 // and its version
	from    int   // the first number sent after that read
	moves   int
	trace   []string // its recent moves
}

func (m *mover) dial() (net.Conn, string, error) {
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		s := m.c.servers[m.rng.IntN(len(m.c.servers))]
		c, err := net.DialTimeout("tcp", s.addr(), time.Second)
		if err == nil {
			c.SetDeadline(time.Now().Add(10 * time.Second))
			var b []byte
			if b, err = talk(c, jute.Marshal(&m.hello)); err == nil {
				var got proto.ConnectResponse
				if err = jute.Unmarshal(b, &got); err == nil && got.SessionID == m.hello.SessionID {
					return c, s.String(), nil
				}
				if err == nil {
					return nil, "", fmt.Errorf("%v has no session %v", s, m.hello.SessionID)
				}
			}
			c.Close()
		}
		if time.Now().After(deadline) {
			return nil, "", fmt.Errorf("no server takes session %v: %w", m.hello.SessionID, err)
		}
	}
}

func put(c net.Conn, frame []byte) error {
	_, err := c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...))
	return err
}

func get(c net.Conn) ([]byte, error) {
	var n [4]byte
	if _, err := io.ReadFull(c, n[:]); err != nil {
		return nil, err
	}
	b := make([]byte, binary.BigEndian.Uint32(n[:]))
	_, err := io.ReadFull(c, b)
	return b, err
}

func talk(c net.Conn, frame []byte) ([]byte, error) {
	if err := put(c, frame); err != nil {
		return nil, err
	}
	return get(c)
}

func ask(xid int32, op proto.OpCode, rec jute.Record) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(xid))
	return jute.Append(binary.BigEndian.AppendUint32(b, uint32(op)), rec)
}

// move resumes the session on a server, reads, writes and disconnects.
func (m *mover) move() error {
	c, at, err := m.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	if b, err := talk(c, ask(1, proto.OpSync, &proto.Path{Path: m.path})); err != nil || binary.BigEndian.Uint32(b[12:]) != 0 {
		return nil // the server has lost its leader
	}
	b, err := talk(c, ask(2, proto.OpGetData, &proto.PathWatch{Path: m.path}))
	if err != nil {
		return nil
	}
	if code := proto.Code(binary.BigEndian.Uint32(b[12:])); code != 0 {
		return fmt.Errorf("%s on %s: %w", m.path, at, code)
	}
	n := binary.BigEndian.Uint32(b[16:])
	number, _ := strconv.Atoi(string(b[20 : 20+n]))
	version := int32(binary.BigEndian.Uint32(b[20+n+32:]))
	done := 0 // writes applied since the last read
	if number != m.found {
		done = number - m.from + 1
	}
	m.trace = append(m.trace[max(0, len(m.trace)-5):], fmt.Sprintf("%s %s: %d, version %d, at %x; %d to %d were sent since the last look",
		time.Now().Format("05.000"), at, number, version, binary.BigEndian.Uint64(b[4:]), m.from, m.sent))
	if done < 0 || number > m.sent || int(version-m.version) != done {
		return fmt.Errorf("%s has a write that came late:\n%s", m.path, strings.Join(m.trace, "\n"))
	}
	m.found, m.version, m.from = number, version, m.sent+1
	m.moves++
	var out []byte
	for i := range m.rng.IntN(40) {
		m.sent++
		f := ask(int32(3+i), proto.OpSetData, &proto.SetData{Path: m.path, Data: []byte(strconv.Itoa(m.sent)), Version: -1})
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(f))), f...)
	}
	_, err = c.Write(out)
	m.trace = append(m.trace, fmt.Sprintf("%s %s: sent %d to %d, %v", time.Now().Format("05.000"), at, m.from, m.sent, err))
	if m.rng.IntN(2) == 0 {
		time.Sleep(time.Duration(m.rng.IntN(3000)) * time.Microsecond)
	}
	return nil
}

// TestMoves moves sessions between servers with writes in flight, while leaders change. It avoids
// Apache followers. When a session returns to one, the leader may learn of that before it receives the
// session's earlier writes, and then accepts them.
func TestMoves(t *testing.T) {
	rounds := 12
	if testing.Short() {
		rounds = 4 // each fault once
	}
	for _, kinds := range []string{"PPP+P"} {
		t.Run(kinds, func(t *testing.T) {
			c := newCluster(t, kinds, "")
			c.startAll()
			var movers []*mover
			for i := range 12 {
				cl := c.connect(c.servers[0].addr(), sessionTimeout)
				m := &mover{c: c, rng: rand.New(rand.NewPCG(uint64(i), 1)), path: fmt.Sprintf("/m%d", i), from: 1}
				m.hello = proto.ConnectRequest{TimeOut: int32(sessionTimeout.Milliseconds()), SessionID: int64(cl.SessionID()), Passwd: slices.Clone(cl.Passwd())}
				ctx, cancel := within()
				_, err := cl.Create(ctx, m.path, []byte("0"), zk.OpenACL, zk.Ephemeral)
				cancel()
				must(t, err)
				cl.Detach()
				movers = append(movers, m)
			}
			stop := make(chan struct{})
			var wg sync.WaitGroup
			for _, m := range movers {
				wg.Go(func() {
					for {
						select {
						case <-stop:
							return
						default:
						}
						if err := m.move(); err != nil {
							c.note("%v", err)
							t.Error(err)
							return
						}
					}
				})
			}
			for i := range rounds {
				l := c.awaitLeader()
				switch i % 4 {
				case 0:
					l.kill()
					c.pass(time.Second)
					l.start(l.kind)
				case 1:
					l.end(15)
					l.start(l.kind)
				case 2:
					l.freeze()
					c.pass(givenUp)
					l.thaw()
				case 3:
					c.isolate(l)
					c.pass(givenUp)
					c.heal()
				}
				c.await()
				c.pass(500 * time.Millisecond)
				if t.Failed() {
					break
				}
			}
			close(stop)
			wg.Wait()
			moves := 0
			for _, m := range movers {
				moves += m.moves
			}
			t.Logf("%d moves", moves)
			if !t.Failed() {
				c.sameTrees()
				c.sameDigests()
			}
		})
	}
}
