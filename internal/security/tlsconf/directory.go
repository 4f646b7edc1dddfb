// SPDX-License-Identifier: Apache-2.0

package tlsconf

import (
	"os"
	"path/filepath"
)

// FindStores replaces each location that is a directory by the files in it. Such a directory is a mounted Secret of
// Kubernetes, and whoever writes the configuration may not know whether that Secret has Java's stores or PEM files.
func (s *Settings) FindStores() {
	for _, keys := range []*Store{&s.KeyStore, &s.ClientKeyStore} {
		keys.find("zookeeper.keystore.jks", "tls.key", "tls.crt")
	}
	for _, trust := range []*Store{&s.TrustStore, &s.ServerTrustStore} {
		trust.find("zookeeper.truststore.jks", "ca.crt", "")
	}
}

// find takes Java's store if it exists. Otherwise it takes the PEM file, so that an error names a missing file.
func (s *Store) find(java, pem, certificate string) {
	dir := s.Location
	info, err := os.Stat(dir)
	if err != nil || !info.IsDir() {
		return
	}
	s.Location = filepath.Join(dir, java)
	if _, err := os.Stat(s.Location); err == nil {
		return
	}
	s.Location = filepath.Join(dir, pem)
	if certificate != "" && s.CertificatePath == "" {
		s.CertificatePath = filepath.Join(dir, certificate)
	}
}
