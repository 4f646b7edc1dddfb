// SPDX-License-Identifier: Apache-2.0

package main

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

// findAdminServer chooses the server for a command without --admin. After an error, c still has the default.
func (c *controlFlags) findAdminServer(ctx context.Context) error {
	if _, err := c.DataDir(ctx); err == nil || errors.Is(err, control.ErrNotPaddock) {
		return nil
	}
	if u, err := c.Locate(ctx, provenanceWords(&c.settings), "127.0.0.1:2181"); err == nil {
		c.Servers = []string{u.String()}
		return nil
	}
	s, err := useLocalServer(ctx, "--admin")
	if err != nil {
		return err
	}
	u, err := c.adminURLOf(ctx, s)
	if err != nil {
		return err
	}
	found := c.Admin
	found.Servers = []string{u.String()}
	dir, err := found.DataDir(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", u.Host, err)
	}
	if !config.SameFile(dir, s.DataDir) {
		return fmt.Errorf("%s belongs to another server: give this one a free admin.serverPort", u.Host)
	}
	c.Admin = found
	return nil
}

// adminURLOf asks the server, which takes another port if its own is in use. Without a plain client port,
// it goes by the configuration.
func (c *controlFlags) adminURLOf(ctx context.Context, s *local.Server) (*url.URL, error) {
	u, err := c.Locate(ctx, words.Client{Timeout: provenanceTime}, s.ClientAddr(false))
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
