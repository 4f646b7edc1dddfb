// SPDX-License-Identifier: Apache-2.0

package tlsconf

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
)

// versionsByName has the names of Java and Go in the form that shortVersion gives.
// The obsolete versions are known and enable nothing, as in current JDKs.
var versionsByName = map[string][]uint16{
	"TLS":   {tls.VersionTLS12, tls.VersionTLS13},
	"TLS13": {tls.VersionTLS13},
	"TLS12": {tls.VersionTLS12},
	"TLS11": nil, "TLS10": nil, "TLS1": nil, "SSL3": nil, "SSL2HELLO": nil,
}

// shortVersion turns TLSV1.3, TLS 1.3 and VERSIONTLS13 into TLS13.
var shortVersion = strings.NewReplacer("VERSION", "", "V", "", " ", "", ".", "")

// tls13Suites is the number of cipher suites that crypto/tls has for TLS 1.3. It cannot disable any of them.
const tls13Suites = 3

// ErrNoCipherSuite means that the settings allow no handshake.
var ErrNoCipherSuite = errors.New("no supported cipher suite for the enabled versions of TLS")

// Template returns the part of a configuration that does not depend on the stores.
func (s *Settings) Template(log *slog.Logger) (*tls.Config, error) {
	auth, err := s.clientAuth()
	if err != nil {
		return nil, err
	}
	versions, err := s.versions(log)
	if err != nil {
		return nil, err
	}
	suites := s.suites(log)
	if len(s.CipherSuites) > 0 {
		versions = slices.DeleteFunc(versions, func(v uint16) bool { return len(suites[v]) == 0 })
		if len(versions) == 0 {
			return nil, fmt.Errorf("%s names %w", s.Key("ciphersuites"), ErrNoCipherSuite)
		}
		if slices.Contains(versions, tls.VersionTLS13) && len(suites[tls.VersionTLS13]) < tls13Suites {
			log.Warn("all cipher suites of TLS 1.3 are enabled: they cannot be chosen one by one", "key", s.Key("ciphersuites"))
		}
	}
	return &tls.Config{
		ClientAuth:   auth,
		MinVersion:   slices.Min(versions),
		MaxVersion:   slices.Max(versions),
		CipherSuites: suites[tls.VersionTLS12],
		// Scripts read the response to a four-letter word with one call, which returns at most one record.
		DynamicRecordSizingDisabled: true,
	}, nil
}

// versions returns the enabled versions, at least one.
func (s *Settings) versions(log *slog.Logger) ([]uint16, error) {
	key, names := s.Key("enabledProtocols"), s.EnabledProtocols
	if len(names) == 0 {
		key, names = s.Key("protocol"), []string{cmp.Or(s.Protocol, "TLS")}
	}
	var all []uint16
	for _, name := range names {
		versions, known := versionsByName[shortVersion.Replace(strings.ToUpper(name))]
		if !known {
			return nil, fmt.Errorf("%s: %q is not a version of TLS: want TLSv1.2 or TLSv1.3", key, name)
		}
		if versions == nil {
			log.Warn("an obsolete version of TLS stays disabled", "key", key, "version", name)
		}
		all = append(all, versions...)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s enables neither TLSv1.2 nor TLSv1.3", key)
	}
	return all, nil
}

// suites returns the named cipher suites by version. Java has more suites than Go, so an unknown name is no error.
func (s *Settings) suites(log *slog.Logger) map[uint16][]uint16 {
	byVersion := map[uint16][]uint16{}
	var unsupported []string
	for _, name := range s.CipherSuites {
		suite := findSuite(name)
		if suite == nil {
			unsupported = append(unsupported, name)
			continue
		}
		if suite.Insecure {
			log.Warn("a weak cipher suite is enabled", "key", s.Key("ciphersuites"), "suite", name)
		}
		for _, v := range suite.SupportedVersions {
			if !slices.Contains(byVersion[v], suite.ID) {
				byVersion[v] = append(byVersion[v], suite.ID)
			}
		}
	}
	if len(unsupported) > 0 {
		log.Warn("unsupported cipher suites are left out", "key", s.Key("ciphersuites"), "suites", strings.Join(unsupported, ","))
	}
	return byVersion
}

// findSuite returns the suite with a name, or nil. It leaves out RC4 and 3DES, as current JDKs do.
func findSuite(name string) *tls.CipherSuite {
	if strings.Contains(name, "_RC4_") || strings.Contains(name, "_3DES_") {
		return nil
	}
	if rest, ok := strings.CutPrefix(name, "SSL_"); ok { // IBM's Java
		name = "TLS_" + rest
	}
	if strings.HasSuffix(name, "_POLY1305") { // Go's older constants
		name += "_SHA256"
	}
	for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if suite.Name == name {
			return suite
		}
	}
	return nil
}
