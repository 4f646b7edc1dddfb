// SPDX-License-Identifier: Apache-2.0

package store

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"golang.org/x/crypto/x509roots/fallback/bundle"

	"paddock/internal/test/certtest"
	"paddock/internal/test/storetest"
)

func setSystemRoots(t *testing.T, pool *x509.CertPool) {
	old := systemRoots
	t.Cleanup(func() { systemRoots = old })
	systemRoots = func() (*x509.CertPool, error) { return pool, nil }
}

func setPublicRoots(t *testing.T, roots ...bundle.Root) {
	old := publicRoots
	t.Cleanup(func() { publicRoots = old })
	publicRoots = func() iter.Seq[bundle.Root] { return slices.Values(roots) }
}

// setenvFile points a variable at a new file.
func setenvFile(t *testing.T, variable, text string) {
	file := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	t.Setenv(variable, file)
}

// mockHTTPS starts an empty store that also serves STS, with a certificate from ca.
func mockHTTPS(t *testing.T, ca *certtest.CA) {
	mux := http.NewServeMux()
	mux.Handle("GET /", new(storetest.Memory))
	mux.HandleFunc("POST /", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
			<AccessKeyId>role-key</AccessKeyId><SecretAccessKey>role-secret</SecretAccessKey>
			<SessionToken>token</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
			</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`)
	})
	s := httptest.NewUnstartedServer(mux)
	s.TLS = &tls.Config{Certificates: []tls.Certificate{ca.Issue("store").TLS()}}
	s.StartTLS()
	t.Cleanup(s.Close)
	storetest.Setenv(t, s.URL)
}

func TestTrustedCAs(t *testing.T) {
	public, distrusted, private := certtest.NewCA(t), certtest.NewCA(t), certtest.NewCA(t)
	setPublicRoots(t, bundle.Root{Certificate: public.Leaf.Raw}, bundle.Root{
		Certificate: distrusted.Leaf.Raw,
		Constraint:  func([]*x509.Certificate) error { return errors.New("distrusted") },
	})
	file := private.TrustStore(certtest.PEM)
	defaults := func(*testing.T) {}
	variable := func(t *testing.T) { t.Setenv("AWS_CA_BUNDLE", file) }
	profile := func(t *testing.T) { setenvFile(t, "AWS_CONFIG_FILE", "[default]\nca_bundle = "+file) }
	system := func(t *testing.T) { setSystemRoots(t, private.Pool()) }
	role := func(t *testing.T) {
		t.Setenv("AWS_ACCESS_KEY_ID", "")
		t.Setenv("AWS_REGION", "north-7")
		t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::000000000000:role/backup")
		setenvFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "token")
	}
	for name, tc := range map[string]struct {
		setup   func(*testing.T)
		issuer  *certtest.CA
		trusted bool
	}{
		"public CA":                     {defaults, public, true},
		"public CA for STS":             {role, public, true},
		"public CA with a constraint":   {defaults, distrusted, false},
		"unknown CA":                    {defaults, private, false},
		"AWS_CA_BUNDLE":                 {variable, private, true},
		"AWS_CA_BUNDLE restricts trust": {variable, public, false},
		"ca_bundle":                     {profile, private, true},
		"ca_bundle restricts trust":     {profile, public, false},
		"system CAs restrict trust":     {system, public, false},
	} {
		t.Run(name, func(t *testing.T) {
			setSystemRoots(t, x509.NewCertPool())
			mockHTTPS(t, tc.issuer)
			tc.setup(t)
			s, err := Open(t.Context(), storetest.Bucket)
			must(t, err)
			_, _, err = s.List(t.Context(), "")
			if tc.trusted {
				must(t, err)
			} else if !errors.As(err, new(*tls.CertificateVerificationError)) {
				t.Errorf("got %v, want a rejected certificate", err)
			}
		})
	}
}

// A test cannot get a certificate from a public CA, so this one verifies the root itself.
func TestEmbeddedRootsIncludeAmazons(t *testing.T) {
	setSystemRoots(t, x509.NewCertPool())
	storetest.Mock(t, http.NotFound)
	cfg, err := loadConfig(t.Context(), nil)
	must(t, err)
	pool := cfg.HTTPClient.(*awshttp.BuildableClient).GetTransport().TLSClientConfig.RootCAs
	if pool == nil {
		t.Fatal("the client uses the system's CAs")
	}
	for root := range bundle.Roots() {
		cert, err := x509.ParseCertificate(root.Certificate)
		must(t, err)
		if strings.HasPrefix(cert.Subject.CommonName, "Amazon Root CA") {
			_, err = cert.Verify(x509.VerifyOptions{Roots: pool, CurrentTime: cert.NotBefore})
			must(t, err)
			return
		}
	}
	t.Error("the bundle has no Amazon root")
}
