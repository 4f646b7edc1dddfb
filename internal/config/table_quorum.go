// SPDX-License-Identifier: Apache-2.0

package config

// QuorumSecurity holds the settings of TLS and SASL between servers. Config.QuorumTLS has the stores.
type QuorumSecurity struct {
	TLS, PortUnification                          bool
	SASL, LearnerRequiresSASL, ServerRequiresSASL bool
	LearnerSection, ServerSection                 string // of the JAAS file
	ServicePrincipal                              string
}

func quorumSecuritySection() section {
	return section{title: "Security between servers", fate: ensemble, rows: []row{
		{key: "sslQuorum", protects: "true", kind: boolean, spell: fileOnly, def: "false",
			bind: func(c *Config) any { return &c.Ensemble.Security.TLS },
			doc:  "Use [TLS between servers](../security/quorum-security.md#tls)."},
		{key: "portUnification", kind: boolean, spell: fileOnly, def: "false",
			bind: func(c *Config) any { return &c.Ensemble.Security.PortUnification },
			doc:  "The ports between servers accept both TLS and plain connections."},
		{key: "quorum.auth.enableSasl", kind: boolean, spell: fileOnly, def: "false",
			bind: func(c *Config) any { return &c.Ensemble.Security.SASL },
			doc:  "Let other servers authenticate with [SASL](../security/quorum-security.md#sasl)."},
		{key: "quorum.auth.learnerRequireSasl", protects: "true", kind: boolean, spell: fileOnly, def: "false",
			bind: func(c *Config) any { return &c.Ensemble.Security.LearnerRequiresSASL },
			doc:  "Authenticate on outgoing connections."},
		{key: "quorum.auth.serverRequireSasl", protects: "true", kind: boolean, spell: fileOnly, def: "false",
			bind: func(c *Config) any { return &c.Ensemble.Security.ServerRequiresSASL },
			doc:  "Refuse servers that do not authenticate."},
		{key: "quorum.auth.learner.saslLoginContext", kind: text, spell: fileOnly, def: "QuorumLearner",
			bind: func(c *Config) any { return &c.Ensemble.Security.LearnerSection },
			doc:  "JAAS section for outgoing connections."},
		{key: "quorum.auth.server.saslLoginContext", kind: text, spell: fileOnly, def: "QuorumServer",
			bind: func(c *Config) any { return &c.Ensemble.Security.ServerSection },
			doc:  "JAAS section for incoming connections."},
		{key: "quorum.auth.kerberos.servicePrincipal", kind: text, spell: fileOnly, def: "zkquorum/localhost",
			bind: func(c *Config) any { return &c.Ensemble.Security.ServicePrincipal },
			doc:  "Kerberos principal of the other servers. `_HOST` stands for the host in a server line."},
	}}
}
