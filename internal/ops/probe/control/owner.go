// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/words"
	"paddock/internal/security/owner"
	"paddock/internal/sys/sock"
)

// proofPlace is the answer to owner. It is empty for a caller on another host.
type proofPlace struct {
	DataDir string `json:"data_dir"`
	Started string `json:"started"`
}

func (a Admin) proofPlace(ctx context.Context, u *url.URL) (place proofPlace, err error) {
	a.AsOwner = false
	err = a.getWithin(ctx, u, patience, "owner", &place)
	return place, err
}

// prove returns the token for a request on c to the admin server at u.
func (a Admin) prove(ctx context.Context, u *url.URL, c net.Conn) (token string, withdraw func(), err error) {
	if !sock.IsLocal(c) {
		return "", nil, owner.ErrOtherHost
	}
	place, err := a.proofPlace(ctx, u)
	if err != nil {
		return "", nil, err
	}
	if place.DataDir == "" { // a published port of a container looks like this
		return "", nil, owner.ErrOtherHost
	}
	return owner.Prove(place.DataDir, c)
}

// doAsOwner is do with a proof for the admin server at u.
// Without one the request is sent too, because its credentials may suffice.
func (a Admin) doAsOwner(u *url.URL, req *http.Request, command string, answer any) error {
	ctx := req.Context()
	a, err := a.resolve(ctx, u)
	if err != nil {
		return err
	}
	c, err := a.Dial(ctx, "tcp", hostPort(req.URL))
	if err != nil {
		return err
	}
	defer c.Close()
	token, withdraw, unproved := a.prove(ctx, u, c)
	if unproved == nil {
		defer withdraw()
		req.Header.Set(owner.Header, token)
	}
	a.Dial = func(context.Context, string, string) (net.Conn, error) { return c, nil }
	err = a.do(req, command, answer)
	if r, refused := errors.AsType[*Refusal](err); refused {
		r.Unproved = unproved
	}
	return err
}

func hostPort(u *url.URL) string {
	if u.Port() != "" {
		return u.Host
	}
	return net.JoinHostPort(u.Hostname(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
}

// Advice tells the user of a refused command how to get the right to it, or is "".
func (a Admin) Advice(err error) string {
	asOwner := "run the command as root or as the server's user, on the server's host or in its container"
	r, refused := errors.AsType[*Refusal](err)
	if !refused {
		return ""
	}
	if r.Unproved != nil {
		asOwner += fmt.Sprintf(" (%v)", r.Unproved)
	}
	mayNeedProof := Unauthorized(err) || r.Status == http.StatusServiceUnavailable
	switch {
	case mayNeedProof && (errors.Is(r.Unproved, syscall.ENOSPC) || errors.Is(r.Unproved, syscall.EDQUOT)):
		return fmt.Sprintf("root and the server's user need disk space for one empty file to authenticate (%v): "+
			"free up disk space and repeat the command, or use --auth-file", r.Unproved)
	case Unauthorized(err) && strings.HasPrefix(a.Authorization, "digest "):
		return "wrong password, or the user is not in admin.operators: correct the login, or " + asOwner
	case Unauthorized(err):
		return asOwner + "; or pass --auth-file with digest:USER:PASSWORD for a user in admin.operators"
	case r.Status == http.StatusServiceUnavailable && r.Unproved != nil:
		return "if the container image disables this command by default and you have not disabled it " +
			"yourself, " + asOwner
	}
	return ""
}

// Locate returns the admin server of the server with that client address, which must be on this host.
func (a Admin) Locate(ctx context.Context, c words.Client, addr string) (*url.URL, error) {
	server, err := c.Lineage(ctx, addr)
	if err != nil {
		return nil, err
	}
	u, err := url.Parse(server.AdminURL)
	if err != nil || !IsOwnAddress(u.Hostname()) {
		return nil, fmt.Errorf("%s has no admin server on this host", addr)
	}
	place, err := a.proofPlace(ctx, u)
	if err != nil {
		return nil, err
	}
	if place.Started != server.Started { // addr leads through a tunnel, and another server runs here
		return nil, fmt.Errorf("%s is not the admin server of %s", u.Host, addr)
	}
	return u, nil
}

// IsOwnAddress reports whether host is an IP address of this machine.
func IsOwnAddress(host string) bool {
	ip := net.ParseIP(host)
	if ip.IsLoopback() {
		return true
	}
	own, _ := net.InterfaceAddrs() // if they are unknown, only loopback counts
	return slices.ContainsFunc(own, func(addr net.Addr) bool {
		network, ok := addr.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}

// DataDir returns the data directory of the first admin server, or "" if that is on another host.
func (a Admin) DataDir(ctx context.Context) (string, error) {
	urls, err := a.URLs()
	if err != nil {
		return "", err
	}
	place, err := a.proofPlace(ctx, urls[0])
	return place.DataDir, err
}

// Usage returns the report for paddock top of the server with that client address. It needs AsOwner.
func (a Admin) Usage(ctx context.Context, c words.Client, addr string) (r usage.Report, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	u, err := a.Locate(ctx, c, addr)
	if err != nil {
		return r, err
	}
	err = a.get(ctx, u, "usage", &r)
	return r, err
}
