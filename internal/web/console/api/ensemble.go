// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// An Ensemble is a named connect string. Its exported fields are immutable, and its address can be
// the key of a handler's own state.
type Ensemble struct {
	Name string
	// Login has the connect string, TLS, and the console's own credentials. Handlers do not dial it.
	Login   *dial.Login
	From    string   // the value of --from, or ""
	Clients []string // the values of --clients
	Admin   []string // the values of --admin

	// An endpoint of rest.properties has these.
	Prefix string   // below which the gateway's routes also reach it, such as "/zk1"
	Users  []string // "user:password" of those who may use it; none is everyone who has logged in

	archive  visible.Archive
	findings findings
	releases releases
	subtrees liveSubtrees
	once     sync.Once
	chains   chains.Source // keeps the last download

	readConfig    sync.Once
	juteMaxBuffer int
}

var prefixText = regexp.MustCompile(`^(/[\w~-][\w.~-]*)*$`) // it needs no escape in a URL, a cookie or HTML

// ParsePrefix returns a path prefix without a slash at its end. "/" gives "".
func ParsePrefix(text string) (string, error) {
	if prefix := strings.TrimSuffix(text, "/"); prefixText.MatchString(prefix) {
		return prefix, nil
	}
	return "", fmt.Errorf("the prefix %q must be like /zk, with names of letters, digits and _.~-", text)
}

// wordTime is how long a server has for a four-letter word.
const wordTime = 3 * time.Second

// Addrs returns the client ports that the connect string names.
func (e *Ensemble) Addrs(ctx context.Context) ([]string, error) {
	addrs, _, err := zk.LookupServers(ctx, e.Login.Servers)
	return addrs, err
}

// Chroot returns the connect string's chroot, or "". Paths in the API are below it. Those in the
// files and in the answers to words are not.
func (e *Ensemble) Chroot() string {
	_, chroot, _ := zk.ParseServers(e.Login.Servers)
	return chroot
}

// Words returns a client for four-letter words.
func (e *Ensemble) Words() words.Client {
	return words.Client{TLS: e.Login.ServerTLS(), Timeout: wordTime, Dial: e.Login.NetDial()}
}
