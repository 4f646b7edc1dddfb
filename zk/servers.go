// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"unicode"
)

const defaultPort = "2181"

// ParseServers parses a connect string, "host[:port],host[:port]/chroot". It
// returns the servers as "host:port", in their original order.
//
// The default port is 2181, and an IPv6 address must be in brackets. The first slash
// begins the chroot; "/" alone means no chroot. Spaces around a server and empty items
// are ignored. The same chroot may be repeated after every server, as in
// "a:2181/app,b:2181/app".
//
// The form "dns-srv://name/chroot" takes the servers from SRV records. ParseServers
// then returns the one item "dns-srv://name"; [LookupServers] resolves it.
func ParseServers(s string) (servers []string, chroot string, err error) {
	rest, srv := strings.CutPrefix(strings.TrimLeftFunc(s, unicode.IsSpace), srvScheme)
	hosts, path, err := cutChroot(rest)
	if err == nil {
		servers, err = parseHosts(hosts)
	}
	switch {
	case err != nil:
		return nil, "", fmt.Errorf("zk: server list %q: %w", s, err)
	case len(servers) == 0:
		return nil, "", fmt.Errorf("zk: server list %q names no host: write host:port,host:port", s)
	case srv && strings.ContainsAny(hosts, ",:["):
		return nil, "", fmt.Errorf("zk: server list %q: an SRV lookup takes one DNS name without a port, as in %sname",
			s, srvScheme)
	case srv:
		servers[0] = srvScheme + strings.TrimSpace(hosts)
	}
	if path == "" {
		return servers, "", nil
	}
	if err := CheckPath("/" + path); err != nil {
		return nil, "", fmt.Errorf("zk: chroot of %q: %w", s, err)
	}
	return servers, "/" + path, nil
}

// cutChroot splits s into its servers and its chroot, which loses its first slash.
func cutChroot(s string) (hosts, path string, err error) {
	hosts, path, _ = strings.Cut(s, "/")
	if scheme := strings.TrimSpace(hosts); strings.HasSuffix(scheme, ":") && strings.HasPrefix(path, "/") {
		return "", "", fmt.Errorf("write host:port, without %q", scheme+"//")
	}
	if !repeatsChroot(path) {
		return hosts, path, nil
	}
	path, rest, _ := strings.Cut(path, ",")
	path = strings.TrimRightFunc(path, unicode.IsSpace)
	for item := range strings.SplitSeq(rest, ",") {
		item = strings.TrimSpace(item)
		host, again, _ := strings.Cut(item, "/")
		if item != "" && again != path {
			return "", "", errors.New("the servers have different paths; the path is given once, at the end: host:port,host:port/path")
		}
		hosts += "," + host
	}
	return hosts, path, nil
}

func parseHosts(hosts string) (servers []string, err error) {
	for h := range strings.SplitSeq(hosts, ",") {
		if h = strings.TrimSpace(h); h == "" {
			continue
		}
		server, err := parseServer(h)
		if err != nil {
			return nil, err
		}
		servers = append(servers, server)
	}
	return servers, nil
}

// repeatsChroot reports whether more servers follow the first slash, as in
// "a:1/app,b:1/app". A comma is not enough, since a znode's name may contain one.
func repeatsChroot(path string) bool {
	first, rest, _ := strings.Cut(path, ",")
	for item := range strings.SplitSeq(rest, ",") {
		host, again, slash := strings.Cut(strings.TrimSpace(item), "/")
		colon := strings.LastIndexByte(host, ':')
		if colon >= 0 && checkPort(host[colon+1:]) == nil || slash && again == strings.TrimSpace(first) {
			return true
		}
	}
	return false
}

// parseServer converts one item to "host:port". It reports common mistakes, which
// would otherwise appear as an unknown host.
func parseServer(h string) (string, error) {
	notInName := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`;"'`, r) }
	if i := strings.IndexFunc(h, notInName); i >= 0 {
		return "", fmt.Errorf("%q has %q in it: servers are host:port, with commas between them", h, h[i:i+1])
	}
	host, port := h, ""
	switch colons := strings.Count(h, ":"); {
	case strings.HasPrefix(h, "["):
		end := strings.IndexByte(h, ']')
		if end < 0 {
			return "", fmt.Errorf("%q: no closing bracket", h)
		}
		host = h[1:end]
		rest := h[end+1:]
		if rest != "" && rest[0] != ':' {
			return "", fmt.Errorf("%q: unexpected text after the closing bracket", h)
		}
		port = strings.TrimPrefix(rest, ":")
	case strings.Contains(h, "::") || colons >= 7:
		return "", fmt.Errorf("%q: an IPv6 address needs brackets: [::1]:%s", h, defaultPort)
	case colons > 1:
		return "", fmt.Errorf("%q: too many ports: specify only the client port", h)
	default:
		host, port, _ = strings.Cut(h, ":")
	}
	if host == "" {
		return "", fmt.Errorf("%q: no host", h)
	}
	if strings.ContainsAny(host, "[]") {
		return "", fmt.Errorf("%q: unexpected bracket in the hostname", h)
	}
	port = cmp.Or(port, defaultPort)
	if err := checkPort(port); err != nil {
		return "", fmt.Errorf("%q: %w", h, err)
	}
	return net.JoinHostPort(host, port), nil
}

func checkPort(port string) error {
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return fmt.Errorf("port %q is not in 1..65535", port)
	}
	return nil
}
