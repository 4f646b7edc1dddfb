// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
)

// srvScheme begins a connect string that names SRV records.
const srvScheme = "dns-srv://"

const (
	srvRefresh = time.Minute      // between two lookups while the client is connected
	srvRetry   = time.Second      // between two lookups while it is not
	srvTimeout = 10 * time.Second // of one lookup
)

// LookupServers is like [ParseServers], but replaces "dns-srv://name" with the
// targets of that name's SRV records.
func LookupServers(ctx context.Context, s string) (servers []string, chroot string, err error) {
	servers, chroot, err = ParseServers(s)
	if name := srvName(servers); name != "" {
		if servers, err = lookupSRV(ctx, name); err != nil {
			return nil, "", fmt.Errorf("zk: %w", err)
		}
	}
	return servers, chroot, err
}

// srvName returns the name of the SRV records in a result of ParseServers, or "".
func srvName(servers []string) string {
	if len(servers) == 1 && strings.HasPrefix(servers[0], srvScheme) {
		return servers[0][len(srvScheme):]
	}
	return ""
}

// lookupSRV returns at least one server, or an error. It ignores priorities and
// weights, because clients should spread evenly over an ensemble.
func lookupSRV(ctx context.Context, name string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, srvTimeout)
	defer cancel()
	_, records, err := net.DefaultResolver.LookupSRV(ctx, "", "", name) // valid records may come with an error
	var servers []string
	for _, r := range records {
		// Certificates and Kerberos principals name a host without the final dot.
		if host := strings.TrimSuffix(r.Target, "."); host != "" && r.Port != 0 {
			servers = append(servers, net.JoinHostPort(host, strconv.Itoa(int(r.Port))))
		}
	}
	switch {
	case len(servers) > 0:
		return sortedSet(servers), nil
	case err != nil:
		return nil, fmt.Errorf("SRV records: %w", err)
	}
	return nil, fmt.Errorf("the SRV records of %s name no server", name)
}

// refreshServers looks up the SRV records. After an error the client keeps its list.
func (c *Client) refreshServers() error {
	list, err := c.opts.lookupSRV(c.life, c.srv)
	if err == nil {
		c.setServers(list)
	}
	return err
}

// followSRV refreshes the servers until the client stops. It has its own goroutine,
// so that a slow name server does not delay a reconnect.
func (c *Client) followSRV() {
	for last, tick := time.Now(), time.Tick(srvRetry); ; {
		select {
		case <-c.life.Done():
			return
		case <-tick:
		}
		if c.State().connected() && time.Since(last) < srvRefresh {
			continue
		}
		last = time.Now()
		if err := c.refreshServers(); err != nil && c.life.Err() == nil {
			c.log.Warn("zk: cannot refresh the server list", "name", c.srv, "err", err)
		}
	}
}
