// SPDX-License-Identifier: Apache-2.0

package sock

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

type namedConn struct {
	net.Conn
	name string
}

func TestRace(t *testing.T) {
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) {
		switch {
		case strings.Contains(addr, "silent"):
			<-ctx.Done()
			return nil, ctx.Err()
		case strings.Contains(addr, "refuses"):
			return nil, errors.New(addr)
		}
		return namedConn{name: addr}, nil
	}
	for addrs, want := range map[string]string{
		"a b":                      "a after 0s",
		"refuses b":                "b after 0s",
		"silent refuses c":         "c after 300ms",
		"[silent1] [silent2] ipv4": "ipv4 after 300ms",
		"refuses1 refuses2":        "refuses1 after 0s",
		"silent1 silent2":          "context deadline exceeded after 1s",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			began := time.Now()
			conn, err := race(ctx, otherFamilySecond(strings.Fields(addrs)), dial)
			outcome := fmt.Sprint(err)
			if err == nil {
				outcome = conn.(namedConn).name
			}
			if got := fmt.Sprint(outcome, " after ", time.Since(began)); got != want {
				t.Errorf("%s: got %s, want %s", addrs, got, want)
			}
		})
	}
}
