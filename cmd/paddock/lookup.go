// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// lookupTime is how long a start waits for a name server, which may come up late after a boot.
const lookupTime = time.Minute

// awaitName looks up a host until a name server has answered, or until ctx ends.
func awaitName(ctx context.Context, lookUp func(context.Context, string) ([]string, error), host string, stderr io.Writer) error {
	for first := true; ; first = false {
		_, err := lookUp(ctx, host)
		if dns, ok := errors.AsType[*net.DNSError](err); !ok || dns.IsNotFound {
			return err
		}
		if first {
			fmt.Fprintf(stderr, "paddock: %v; trying again for up to %v\n", err, lookupTime)
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(500 * time.Millisecond):
		}
	}
}
