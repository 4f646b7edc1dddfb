// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

// resolve fills in the defaults that depend on other settings and checks the relations between settings.
func (l *loader) resolve() {
	l.resolveDirs()
	l.resolveClientPort()
	l.resolveSecurePort()
	l.checkSAN()
	l.resolveTimeouts()
	l.resolveSizes()
	if _, count := l.given("autopurge.snapRetainCount"); count { // it keeps Apache's meaning
		if _, hours := l.given("autopurge.history"); !hours {
			l.cfg.History = 0
		}
	}
	l.resolveAdminSwitches()
	if l.cfg.ReadOnlyMode {
		l.cfg.FourLetterWords.Words["isro"] = true
	}
	if v, ok := l.given("observer.syncEnabled"); ok {
		l.cfg.Ensemble.SyncEnabled = strings.EqualFold(v, "true")
	}
}

// given returns the text of a key that is set and known.
func (l *loader) given(key string) (string, bool) {
	g, ok := l.cfg.Given[key]
	return g.Value, ok
}

// refuseGiven records a problem with a key, at its line if the key is set.
func (l *loader) refuseGiven(key, reason string) {
	g, ok := l.cfg.Given[key]
	if !ok {
		g.Origin = Origin{File: sourceName(l.src)}
	}
	l.refuse(g.Origin, key, g.Value, reason)
}

func sourceName(src Source) string { return cmp.Or(src.File, src.BaseName) }

// failed reports whether the value of a key was refused already, so that what depends on it is not checked.
func (l *loader) failed(key string) bool {
	return slices.ContainsFunc(l.problems, func(p *Problem) bool { return p.Key == key })
}

func (l *loader) resolveDirs() {
	c := l.cfg
	if _, ok := l.given("dataDir"); !ok && !l.unreadable() && !l.failed("dataDir") {
		l.refuseGiven("dataDir", "is not set")
	}
	c.DataLogDir = cmp.Or(c.DataLogDir, c.DataDir)
	for _, key := range dataDirKeys {
		dir, ok := l.given(key)
		ok = ok && !l.failed(key)
		if ok && dir != "" && !filepath.IsAbs(dir) && !strings.HasPrefix(dir, "./") && l.cfg.Given[key].Origin.File != l.src.BaseName {
			l.warnRoutinely("%s: %s=%s is relative to the working directory: %s", l.cfg.Given[key].Origin, key,
				printable(dir), vfs.Abs(dir))
		}
		if ok && filepath.Base(dir) == datadir.Version2 {
			l.warn("%s: %s=%s is most likely meant to be %s: the server appends version-2 to the path itself",
				l.cfg.Given[key].Origin, key, printable(dir), printable(filepath.Dir(filepath.Clean(dir))))
		}
	}
}

// unreadable reports whether a whole file was rejected. Missing keys are then not reported.
func (l *loader) unreadable() bool {
	return slices.ContainsFunc(l.problems, func(p *Problem) bool { return p.Key == "" && p.Line == 0 })
}

func (l *loader) resolveClientPort() {
	c := l.cfg
	host := l.checkHost("clientPortAddress", c.ClientPortAddress)
	freePort := c.ClientPort == 0 && l.chosen["clientPort"].rank == rankFlag
	switch {
	case l.failed("clientPort"):
	case c.ClientPort > 0 || freePort:
		c.ClientAddr = net.JoinHostPort(host, strconv.Itoa(c.ClientPort))
	case c.ClientPortAddress != "":
		reason := "is set but clientPort is not"
		if _, ok := l.given("clientPort"); ok {
			reason = "is set but clientPort is 0, which opens no port"
		}
		l.refuseGiven("clientPortAddress", reason)
	}
}

// checkHost returns the value of key without its brackets, and refuses a name that does not resolve.
func (l *loader) checkHost(key, value string) string {
	host := strings.TrimSuffix(strings.TrimPrefix(value, "["), "]")
	if err := l.lookUp(host); err != nil {
		l.refuseGiven(key, "cannot be resolved: "+plainLookup(err))
	}
	return host
}

func plainLookup(err error) string {
	if dns, ok := err.(*net.DNSError); ok {
		if dns.IsNotFound {
			return dns.Err + " (neither DNS nor /etc/hosts has the name)"
		}
		return dns.Err
	}
	return err.Error()
}

// emptyAddress treats an empty clientPortAddress as loopback, as Apache's server does. An unset variable in a
// template must not open the port on every interface.
func (l *loader) emptyAddress() {
	c := l.cfg
	if host, ok := l.given("clientPortAddress"); !ok || host != "" && host != "[]" || c.ClientAddr == "" {
		return
	}
	if c.ownLine != "" { // the other members and clients know the server by that line
		l.warn("%s: clientPortAddress is empty and has no effect: %s makes the server listen on %s",
			c.Given["clientPortAddress"].Origin, c.ownLine, cmp.Or(c.ClientPortAddress, "every interface"))
		return
	}
	c.ClientPortAddress = "127.0.0.1"
	c.ClientAddr = net.JoinHostPort(c.ClientPortAddress, strconv.Itoa(c.ClientPort))
	l.warn("%s: clientPortAddress is empty: only clients on this machine are served, as by Apache's server; 0.0.0.0 is every interface",
		l.cfg.Given["clientPortAddress"].Origin)
}

func (l *loader) resolveTimeouts() {
	c := l.cfg
	if c.MinSessionTimeout < 0 {
		c.MinSessionTimeout = 2 * c.TickTime
	}
	if c.MaxSessionTimeout < 0 {
		c.MaxSessionTimeout = 20 * c.TickTime
	}
	if c.MinSessionTimeout > c.MaxSessionTimeout &&
		!l.failed("minSessionTimeout") && !l.failed("maxSessionTimeout") && !l.failed("tickTime") {
		key := "minSessionTimeout"
		if _, ok := l.given(key); !ok {
			key = "maxSessionTimeout"
		}
		l.refuseGiven(key, fmt.Sprintf("minSessionTimeout (%d ms) must not be larger than maxSessionTimeout (%d ms); "+
			"the defaults are 2 and 20 ticks of %d ms", c.MinSessionTimeout.Milliseconds(),
			c.MaxSessionTimeout.Milliseconds(), c.TickTime.Milliseconds()))
	}
	if _, ok := l.given("maxWriteQueuePollTime"); !ok {
		c.MaxWriteQueuePollTime = (c.FlushDelay / 3).Truncate(time.Millisecond)
	}
}

func (l *loader) resolveSizes() {
	c := l.cfg
	if _, ok := l.given("jute.maxbuffer.extrasize"); !ok {
		c.JuteMaxBufferExtra = c.JuteMaxBuffer
	}
	c.JuteMaxBufferExtra = max(c.JuteMaxBufferExtra, 1024) // leave room for the transaction header
	if c.LargeRequestThreshold > c.LargeRequestMaxBytes {
		l.warn("%s: largeRequestThreshold=%d is above largeRequestMaxBytes=%d, so the threshold is disabled",
			c.Given["largeRequestThreshold"].Origin, c.LargeRequestThreshold, c.LargeRequestMaxBytes)
		c.LargeRequestThreshold = -1
	}
}

func (l *loader) resolveAuth() {
	c := l.cfg
	c.AuthProviders = map[string]bool{"ip": true}
	if c.Secure.Port > 0 || c.Secure.Enabled() || c.Admin.NeedClientAuth {
		c.AuthProviders["x509"] = true
	}
	if c.Digest.Enabled {
		c.AuthProviders["digest"] = true
	}
	for _, s := range l.inOrder() {
		if !strings.HasPrefix(s.key, "authProvider.") || l.addProvider(s.value) {
			continue
		}
		switch scheme := authSchemes[className(s.value)]; scheme {
		case "":
			l.warn("%s: %s=%s: this Java class cannot be loaded, so its authentication scheme is unavailable",
				s.origin, s.key, printable(s.value))
		case "digest":
			c.AuthProviders[scheme] = c.Digest.Enabled
		default:
			c.AuthProviders[scheme] = true
		}
	}
	l.resolveSASL()
	enforcer := "enforce.auth.schemes"
	if c.SessionRequireClientSASLAuth {
		enforcer = "sessionRequireClientSASLAuth"
		c.EnforceAuth = EnforceAuth{Enabled: true, Schemes: []string{"sasl"}}
	}
	if !c.EnforceAuth.Enabled {
		return
	}
	if len(c.EnforceAuth.Schemes) == 0 {
		l.refuseGiven("enforce.auth.enabled", "enforce.auth.schemes is not set, so every client would be refused")
	}
	for _, scheme := range c.EnforceAuth.Schemes {
		if !c.AuthProviders[scheme] && c.AddedProviders == nil { // only the start knows the names of added schemes
			l.refuseGiven(enforcer, "there is no scheme "+printable(scheme)+"; authProvider.N adds schemes")
		}
	}
}
