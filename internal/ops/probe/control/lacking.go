// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/words"
)

// askTime bounds a question whose answer only adds to a command's result.
const askTime = 2 * time.Second

// Ensemble is what a member says of its ensemble beside its settings.
type Ensemble struct {
	ID         int64  `json:"server_id"`
	Members    string `json:"members"`
	ClientPort int    `json:"client_port"` // 0 if it has none
	SecurePort int    `json:"secure_port"`
}

// Others names the members that a change has not been sent to, and that are not known to have it.
type Others struct {
	Lacking []string // they have another value
	Unknown []string // they have not told their values
}

// values has a value for each key. A rule is its fingerprint, because diag tells no more. A missing rule is "".
type values map[string]string

func valuesOf(settings []config.Setting) values {
	v := values{}
	for _, s := range settings {
		v[s.Key] = s.Value
		if name, isRule := strings.CutPrefix(s.Key, config.LimitPrefix); isRule && s.Value != "" {
			rule, _ := config.ParseLimit(name, s.Value) // the server has accepted it
			v[s.Key] = rule.Fingerprint()
		}
	}
	return v
}

// Others asks the other members of the ensemble whether they have the keys' values in done, the result of Change.
func (a Admin) Others(ctx context.Context, done []Settings, keys []string) (o Others) {
	if len(done) == 0 || done[0].Ensemble == nil {
		return o
	}
	all, err := quorum.Parse(done[0].Ensemble.Members)
	if err != nil {
		return o
	}
	rest := slices.DeleteFunc(slices.Clone(all.Members), func(m quorum.Member) bool {
		return slices.ContainsFunc(done, func(s Settings) bool { return s.Ensemble != nil && s.Ensemble.ID == m.ID })
	})
	theirs := make([]values, len(rest))
	words.InParallel(len(rest), func(i int) {
		if theirs[i] = a.askDiag(ctx, all, rest[i], done[0]); theirs[i] == nil {
			theirs[i] = a.askSettings(ctx, all, rest[i], done[0])
		}
	})
	want := valuesOf(done[0].Settings)
	for i, m := range rest {
		name := fmt.Sprintf("server %d (%s)", m.ID, m.Addrs[0].Host)
		switch {
		case theirs[i] == nil:
			o.Unknown = append(o.Unknown, name)
		case slices.ContainsFunc(keys, func(key string) bool { return theirs[i][key] != want[key] }):
			o.Lacking = append(o.Lacking, name)
		}
	}
	return o
}

// askDiag asks at the client port, because an admin server usually listens only on loopback.
// It returns nil without an answer.
func (a Admin) askDiag(ctx context.Context, all *quorum.Config, m quorum.Member, known Settings) values {
	c, port := words.Client{Timeout: askTime, Dial: a.Dial}, known.Ensemble.ClientPort
	if port == 0 {
		c.TLS, port = a.TLS, known.Ensemble.SecurePort
	}
	addr := members.ClientAddr(all, m, c.TLS != nil, fmt.Sprint(":", port), quorum.SameHost)
	if addr == "" {
		return nil
	}
	text, err := c.Ask(ctx, addr, "diag")
	var d diag.Diagnostics
	if err != nil || json.Unmarshal([]byte(text), &d) != nil || d.ID != m.ID || d.Changeable == nil {
		return nil
	}
	for _, rule := range d.Limits {
		d.Changeable[config.LimitPrefix+rule.Name] = rule.Fingerprint
	}
	return d.Changeable
}

// askSettings is for containers, whose whitelist lacks diag and whose admin servers listen on every interface.
// A member that has a host to itself probably uses the same port as the known one.
func (a Admin) askSettings(ctx context.Context, all *quorum.Config, m quorum.Member, known Settings) values {
	host := m.Addrs[0].Host
	sharesHost := func(o quorum.Member) bool { return o.ID != m.ID && quorum.SameHost(o.Addrs[0].Host, host) }
	_, port, err := net.SplitHostPort(hostPort(known.url))
	if err != nil || slices.ContainsFunc(all.Members, sharesHost) {
		return nil
	}
	u := url.URL{Scheme: known.url.Scheme, Host: net.JoinHostPort(host, port), Path: known.url.Path}
	var theirs Settings
	a.AsOwner = false
	err = a.getWithin(ctx, &u, askTime, "settings", &theirs)
	if err != nil || theirs.Ensemble == nil || theirs.Ensemble.ID != m.ID {
		return nil
	}
	return valuesOf(theirs.Settings)
}
