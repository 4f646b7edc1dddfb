// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"io"
	"strings"

	"paddock/zk"
)

// A Connection opens sessions for other commands, with the shell's flags.
type Connection struct{ s shell }

// NewConnection defines the flags for servers, credentials, TLS and SASL in fs.
func NewConnection(fs *flag.FlagSet) *Connection {
	c := &Connection{shell{timeout: zk.DefaultSessionTimeout}}
	c.s.connectionFlags(fs)
	return c
}

// Load reads the files that the flags name, and writes warnings to stderr. The caller must call Close.
func (c *Connection) Load(stderr io.Writer) error {
	c.s.err = newOutput(stderr)
	return c.s.loadConnection()
}

// Dial opens a session.
func (c *Connection) Dial(ctx context.Context) (*zk.Client, error) { return c.s.dial(ctx, c.s.servers) }

// TLS is like Settings.TLS.
func (c *Connection) TLS() func(host string) *tls.Config { return c.s.settings.TLS() }

// Credential returns the last value of -auth, or empty strings.
func (c *Connection) Credential() (scheme, data string) {
	if n := len(c.s.auth); n > 0 {
		return c.s.auth[n-1].scheme, c.s.auth[n-1].data
	}
	return "", ""
}

// Digest returns the first "user:password" of -auth digest, or "".
func (c *Connection) Digest() string {
	for _, a := range c.s.auth {
		if a.scheme == "digest" {
			return a.data
		}
	}
	return ""
}

// Close releases what Load opened.
func (c *Connection) Close() {
	c.s.login.close()
	c.s.settings.Close()
}

func (s *shell) connectionFlags(fs *flag.FlagSet) {
	s.settings = NewSettings(fs)
	s.login = newLogin(fs, s.settings)
	fs.StringVar(&s.servers, "server", DefaultServer, "the servers to try, as `HOST:PORT,...`")
	fs.Func("timeout", "the session's timeout, a `TIME` such as 10s (default 30s)", func(v string) (err error) {
		s.timeout, err = parseTimeout(v)
		return err
	})
	fs.Func("auth", "a credential as `SCHEME:DATA`, such as digest:user:password; may be repeated", func(v string) error {
		scheme, data, ok := strings.Cut(v, ":")
		if !ok || scheme == "" {
			return errors.New("must be scheme:data")
		}
		s.auth = append(s.auth, credential{scheme, data})
		return nil
	})
}

func (s *shell) loadConnection() error {
	if _, _, err := zk.ParseServers(s.servers); err != nil {
		return err
	}
	if err := s.settings.Load(s.err); err != nil {
		return err
	}
	return s.login.load()
}
