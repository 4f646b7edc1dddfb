// SPDX-License-Identifier: Apache-2.0

package tlsconf

import (
	"crypto/tls"
	"errors"
)

// A NamedStore is a Store with its configuration key, such as ssl.keyStore.
type NamedStore struct {
	Store
	Key string
}

// String names the store and its files, for messages.
func (s NamedStore) String() string {
	if s.CertificatePath != "" {
		return s.Key + " " + s.Location + " and " + s.CertificatePath
	}
	return s.Key + " " + s.Location
}

// A StorePair is a key store and a trust store that are loaded together.
type StorePair struct{ Keys, Trust NamedStore }

// ServerCertStores returns the stores from which server certificates are presented and verified.
// Only Quorum both dials and accepts connections, so other roles use ClientCertStores for everything.
func (s *Settings) ServerCertStores() StorePair {
	if s.Role == Quorum {
		return s.commonStores()
	}
	return s.ClientCertStores()
}

// ClientCertStores returns the stores from which client certificates are presented and verified.
// That includes server.trustStore, with which a server verifies its clients.
// As in ZooKeeper 3.10, a store with a location replaces the common one entirely, including its password and type.
func (s *Settings) ClientCertStores() StorePair {
	pair := s.commonStores()
	dials, accepts := s.Role == Client || s.Role == Quorum, s.Role != Client
	if dials && s.ClientKeyStore.Location != "" {
		pair.Keys = NamedStore{s.ClientKeyStore, s.Key("client.keyStore")}
	}
	if accepts && s.ServerTrustStore.Location != "" {
		pair.Trust = NamedStore{s.ServerTrustStore, s.Key("server.trustStore")}
	}
	return pair
}

func (s *Settings) commonStores() StorePair {
	return StorePair{NamedStore{s.KeyStore, s.Key("keyStore")}, NamedStore{s.TrustStore, s.Key("trustStore")}}
}

// RequireStores reports a store that the role needs and lacks. A server never falls back to the system's
// authorities, because anybody can get a certificate from them.
func (s *Settings) RequireStores(auth tls.ClientAuthType) error {
	pair := s.ServerCertStores()
	switch {
	case pair.Keys.CertificatePath != "" && pair.Keys.Location == "":
		return errors.New(pair.Keys.Key + ".location is not set: the certificate in " + pair.Keys.CertificatePath + " needs its key")
	case s.Role == Client:
	case pair.Keys.Location == "":
		return errors.New(pair.Keys.Key + ".location is not set: TLS needs a key and a certificate")
	case pair.Trust.Location == "" && (s.Role == Quorum || auth == tls.RequireAndVerifyClientCert):
		return errors.New(pair.Trust.Key + ".location is not set: the server could verify no peer")
	}
	return nil
}
