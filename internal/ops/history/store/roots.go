// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/smithy-go/logging"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// Only tests change these.
var (
	systemRoots = x509.SystemCertPool
	publicRoots = bundle.Roots
)

// loadConfig loads the SDK's settings. Its clients trust the configured CA bundle, or else the system's CAs,
// or else the embedded public ones. x509.SetFallbackRoots would extend that trust to every other connection.
func loadConfig(ctx context.Context, dial dialFunc) (aws.Config, error) {
	var roots *x509.CertPool // nil selects the system's
	if system, err := systemRoots(); err == nil && isEmptyPool(system) {
		roots = x509.NewCertPool()
	}
	// LoadDefaultConfig builds the STS client, so the pool must already be in place. It also adds
	// AWS_CA_BUNDLE or ca_bundle to the pool, which must therefore stay empty until it returns.
	client := httpClient(dial).WithTransportOptions(func(t *http.Transport) { t.TLSClientConfig.RootCAs = roots })
	cfg, err := loadWithRoles(ctx, config.WithHTTPClient(client), config.WithLogger(logging.Nop{}),
		config.WithDefaultsMode(aws.DefaultsModeLegacy)) // other modes replace the dialer, and with it the timeout
	if err == nil && roots != nil && isEmptyPool(roots) {
		err = addPublicRoots(roots)
	}
	return cfg, err
}

// isEmptyPool is false for the system pool of macOS and Windows, which stands for the platform's verifier.
func isEmptyPool(pool *x509.CertPool) bool { return pool.Equal(x509.NewCertPool()) }

func addPublicRoots(pool *x509.CertPool) error {
	for root := range publicRoots() {
		cert, err := x509.ParseCertificate(root.Certificate)
		if err != nil {
			return fmt.Errorf("parsing an embedded CA certificate: %w", err)
		}
		pool.AddCertWithConstraint(cert, root.Constraint)
	}
	return nil
}
