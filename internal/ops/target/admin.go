// SPDX-License-Identifier: Apache-2.0

package target

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/config"
	"paddock/internal/ops/local"
	"paddock/internal/ops/probe/control"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
)

// Admin returns a client for the admin servers in --admin, with the caller's identity.
func (r *Resolver) Admin(ctx context.Context, servers []string) control.Admin {
	c := control.Admin{Servers: servers, TLS: r.TLS()}
	if r.Given("admin") {
		c = AdminClient(ctx, &r.Settings, servers)
	}
	c.AsOwner, c.Authorization = true, "ip"
	for _, a := range r.Auth { // the admin server takes one, so the last wins
		c.Authorization = strings.TrimSpace(a.Scheme + " " + a.Data)
	}
	if r.adminAuth != nil && r.Given("auth") {
		c.Authorization = strings.TrimSpace(strings.Replace(*r.adminAuth, ":", " ", 1))
	}
	return c
}

// AdminClient returns a client without an identity. If a HOST:PORT in servers is the local admin server on loopback,
// it gets that server's scheme, which is independent of the client port's TLS.
func AdminClient(ctx context.Context, settings *dial.Settings, servers []string) control.Admin {
	c := control.Admin{Servers: slices.Clone(servers), TLS: settings.TLS()}
	for i, addr := range servers {
		host, port, _ := net.SplitHostPort(addr)
		if c.TLS == nil || !dial.IsLoopback(host) {
			continue
		}
		s, err := findLocalServer()
		if err != nil {
			break
		}
		if u, err := adminURLOf(ctx, c, s); err == nil && u.Port() == port {
			c.Servers[i] = preferHTTPS(ctx, c, url.URL{Scheme: u.Scheme, Host: addr})
		}
	}
	return c
}

// FindAdmin chooses the server for a command without --admin. If it finds none, but the command may still try
// the default in c, it returns the reason as hint.
func (r *Resolver) FindAdmin(ctx context.Context, c *control.Admin) (hint, err error) {
	c.TLS = dial.LocalTLS(c.TLS, localConfig())
	servers, clientAddrs := r.variable("server"), []string{defaultAddr}
	if servers != "" { // the default ports may belong to a server that is not listed
		clientAddrs = ownAddrs(ctx, servers)
	} else if _, err := c.DataDir(ctx); err == nil || errors.Is(err, control.ErrNotPaddock) {
		return nil, nil
	}
	for _, addr := range clientAddrs {
		if u, err := c.Locate(ctx, words.Client{TLS: c.TLS, Timeout: ProbeTime}, addr); err == nil {
			c.Servers = []string{preferHTTPS(ctx, *c, *u)}
			return nil, nil
		}
	}
	s, err := r.useLocalServer(ctx, servers, "--admin")
	if err == nil {
		err = useAdminOf(ctx, c, s)
	}
	if servers != "" || errors.Is(err, local.ErrSeveral) {
		return nil, err
	}
	return err, nil
}

// useAdminOf points c at the admin server of s. After an error, c is unchanged.
func useAdminOf(ctx context.Context, c *control.Admin, s *local.Server) error {
	u, err := adminURLOf(ctx, *c, s)
	if err != nil {
		return err
	}
	found := *c
	found.Servers = []string{preferHTTPS(ctx, *c, *u)}
	dir, err := found.DataDir(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", u.Host, err)
	}
	if !config.SameFile(dir, s.DataDir) {
		return fmt.Errorf("%s belongs to another server: give this one a free admin.serverPort", u.Host)
	}
	*c = found
	return nil
}

// preferHTTPS returns the URL that the local server reports or is configured with. A caller that uses TLS keeps HTTP
// only if the port really has no TLS: it may serve both, or zoo.cfg may have changed since the start.
func preferHTTPS(ctx context.Context, c control.Admin, u url.URL) string {
	if c.TLS != nil && u.Scheme == "http" {
		c.Servers = []string{"https://" + u.Host + u.Path}
		if _, err := c.DataDir(ctx); !errors.As(err, new(tls.RecordHeaderError)) {
			u.Scheme = "https"
		}
	}
	return u.String()
}

// adminURLOf asks the server, which takes another port if its own is in use. Without a plain client port,
// it goes by the configuration.
func adminURLOf(ctx context.Context, c control.Admin, s *local.Server) (*url.URL, error) {
	u, err := c.Locate(ctx, words.Client{Timeout: ProbeTime}, s.ClientAddr(false))
	if err == nil || s.Config == nil {
		return u, err
	}
	set := s.Config.Admin
	var missing []error
	if !set.Enabled {
		missing = append(missing, errors.New("the server has admin.enableServer=false: set it to true, and restart the server"))
	}
	if set.ForceHTTPS && c.TLS == nil {
		missing = append(missing, errors.New("the server has admin.forceHttps=true: "+tlsAdvice))
	}
	host := cmp.Or(strings.Trim(set.Host, "[]"), "127.0.0.1")
	if net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	u = &url.URL{Scheme: "http", Host: net.JoinHostPort(host, strconv.Itoa(set.Port)), Path: set.CommandURL}
	if set.ForceHTTPS || set.PortUnification && c.TLS != nil {
		u.Scheme = "https"
	}
	return u, errors.Join(missing...)
}
