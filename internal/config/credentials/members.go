// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/consensus/peernet"
	"paddock/internal/security/jaas"
	"paddock/internal/security/sasl"
	"paddock/internal/sys/hostnames"
)

// Members holds TLS and SASL between servers.
type Members struct {
	security Security

	TLS   peernet.TLS
	SASL  peernet.SASL
	Certs Certs       // nil without TLS
	Login MemberLogin // nil without Kerberos

	// Names serves the ports and the checks of names in TLS and Kerberos, so that a failover needs no name server.
	Names hostnames.Cache
}

// LoadMembers loads what Load leaves out for a single server. The caller closes the result.
func LoadMembers(cfg *config.Config, security Security, log *slog.Logger) (*Members, error) {
	q := &Members{security: security}
	if err := errors.Join(q.load(cfg, log)...); err != nil {
		q.Close()
		return nil, err
	}
	return q, nil
}

// Close ends the reloads of the stores and the renewals of the ticket.
func (q *Members) Close() {
	if q.Certs != nil {
		q.Certs.Close()
	}
	if q.Login != nil {
		q.Login.Close()
	}
}

// A MembersError refuses the TLS or SASL settings between servers. It does not wrap its cause, because ExitStatus
// would take a missing file for a data directory.
type MembersError struct {
	Layer string
	Cause error
}

func (e *MembersError) Error() string { return fmt.Sprintf("%s between servers: %v", e.Layer, e.Cause) }

// load reads the stores and the JAAS file. It returns the reasons for which they are refused.
func (q *Members) load(cfg *config.Config, log *slog.Logger) (refusals []error) {
	if err := q.loadTLS(cfg, log); err != nil {
		refusals = append(refusals, &MembersError{"TLS", err})
	}
	if err := q.loadSASL(cfg, log); err != nil {
		refusals = append(refusals, &MembersError{"SASL", err})
	}
	if len(refusals) > 0 {
		return refusals
	}
	needsCertificate := q.TLS.Required && !slices.Contains([]string{"want", "none"}, strings.ToLower(cfg.QuorumTLS.ClientAuth))
	if (q.TLS.Server != nil || q.SASL.Server != nil) && !needsCertificate && !q.SASL.Required {
		log.Warn("servers that do not authenticate can still join: set quorum.auth.serverRequireSasl=true, " +
			"or sslQuorum=true with portUnification=false and ssl.quorum.clientAuth=need")
	}
	return nil
}

func (q *Members) loadTLS(cfg *config.Config, log *slog.Logger) (err error) {
	set := cfg.Ensemble.Security
	if !set.TLS && !set.PortUnification {
		return nil
	}
	settings := cfg.QuorumTLS
	settings.Resolver = &q.Names
	q.Names.Reverse = settings.HostnameVerification && settings.AllowReverseDNSLookup
	q.Certs, err = q.security.LoadCerts(settings, log)
	if err != nil {
		return err
	}
	q.TLS = peernet.TLS{Server: q.Certs.Server(), Required: !set.PortUnification, DetectWithin: cfg.QuorumTLS.DetectionTimeout}
	if set.TLS {
		q.TLS.Client = q.Certs.Client
	}
	return nil
}

func (q *Members) loadSASL(cfg *config.Config, log *slog.Logger) error {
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
	q.Names.Reverse = q.Names.Reverse || cfg.SASL.CanonicalizeHostNames
	q.SASL.Required, q.SASL.MaxDelay = set.ServerRequiresSASL, cfg.AuthFailureMaxDelay
	if !set.LearnerRequiresSASL {
		q.SASL.Client = nil // loaded all the same, so that a mistake shows in the first step of a switch
	}
	return nil
}

// loadServer selects the mechanism for accepted connections.
func (q *Members) loadServer(cfg *config.Config, file jaas.File, log *slog.Logger) (err error) {
	section := cfg.Ensemble.Security.ServerSection
	if entry, ok := file.Kerberos(section); ok {
		q.SASL.Server, err = q.security.AcceptMembers(cfg, entry, &q.Names, log)
		return err
	}
	users := file.Users(section)
	if len(users) == 0 {
		return errors.New("it has neither a Krb5LoginModule nor an option user_NAME")
	}
	q.SASL.Server = func(context.Context, func() []string) sasl.Server {
		return sasl.NewDigestServer(sasl.QuorumService, users)
	}
	return sasl.CheckDigest()
}

// loadLearner selects the mechanism for dialled connections.
func (q *Members) loadLearner(cfg *config.Config, file jaas.File, log *slog.Logger) (err error) {
	set := cfg.Ensemble.Security
	if entry, ok := file.Kerberos(set.LearnerSection); ok {
		if q.Login, err = q.security.LoginAsMember(cfg, entry, &q.Names, log); err == nil {
			q.SASL.Client = q.Login.Client
		}
		return err
	}
	user, password, ok := file.Credentials(set.LearnerSection)
	if !ok {
		return errors.New("it has neither a Krb5LoginModule nor the options username and password")
	}
	q.SASL.Client = func(context.Context, string) sasl.Client {
		return sasl.NewDigestClient(sasl.QuorumService, user, password)
	}
	return sasl.CheckDigest()
}
