// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/messages"
)

const (
	routeTimeout    = 5 * time.Second // without kdc_timeout
	minRouteTimeout = time.Second     // a file for Heimdal has seconds where Java reads milliseconds
	maxRouteTimeout = 10 * time.Second
	maxSends        = 3
	maxTimeouts     = 6               // a message gets this many timeouts in all
	avoidFor        = 5 * time.Minute // so long a route that has failed comes last
	maxAnswer       = 1 << 20         // bytes by TCP, as in MIT's client
	maxDatagram     = 1 << 16
)

// A route is a KDC and a protocol.
type route struct{ network, addr string }

// patience is what kdc_timeout and max_retries set.
type patience struct {
	timeout time.Duration // for one KDC by one protocol, and for one question to DNS
	sends   int           // of one datagram within that time
}

// kdcs sends messages to the KDCs of any realm (RFC 4120, 7.2). It belongs to one goroutine.
// gokrb5's own client shuffles the KDCs, loses some answers, and allocates any length that a peer declares.
type kdcs struct {
	patience
	conf      *config.Config
	lookupSRV func(ctx context.Context, service, network, name string) (string, []*net.SRV, error)
	failed    map[route]time.Time
}

func newKDCs(conf settings) *kdcs {
	return &kdcs{conf.patience, conf.Config, net.DefaultResolver.LookupSRV, map[route]time.Time{}}
}

type (
	question interface{ Marshal() ([]byte, error) }
	answer   interface{ Unmarshal([]byte) error }
)

// ask tries the routes to realm until a KDC answers. If it refuses, the error wraps a messages.KRBError.
func (k *kdcs) ask(ctx context.Context, realm string, q question, a answer) error {
	message, err := q.Marshal()
	if err != nil {
		return err
	}
	deadline := time.Now().Add(maxTimeouts * k.timeout)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	routes, err := k.routes(ctx, realm, len(message))
	if err != nil {
		return err
	}
	var failures []string
	for _, r := range routes {
		err := k.try(ctx, r, message, a)
		if r.network == "udp" && refusedWith(err, errorcode.KRB_ERR_RESPONSE_TOO_BIG) {
			err = k.try(ctx, route{"tcp", r.addr}, message, a)
		}
		if err == nil {
			delete(k.failed, r)
			return nil
		}
		if _, refused := errors.AsType[messages.KRBError](err); refused && !refusedWith(err, errorcode.KDC_ERR_SVC_UNAVAILABLE) {
			delete(k.failed, r)
			return fmt.Errorf("the KDC at %s refuses: %.300w", r.addr, err)
		}
		k.failed[r] = time.Now()
		failures = append(failures, fmt.Sprintf("%s by %s: %.300v", r.addr, strings.ToUpper(r.network), err))
		if ctx.Err() != nil || !time.Now().Before(deadline) { // the context's timer may be late
			break
		}
	}
	return fmt.Errorf("no KDC of %s responds: %s", realm, strings.Join(failures, "; "))
}

func refusedWith(err error, codes ...int32) bool {
	refusal, ok := errors.AsType[messages.KRBError](err)
	return ok && slices.Contains(codes, refusal.ErrorCode)
}

// routes returns all KDCs by the preferred protocol, and then all by the other. Routes that have just
// failed come last, as in Java: a login has three messages, and should wait only once for a silent KDC.
func (k *kdcs) routes(ctx context.Context, realm string, size int) (routes []route, err error) {
	networks := []string{"udp", "tcp"}
	if limit := k.conf.LibDefaults.UDPPreferenceLimit; limit <= 1 { // the usual way to turn UDP off
		networks = []string{"tcp"}
	} else if size > limit {
		slices.Reverse(networks)
	}
	for _, network := range networks {
		var addrs []string
		addrs, err = k.addrs(ctx, realm, network)
		for _, addr := range addrs {
			routes = append(routes, route{network, addr})
		}
	}
	if len(routes) == 0 {
		return nil, fmt.Errorf("no KDC of %s is known (%v): add a line kdc for it to [realms] of krb5.conf", realm, err)
	}
	maps.DeleteFunc(k.failed, func(_ route, at time.Time) bool { return time.Since(at) > avoidFor })
	slices.SortStableFunc(routes, func(a, b route) int { return k.failed[a].Compare(k.failed[b]) })
	return routes, nil
}

// addrs returns the KDCs in the order of krb5.conf or, if it has none, of the priorities in DNS.
func (k *kdcs) addrs(ctx context.Context, realm, network string) (addrs []string, err error) {
	for _, r := range k.conf.Realms {
		if r.Realm == realm && len(r.KDC) > 0 {
			return r.KDC, nil
		}
	}
	if !k.conf.LibDefaults.DNSLookupKDC {
		return nil, errors.New("dns_lookup_kdc is false")
	}
	ctx, cancel := context.WithTimeout(ctx, k.timeout)
	defer cancel()
	_, records, err := k.lookupSRV(ctx, "kerberos", network, realm)
	for _, r := range records {
		if host := strings.TrimSuffix(r.Target, "."); host != "" { // a lone dot means that there is none
			addrs = append(addrs, net.JoinHostPort(host, strconv.Itoa(int(r.Port))))
		}
	}
	if len(addrs) == 0 && err == nil {
		err = errors.New("no SRV records found in DNS")
	}
	return addrs, err
}

// try sends message on one route and decodes the answer into a. A refusal is a messages.KRBError.
func (k *kdcs) try(ctx context.Context, r route, message []byte, a answer) error {
	ctx, cancel := context.WithTimeout(ctx, k.timeout)
	defer cancel()
	c, err := new(net.Dialer).DialContext(ctx, r.network, r.addr)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	var data []byte
	if r.network == "udp" {
		data, err = overUDP(c, message, k.timeout/5, k.sends)
	} else {
		data, err = overTCP(c, message)
	}
	switch {
	case err == nil:
		return decodeAnswer(data, a)
	case ctx.Err() != nil:
		return errors.New("no response in time")
	}
	return err
}

// overUDP sends message at most sends times, with a wait that doubles. It returns when there is an answer or c is closed.
func overUDP(c net.Conn, message []byte, wait time.Duration, sends int) ([]byte, error) {
	for data := make([]byte, maxDatagram); ; wait *= 2 {
		if _, err := c.Write(message); err != nil {
			return nil, err
		}
		var again time.Time
		if sends--; sends > 0 {
			again = time.Now().Add(wait)
		}
		c.SetReadDeadline(again)
		if n, err := c.Read(data); !errors.Is(err, os.ErrDeadlineExceeded) {
			return data[:n], err
		}
	}
}

func overTCP(c io.ReadWriter, message []byte) ([]byte, error) {
	if _, err := c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...)); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(c, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size > maxAnswer {
		return nil, fmt.Errorf("the response declares %d bytes; the limit is %d", size, maxAnswer)
	}
	data := make([]byte, size)
	_, err := io.ReadFull(c, data)
	return data, err
}

func decodeAnswer(data []byte, a answer) error {
	return guarded(func() error {
		if refusal := new(messages.KRBError); refusal.Unmarshal(data) == nil {
			return *refusal
		}
		if a.Unmarshal(data) != nil {
			return errMalformed
		}
		return nil
	})
}
