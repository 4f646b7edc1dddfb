// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/config"
	"paddock/internal/security/tlsconf"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

// Properties are the settings of a rest.properties.
type Properties struct {
	Port      int
	Endpoints []Endpoint
	KeyStore  tlsconf.Store // zero without rest.ssl
	Warnings  []string
}

// An Endpoint is an ensemble below a prefix.
type Endpoint struct {
	Prefix  string // "" for "/"
	Servers string
	Users   []string // "user:password" for Basic authentication
	Digests []string // "user:password" that every session adds
}

// ReadProperties reads and checks a file. Its errors and warnings show no password.
func ReadProperties(file string) (*Properties, error) {
	keys, err := config.ReadKeys(file)
	if err != nil {
		return nil, err
	}
	p, err := parseProperties(keys, filepath.Dir(file))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return p, nil
}

// unread holds the keys that nobody has taken.
type unread map[string]string

func (u unread) take(key string) string {
	defer delete(u, key)
	return u[key]
}

func (u unread) takeLogins(key string) (logins []string, err error) {
	for login := range strings.SplitSeq(u.take(key), ",") {
		if login = strings.TrimSpace(login); strings.Index(login, ":") > 0 {
			logins = append(logins, login)
		} else if login != "" {
			return nil, fmt.Errorf("%s must be user:password,user:password", key)
		}
	}
	return logins, nil
}

func parseProperties(keys unread, dir string) (p *Properties, err error) {
	p = new(Properties)
	if p.Port, err = strconv.Atoi(cmp.Or(keys.take("rest.port"), "9998")); err != nil || p.Port < 0 || p.Port > 0xffff {
		return nil, errors.New("rest.port must be a port")
	}
	store := tlsconf.Store{Location: cmp.Or(keys.take("rest.ssl.jks"), "keys/rest.jks"), Password: keys.take("rest.ssl.jks.pass")}
	if !filepath.IsAbs(store.Location) { // Apache's gateway finds both files on the class path
		store.Location = filepath.Join(dir, store.Location)
	}
	switch strings.ToLower(keys.take("rest.ssl")) {
	case "true":
		p.KeyStore = store
	case "", "false":
	default:
		return nil, errors.New("rest.ssl must be true or false")
	}
	everywhere, err := keys.takeLogins("rest.http.auth")
	if err != nil {
		return nil, err
	}
	for n := 1; n == 1 || keys["rest.endpoint."+strconv.Itoa(n)] != ""; n++ {
		e, err := keys.takeEndpoint("rest.endpoint." + strconv.Itoa(n))
		if err != nil {
			return nil, err
		}
		e.Users = append(e.Users, everywhere...)
		p.Endpoints = append(p.Endpoints, e)
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if key, _, _ := strings.Cut(key, ","); strings.HasPrefix(key, "rest.") { // another line may be the rest of a list of passwords
			p.Warnings = append(p.Warnings, key+" is ignored: it is unknown, or follows a gap in the numbers of the endpoints")
		}
	}
	return p, nil
}

func (u unread) takeEndpoint(key string) (e Endpoint, err error) {
	prefix, servers, ok := strings.Cut(u.take(key), ";")
	if !ok {
		return e, fmt.Errorf("%s must be /prefix;host:port,host:port", key)
	}
	var problems [4]error
	e.Prefix, problems[0] = api.ParsePrefix(strings.TrimSpace(prefix))
	e.Servers = strings.TrimSpace(servers)
	_, _, problems[1] = zk.ParseServers(e.Servers)
	if err := cmp.Or(problems[:2]...); err != nil {
		return e, fmt.Errorf("%s: %w", key, err)
	}
	e.Users, problems[2] = u.takeLogins(key + ".http.auth")
	e.Digests, problems[3] = u.takeLogins(key + ".zk.digest")
	return e, cmp.Or(problems[2:]...)
}
