// SPDX-License-Identifier: Apache-2.0

package pki

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/sys/textfile"
)

// issued returns the names of the role's key stores in the directory. It goes by key usage and not by issuer,
// so that a certificate from a replaced CA fails the renewal instead of expiring unnoticed.
func (r Request) issued() (names []string, err error) {
	entries, err := os.ReadDir(r.Dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		name, isPEM := strings.CutSuffix(entry.Name(), ".pem")
		if !isPEM {
			continue
		}
		path := filepath.Join(r.Dir, entry.Name())
		cert, err := firstCertificate(path)
		if err != nil {
			return nil, fmt.Errorf("cannot renew %s: %w; move it away, or name the certificates to renew", path, err)
		}
		isServer := slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
		if cert.IsCA || isServer != (r.Role == Server) {
			continue
		}
		if !clientName.MatchString(name) { // it also matches the name of every server's file
			return nil, fmt.Errorf("cannot renew %s: its name is invalid; move it away", path)
		}
		names = append(names, name)
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%s has no %s certificates to renew", r.Dir, r.Role)
	}
	return names, nil
}

func firstCertificate(path string) (*x509.Certificate, error) {
	data, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			return x509.ParseCertificate(block.Bytes)
		}
	}
	return nil, errors.New("it has no certificate")
}

// loadKeyPair is like tls.LoadX509KeyPair, but accepts the byte order mark that some editors add.
func loadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := textfile.Read(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := textfile.Read(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}
