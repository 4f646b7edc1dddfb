// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"slices"

	"paddock/internal/config"
	"paddock/internal/security/acl"
	"paddock/internal/security/jaas"
	"paddock/internal/security/sasl"
	"paddock/internal/security/secret"
	"paddock/proto"
)

// loadJAAS reads the JAAS file. It returns no sections if none is configured.
func loadJAAS(cfg *config.Config) (jaas.File, error) {
	if cfg.SASL.JAASFile == "" {
		return nil, nil
	}
	return jaas.LoadWith(cfg.SASL.JAASFile, cfg.Properties)
}

// clientSASL returns how clients authenticate with SASL.
func clientSASL(cfg *config.Config, security Security, log *slog.Logger) (sasl.Policy, error) {
	secret.Warn(log, jaas.Path(cfg.SASL.JAASFile)) // also for SASL between servers
	file, err := loadJAAS(cfg)
	if errors.Is(err, fs.ErrNotExist) && !cfg.AuthProviders[acl.SASL] {
		// Without the scheme no ACL depends on the file, and such configurations have always started.
		log.Warn("SASL for clients is off", "err", err)
	} else if err != nil {
		return sasl.Policy{}, err
	}
	newServer, err := saslMechanism(cfg, security, file, log)
	if newServer == nil {
		return sasl.Policy{}, err
	}
	if !cfg.AuthProviders[acl.SASL] {
		log.Warn("clients can authenticate with SASL, but ACLs cannot name them: " +
			"set authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider")
	}
	identity, err := security.Identities(cfg)
	if err != nil {
		return sasl.Policy{}, err
	}
	return sasl.Policy{NewServer: newServer, Identity: identity, Failure: saslFailure(cfg)}, nil
}

// saslMechanism returns the server's mechanism, or nil. There is only one, because the protocol cannot negotiate it.
func saslMechanism(cfg *config.Config, security Security, file jaas.File, log *slog.Logger) (func() sasl.Server, error) {
	section := cfg.SASL.ServerSection
	if entry, ok := file.Kerberos(section); ok {
		if len(cfg.SASL.Users) > 0 {
			return nil, fmt.Errorf("saslUser.* needs DIGEST-MD5, but section %s of the JAAS file selects Kerberos", section)
		}
		newServer, err := security.AcceptClients(cfg, entry, log)
		if err != nil {
			return nil, fmt.Errorf("section %s of the JAAS file: %w", section, err)
		}
		log.Info("SASL for clients", "mechanism", "GSSAPI")
		return newServer, nil
	}
	if len(file[section]) == 0 && len(cfg.SASL.Users) == 0 {
		if cfg.AuthProviders[acl.SASL] {
			log.Warn("no client can authenticate with SASL: set saslUser.NAME, or name a JAAS file with this section", "section", section)
		}
		return nil, nil
	}
	if err := sasl.CheckDigest(); err != nil {
		return nil, fmt.Errorf("SASL for clients: %w", err)
	}
	users := file.Users(section)
	maps.Copy(users, cfg.SASL.Users)
	if cfg.SASL.SuperPassword != "" {
		users["super"] = cfg.SASL.SuperPassword
	}
	log.Info("SASL for clients", "mechanism", "DIGEST-MD5", "users", len(users))
	return func() sasl.Server { return sasl.NewDigestServer(sasl.ClientService, users) }, nil
}

func saslFailure(cfg *config.Config) proto.Code {
	switch {
	case cfg.EnforceAuth.Enabled && slices.Contains(cfg.EnforceAuth.Schemes, acl.SASL):
		return proto.ErrSessionClosedSASL
	case cfg.SASL.AllowFailed:
		return proto.OK
	}
	return proto.ErrAuthFailed
}
