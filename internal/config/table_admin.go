// SPDX-License-Identifier: Apache-2.0

package config

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/security/acl"
)

// AdminServer holds the settings of the HTTP admin server. Config.QuorumTLS has its certificates.
type AdminServer struct {
	Enabled     bool
	Host        string
	Port        int // 0 is any free port
	CommandURL  string
	IdleTimeout time.Duration // 0 is none

	PortUnification, ForceHTTPS, NeedClientAuth bool

	Interval                 time.Duration // between two restores
	Snapshot, Restore, Pprof bool
	Control                  bool
	ForwardedFor             bool

	OwnerRestore, OwnerControl bool // like Restore and Control, for the owner of the server's files

	Operators     []acl.ID // nil if the key is not set
	OperatorsOnly bool
	AllowedHosts  []string // also for the exporter
}

// uses reports whether the admin server needs a key that is otherwise for ensembles.
func (a AdminServer) uses(key string) bool {
	return (a.ForceHTTPS || a.PortUnification) && (strings.HasPrefix(key, "ssl.quorum.") || key == "sslQuorumReloadCertFiles")
}

// AdminSnapshotInterval returns the least time between two snapshot commands. Apache's server
// reads the default as microseconds there, and frequent backups rely on that.
func (c *Config) AdminSnapshotInterval() time.Duration {
	if _, ok := c.Given["admin.rateLimiterIntervalInMS"]; ok {
		return c.Admin.Interval
	}
	return c.Admin.Interval / 1000
}

// AdminRestoreInterval returns the least time between two restores. By default there is none, so that a
// wrong restore can be corrected at once.
func (c *Config) AdminRestoreInterval() time.Duration {
	if _, ok := c.Given["admin.rateLimiterIntervalInMS"]; ok {
		return c.Admin.Interval
	}
	return 0
}

const operatorsKey = "admin.operators"

// warnOfAdminWithoutHTTPS reports a guard that the operator believes in, and that is not there.
func (l *loader) warnOfAdminWithoutHTTPS() {
	const key = "admin.needClientAuth"
	if a := l.cfg.Admin; a.Enabled && a.NeedClientAuth && !a.ForceHTTPS && !a.PortUnification {
		l.warn("%s: %s has no effect, because the admin server speaks plain HTTP: set admin.forceHttps", l.cfg.Given[key].Origin, key)
	}
}

// resolveAdminSwitches decides which commands are on. The image switches restore off by a default, because
// its port is open to the network. Only a key that somebody has set also holds for the owner of the files.
func (l *loader) resolveAdminSwitches() {
	a := &l.cfg.Admin
	a.OwnerRestore = a.Restore || l.chosen["admin.restore.enabled"].rank == rankBase
	a.OwnerControl = a.Control
	if _, ok := l.given("admin.control.enabled"); !ok { // a port that was closed to restores must not open with an upgrade
		a.Control, a.OwnerControl = a.Restore, a.OwnerRestore
	}
}

// resolveOperators reads admin.operators. What an entry may be depends on other keys.
func (l *loader) resolveOperators() {
	c := l.cfg
	text, given := l.given(operatorsKey)
	if !given {
		return
	}
	opt := acl.Options{DigestEnabled: c.Digest.Enabled, DigestAlg: c.Digest.Alg}
	if c.X509.FromSAN() {
		opt.X509SAN = new(acl.SANRule)
	}
	authority, err := acl.New(opt)
	if err == nil {
		c.Admin.Operators, err = authority.ParseEntries(text)
	}
	if err != nil {
		l.refuseGiven(operatorsKey, err.Error())
	}
	asks := c.Admin.NeedClientAuth && (c.Admin.ForceHTTPS || c.Admin.PortUnification)
	if c.Admin.Enabled && !asks && slices.ContainsFunc(c.Admin.Operators, func(id acl.ID) bool { return id.Scheme == acl.X509 }) {
		l.warn("%s: %s names a certificate, but the admin server asks for none: set admin.forceHttps and admin.needClientAuth",
			c.Given[operatorsKey].Origin, operatorsKey)
	}
}

var hostName = regexp.MustCompile(`^[\w-]+(\.[\w-]+)*\.?$`)

func checkHosts(s string) string {
	for _, host := range quorum.SplitList(s) {
		if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err != nil && !hostName.MatchString(host) {
			return "must list host names or addresses, without a scheme, a port or a wildcard"
		}
	}
	return ""
}

func adminTable() []section {
	return []section{{title: "HTTP admin server", rows: []row{
		{key: "admin.enableServer", kind: boolean, def: "true", bind: func(c *Config) any { return &c.Admin.Enabled },
			doc: "Run the [admin server](admin-server.md)."},
		{key: "admin.serverAddress", def: "127.0.0.1", empty: "the admin server listens on loopback",
			bind: func(c *Config) any { return &c.Admin.Host },
			doc:  "Listen address. `0.0.0.0` is every interface. A host without `127.0.0.1` uses `::1`."},
		{key: "admin.serverPort", kind: port, def: "8080", hi: 65535, bind: func(c *Config) any { return &c.Admin.Port },
			doc: "Listen port; 0 picks a free one."},
		{key: "admin.commandURL", def: "/commands", empty: "the commands are directly below /",
			bind: func(c *Config) any { return &c.Admin.CommandURL },
			doc:  "URL prefix for commands."},
		{key: "admin.idleTimeout", kind: span, unit: ms, def: "30000", lo: any32, floor: true,
			bind: func(c *Config) any { return &c.Admin.IdleTimeout },
			doc:  "A connection that makes no progress for this many ms is closed. 0 or less is never."},
		{key: "admin.portUnification", kind: boolean, def: "false", bind: func(c *Config) any { return &c.Admin.PortUnification },
			doc: "Accept both HTTPS and HTTP."},
		{key: "admin.forceHttps", protects: "true", kind: boolean, def: "false",
			bind: func(c *Config) any { return &c.Admin.ForceHTTPS },
			doc:  "Accept only HTTPS. Overrides `admin.portUnification`."},
		{key: "admin.needClientAuth", protects: "true", kind: boolean, def: "false",
			bind: func(c *Config) any { return &c.Admin.NeedClientAuth },
			doc:  "HTTPS needs a client certificate."},
		{key: operatorsKey, secret: true,
			doc: "Identities with [full access](admin-server.md#operators) besides the super user and the owner of the files, such as `digest:backup:HASH,x509:CN=backup,ip:10.0.0.5`. " +
				"paddock only."},
		{key: "admin.operatorsOnly", protects: "true", kind: boolean, def: "false",
			bind: func(c *Config) any { return &c.Admin.OperatorsOnly },
			doc: "Every request that changes something or returns a snapshot needs an [operator](admin-server.md#operators). " +
				"paddock only."},
		{key: "admin.allowedHosts", kind: list, check: checkHosts, bind: func(c *Config) any { return &c.Admin.AllowedHosts },
			doc: "Additional hostnames allowed in [`Host` and `Origin`](admin-server.md#browsers), also for the exporter. paddock only."},
		{key: "admin.rateLimiterIntervalInMS", kind: span, unit: ms, def: "300000",
			bind: func(c *Config) any { return &c.Admin.Interval },
			doc:  "Minimum time between two restores, and between two snapshots, in ms."},
		{key: "admin.snapshot.enabled", kind: boolean, def: "true", bind: func(c *Config) any { return &c.Admin.Snapshot },
			doc: "Allow the command `snapshot`."},
		{key: "admin.restore.enabled", kind: boolean, def: "true", bind: func(c *Config) any { return &c.Admin.Restore },
			doc: "Allow the command `restore`."},
		{key: "admin.control.enabled", protects: "false", kind: boolean,
			bind: func(c *Config) any { return &c.Admin.Control },
			doc: "Allow the commands `end_session`, `close_connection`, `change_settings`, `handover` " +
				"and `keep_members`. Default: `admin.restore.enabled`. paddock only."},
		{key: "admin.pprof.enabled", kind: boolean, def: "false", bind: func(c *Config) any { return &c.Admin.Pprof },
			doc: "Serve Go's profiles at `/debug/pprof/` to callers allowed on the client port. paddock only."},
		{key: "IPAuthenticationProvider.usexforwardedfor", kind: boolean, def: "false",
			bind: func(c *Config) any { return &c.Admin.ForwardedFor },
			doc:  "The `ip` scheme takes the last address of `X-Forwarded-For`. Use it only if all requests pass a proxy that adds one."},
	}}}
}
