// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"paddock/internal/consensus/quorum"
)

// Dial connects to an address.
type Dial func(ctx context.Context, address string) (net.Conn, error)

// DialTCP is the Dial of the operating system.
func DialTCP(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

const (
	connectWithin = 2 * time.Second
	// A proxy accepts a connection even if the server behind it is gone, and then closes it. A server
	// waits for the caller's first message.
	staysOpenFor = 300 * time.Millisecond
)

// checkSilent returns an error if one of the servers with these ids answers on its election port.
func checkSilent(ctx context.Context, dial Dial, members *quorum.Config, ids []int64) error {
	addresses := make([]string, len(ids))
	var probes sync.WaitGroup
	for i, id := range ids {
		m, _ := members.Member(id)
		probes.Go(func() { addresses[i] = answersAt(ctx, dial, m) })
	}
	probes.Wait()
	for i, address := range addresses {
		if address != "" {
			return fmt.Errorf("server %d is not gone: it responds at %s. Keep it in the server list, or stop it to discard its writes", ids[i], address)
		}
	}
	return ctx.Err() // an interrupted probe shows nothing
}

// answersAt returns the address at which a member's election port is open, or "".
func answersAt(ctx context.Context, dial Dial, m quorum.Member) string {
	for _, a := range m.Addrs {
		address := net.JoinHostPort(a.Host, strconv.Itoa(a.ElectionPort))
		if isOpen(ctx, dial, address) {
			return address
		}
	}
	return ""
}

func isOpen(ctx context.Context, dial Dial, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	c, err := dial(ctx, address)
	if err != nil {
		return false
	}
	defer c.Close()
	if err := c.SetReadDeadline(time.Now().Add(staysOpenFor)); err != nil {
		return false
	}
	_, err = c.Read(make([]byte, 1))
	return err == nil || errors.Is(err, os.ErrDeadlineExceeded)
}
