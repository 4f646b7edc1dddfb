// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"paddock/internal/certs"
	"paddock/internal/config"
	"paddock/internal/jaas"
	"paddock/internal/kerberos"
	"paddock/internal/peernet"
	"paddock/internal/quorum"
	"paddock/internal/sasl"
)

// quorumSecurity holds TLS and SASL between servers. The zero value has neither.
type quorumSecurity struct {
	tls   peernet.TLS
	sasl  peernet.SASL
	certs *certs.Source   // nil without TLS
	login *kerberos.Login // nil without Kerberos
}

// load reads the stores and the JAAS file. The caller must close q, even after an error.
func (q *quorumSecurity) load(cfg *config.Config, log *slog.Logger) error {
	if !cfg.Distributed() {
		return nil
	}
	// The errors are not wrapped: ExitStatus would take a missing file for a data directory.
	if err := q.loadTLS(cfg, log); err != nil {
		return fmt.Errorf("TLS between servers: %v", err)
	}
	if err := q.loadSASL(cfg, log); err != nil {
		return fmt.Errorf("SASL between servers: %v", err)
	}
	needsCertificate := q.tls.Required && !slices.Contains([]string{"want", "none"}, strings.ToLower(cfg.QuorumTLS.ClientAuth))
	if (q.tls.Server != nil || q.sasl.Server != nil) && !needsCertificate && !q.sasl.Required {
		log.Warn("servers that do not authenticate can still join: set quorum.auth.serverRequireSasl=true, " +
			"or sslQuorum=true with portUnification=false and ssl.quorum.clientAuth=need")
	}
	return nil
}

func (q *quorumSecurity) close() {
	if q.certs != nil {
		q.certs.Close()
	}
	if q.login != nil {
		q.login.Close()
	}
}

func (q *quorumSecurity) loadTLS(cfg *config.Config, log *slog.Logger) (err error) {
	set := cfg.Ensemble.Security
	if !set.TLS && !set.PortUnification {
		return nil
	}
	if q.certs, err = certs.Load(cfg.QuorumTLS, log); err != nil {
		return err
	}
	q.tls = peernet.TLS{Server: q.certs.Server(), Required: !set.PortUnification, DetectWithin: cfg.QuorumTLS.DetectionTimeout}
	if set.TLS {
		q.tls.Client = q.certs.Client
	}
	return nil
}

func (q *quorumSecurity) loadSASL(cfg *config.Config, log *slog.Logger) error {
	set := cfg.Ensemble.Security
	if !set.SASL {
		return nil
	}
	if cfg.SASL.JAASFile == "" {
		return errors.New("quorum.auth.enableSasl=true needs a JAAS file: set java.security.auth.login.config")
	}
	file, err := loadJAAS(cfg)
	if err != nil {
		return err
	}
	for _, section := range []string{set.ServerSection, set.LearnerSection} {
		if len(file[section]) == 0 {
			return fmt.Errorf("%s has no section %s", cfg.SASL.JAASFile, section)
		}
	}
	if err := q.loadServer(cfg, file, log); err != nil {
		return fmt.Errorf("%s: section %s: %w", cfg.SASL.JAASFile, set.ServerSection, err)
	}
	if err := q.loadLearner(cfg, file, log); err != nil {
		return fmt.Errorf("%s: section %s: %w", cfg.SASL.JAASFile, set.LearnerSection, err)
	}
	q.sasl.Required, q.sasl.MaxDelay = set.ServerRequiresSASL, cfg.AuthFailureMaxDelay
	if !set.LearnerRequiresSASL {
		q.sasl.Client = nil // loaded all the same, so that a mistake shows in the first step of a switch
	}
	return nil
}

// loadServer selects the mechanism for accepted connections.
func (q *quorumSecurity) loadServer(cfg *config.Config, file jaas.File, log *slog.Logger) error {
	section := cfg.Ensemble.Security.ServerSection
	if entry, ok := file.Kerberos(section); ok {
		acceptor, err := kerberos.NewAcceptor(entry, memberKerberos(cfg), log)
		q.sasl.Server = func(ctx context.Context, hosts func() []string) sasl.Server {
			return membersOnly{acceptor.Server(), func(host string) bool {
				return slices.ContainsFunc(hosts(), func(h string) bool { return strings.EqualFold(principalHost(ctx, cfg, h), host) })
			}}
		}
		return err
	}
	users := file.Users(section)
	if len(users) == 0 {
		return errors.New("it has neither a Krb5LoginModule nor an option user_NAME")
	}
	q.sasl.Server = func(context.Context, func() []string) sasl.Server {
		return sasl.NewDigestServer(sasl.QuorumService, users)
	}
	return nil
}

// loadLearner selects the mechanism for dialled connections.
func (q *quorumSecurity) loadLearner(cfg *config.Config, file jaas.File, log *slog.Logger) (err error) {
	set := cfg.Ensemble.Security
	if entry, ok := file.Kerberos(set.LearnerSection); ok {
		q.login, err = kerberos.NewLogin(entry, memberKerberos(cfg), log)
		q.sasl.Client = func(ctx context.Context, host string) sasl.Client {
			return q.login.Client(ctx, kerberos.ReplaceHost(set.ServicePrincipal, principalHost(ctx, cfg, host)))
		}
		return err
	}
	user, password, ok := file.Credentials(set.LearnerSection)
	if !ok {
		return errors.New("it has neither a Krb5LoginModule nor the options username and password")
	}
	q.sasl.Client = func(context.Context, string) sasl.Client {
		return sasl.NewDigestClient(sasl.QuorumService, user, password)
	}
	return nil
}

// memberKerberos makes _HOST in this server's own principal the host that the others expect.
func memberKerberos(cfg *config.Config) kerberos.Config {
	k := kerberosConfig(cfg)
	if own, ok := cfg.Ensemble.Members.Member(cfg.Ensemble.ServerID); ok && own.Reach() != quorum.Nowhere {
		k.Host = principalHost(context.Background(), cfg, peernet.ServiceHost(own))
	}
	return k
}

// principalHost returns the name that the host of a server line has in a principal.
func principalHost(ctx context.Context, cfg *config.Config, host string) string {
	if cfg.SASL.CanonicalizeHostNames {
		return kerberos.CanonicalHost(ctx, host)
	}
	return host
}

// membersOnly accepts only the principals of members' hosts. A valid ticket is not enough,
// since every user of the realm can get one.
type membersOnly struct {
	*kerberos.Server
	isMember func(host string) bool
}

func (m membersOnly) Next(response []byte) ([]byte, error) {
	challenge, err := m.Server.Next(response)
	if err != nil || !m.Done() {
		return challenge, err
	}
	return challenge, authorizePeer(m.Identity(), m.AuthorizationID(), m.isMember)
}

func authorizePeer(principal, actsAs string, isMember func(host string) bool) error {
	_, host, _ := kerberos.Split(principal)
	switch {
	case actsAs != principal:
		return fmt.Errorf("the principal %s asks to act as another one", principal)
	case host == "" || strings.Count(principal, "@") != 1:
		return fmt.Errorf("the principal %s is not of the form name/host@REALM", principal)
	case !isMember(host):
		return fmt.Errorf("the host of the principal %s is in no server line", principal)
	}
	return nil
}
