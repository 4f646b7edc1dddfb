// SPDX-License-Identifier: Apache-2.0

package config

import "strings"

// SASL holds the settings of SASL for clients, and those of JAAS and Kerberos that also apply between servers.
type SASL struct {
	JAASFile      string
	ServerSection string
	Users         map[string]string // passwords by name, from saslUser.*
	SuperPassword string
	SuperUsers    []string
	AnyUser       string // letAnySaslUserDoX
	AllowFailed   bool

	Krb5Conf, Krb5Realm, Krb5KDC string
	NameRules                    string
	RemoveHost, RemoveRealm      bool
	CanonicalizeHostNames        bool
}

func saslSection() section {
	return section{title: "SASL for clients", rows: []row{
		{key: "saslUser.*", kind: text, secret: true, check: checkNotEmpty,
			doc: "paddock only. `saslUser.bob=secret` adds a DIGEST-MD5 user without a JAAS file, and enables the `sasl` scheme."},
		{key: "java.security.auth.login.config", kind: text, spell: bare, bind: func(c *Config) any { return &c.SASL.JAASFile },
			doc: "The JAAS file. The server reads it once, when it starts."},
		{key: "sasl.serverconfig", kind: text, def: "Server", empty: "is empty: no section is read for clients",
			bind: func(c *Config) any { return &c.SASL.ServerSection },
			doc:  "JAAS section for clients. A `Krb5LoginModule` there selects GSSAPI. Otherwise its `user_NAME` options are DIGEST-MD5 users."},
		{key: "allowSaslFailedClients", kind: boolean, def: "false", bind: func(c *Config) any { return &c.SASL.AllowFailed },
			doc: "Serve a client whose SASL exchange failed, without an identity. No effect if SASL is enforced."},
		{key: "superUser", protects: AnyValue, kind: text, doc: "A SASL identity that bypasses all ACL checks."},
		{key: "superUser.N", protects: AnyValue, kind: text, doc: "Additional super users."},
		{key: "SASLAuthenticationProvider.superPassword", protects: AnyValue, kind: text, secret: true,
			bind: func(c *Config) any { return &c.SASL.SuperPassword },
			doc:  "Password of the DIGEST-MD5 user `super`, who matches every `sasl` entry of an ACL. It overrides the JAAS file."},
		{key: "letAnySaslUserDoX", kind: text, bind: func(c *Config) any { return &c.SASL.AnyUser },
			doc: "A name that stands for every SASL user in a `sasl` entry of an ACL."},
		{key: "security.auth_to_local", kind: text, def: "DEFAULT", empty: "is empty: the rule DEFAULT applies",
			bind: func(c *Config) any { return &c.SASL.NameRules },
			doc:  "Rules that turn a Kerberos principal into a short name. The identity is that name, with the principal's host and realm."},
		{key: "kerberos.removeHostFromPrincipal", kind: boolean, def: "false", bind: func(c *Config) any { return &c.SASL.RemoveHost },
			doc: "Omit `/host` from the identity."},
		{key: "kerberos.removeRealmFromPrincipal", kind: boolean, def: "false", bind: func(c *Config) any { return &c.SASL.RemoveRealm },
			doc: "Omit `@REALM` from the identity."},
		{key: "kerberos.canonicalizeHostNames", kind: boolean, def: "false",
			bind: func(c *Config) any { return &c.SASL.CanonicalizeHostNames },
			doc:  "Use the canonical names of the hosts of `server.N` in the principals of the other servers."},
		{key: "java.security.krb5.conf", kind: text, spell: bare, bind: func(c *Config) any { return &c.SASL.Krb5Conf },
			doc: "Kerberos configuration file. Default: the file that KRB5_CONFIG names, or `/etc/krb5.conf`."},
		{key: "java.security.krb5.realm", kind: text, spell: bare, bind: func(c *Config) any { return &c.SASL.Krb5Realm },
			doc: "Overrides the default realm of that file."},
		{key: "java.security.krb5.kdc", kind: text, spell: bare, bind: func(c *Config) any { return &c.SASL.Krb5KDC },
			doc: "The KDC of that realm."},
	}}
}

// checkNotEmpty refuses what an unset variable in a template leaves.
func checkNotEmpty(s string) string {
	if s == "" {
		return "is empty"
	}
	return ""
}

// resolveSASL gathers the families of keys.
func (l *loader) resolveSASL() {
	c := l.cfg
	c.SASL.Users = map[string]string{}
	for _, s := range l.inOrder() {
		switch family, name, _ := strings.Cut(s.key, "."); {
		case family == "superUser" && s.value != "":
			c.SASL.SuperUsers = append(c.SASL.SuperUsers, s.value)
		case family == "saslUser" && name != "":
			c.SASL.Users[name] = s.value
			c.AuthProviders["sasl"] = true
		}
	}
}
