// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
)

// SetServers replaces the client's server list, for example after a reconfiguration. The
// argument is a connect string; if it has a chroot, that must match the client's.
// SetServers returns an error if the old or the new connect string names SRV records,
// which the client refreshes automatically.
//
// If its current server is not in the new list, the client moves to another in the
// background. If the list grows, the client may move to an added server, with a
// probability that spreads all clients evenly
// (docs/protocol/libraries.md#choosing-a-server). It first waits for the replies to the
// calls in flight, so they do not fail. In other respects a move behaves like a brief
// disconnection: see [Watcher] and [Client.Close].
func (c *Client) SetServers(servers string) error {
	list, chroot, err := ParseServers(servers)
	switch {
	case err != nil:
		return err
	case c.srv != "" || srvName(list) != "":
		return errors.New("zk: SetServers does not work with " + srvScheme)
	case chroot != "" && chroot != c.chroot:
		return fmt.Errorf("zk: server list %q: the chroot cannot change from %q", servers, c.chroot)
	}
	c.setServers(list)
	return nil
}

// Servers returns the client's servers as "host:port", sorted.
func (c *Client) Servers() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return sortedSet(c.servers.all)
}

func (c *Client) setServers(list []string) {
	if list = sortedSet(list); slices.Equal(list, c.Servers()) {
		return
	}
	c.log.Info("zk: new server list", "servers", list)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.moving = c.servers.replace(list, c.trying, rand.Float64())
	c.wake()
}

// errMoving ends a connection that the client leaves after a change of its servers.
var errMoving = errors.New("moving to another server, because the server list has changed")

// serverList cycles through the servers in a shuffled order. Client.mu guards it.
type serverList struct {
	all       []string
	at        int
	preferred string // to be tried next, once
}

func (l *serverList) next() string {
	s := l.preferred
	l.preferred = ""
	if !slices.Contains(l.all, s) {
		s = l.all[l.at%len(l.all)]
		l.at++
	}
	return s
}

// replace installs list, and reports whether a client of the server current must
// move. The number chance is random, from 0 up to 1.
func (l *serverList) replace(list []string, current string, chance float64) (move bool) {
	var kept, added []string
	for _, server := range shuffled(list) {
		if slices.Contains(l.all, server) {
			kept = append(kept, server)
		} else {
			added = append(added, server)
		}
	}
	s, n, k := float64(len(sortedSet(l.all))), float64(len(list)), float64(len(kept))
	switch {
	case slices.Contains(list, current) && chance >= 1-s/n:
		*l = serverList{all: shuffled(list)}
		l.at = slices.Index(l.all, current) + 1
		return false
	case n < s && chance < k*(s-n)/(n*(s-k)):
		*l = serverList{all: append(kept, added...)}
	default:
		*l = serverList{all: append(added, kept...)}
	}
	return true
}

func shuffled(list []string) []string {
	list = slices.Clone(list)
	rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }
