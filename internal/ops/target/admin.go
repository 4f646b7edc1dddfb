// SPDX-License-Identifier: Apache-2.0

package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	"paddock/internal/config"
	"paddock/internal/ops/local"
	"paddock/internal/ops/probe/control"
	"paddock/internal/ops/probe/words"
)

// Admin returns a client for the admin servers in --admin.
func (r *Resolver) Admin(servers []string) control.Admin {
	header := "ip"
	for _, a := range r.Auth { // the admin server takes one, so the last wins
		header = strings.TrimSpace(a.Scheme + " " + a.Data)
	}
	return control.Admin{Servers: servers, Authorization: header, TLS: r.TLS(), AsOwner: true}
}

// FindAdmin chooses the server for a command without --admin. After an error, c still has the default.
func (r *Resolver) FindAdmin(ctx context.Context, c *control.Admin) error {
	if _, err := c.DataDir(ctx); err == nil || errors.Is(err, control.ErrNotPaddock) {
		return nil
	}
	if u, err := c.Locate(ctx, r.Words(ProbeTime), defaultAddr); err == nil {
		c.Servers = []string{u.String()}
		return nil
	}
	s, err := r.useLocalServer(ctx, "--admin")
	if err != nil {
		return err
	}
	u, err := adminURLOf(ctx, *c, s)
	if err != nil {
		return err
	}
	found := *c
	found.Servers = []string{u.String()}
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
		missing = append(missing, errors.New("the server has admin.forceHttps=true: give --tls-truststore and --tls-keystore"))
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
