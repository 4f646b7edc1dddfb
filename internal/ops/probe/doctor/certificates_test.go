// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"crypto/x509"
	"maps"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestStoresOfAMember(t *testing.T) {
	ca := certtest.NewCA(t)
	named := func(options ...certtest.Option) *certtest.Cert {
		return ca.Issue("own", append(options, certtest.Hosts("zk1"))...)
	}
	ending := certtest.NewCA(t, certtest.Expires(time.Now().Add(9*day+time.Hour)))
	ended := certtest.NewCA(t, certtest.Expires(time.Now().Add(-day)))
	for name, tc := range map[string]struct {
		own           *certtest.Cert
		trusted, more string
		noReverse     bool
		want          []string
	}{
		"right":             {own: named()},
		"another host":      {own: ca.Issue("own", certtest.Hosts("elsewhere")), want: []string{`error certificates .*tls.crt: .*not for the host "zk1"`}},
		"names not checked": {own: ca.Issue("own", certtest.Hosts("elsewhere")), more: " ssl.quorum.hostnameVerification=false"},
		"no reverse DNS":    {own: named(), noReverse: true, want: []string{`warning certificates .*not for the host "192.0.2.1"`}},
		"only for a server": {own: named(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
			want: []string{"error certificates .*lacks clientAuth"}},
		"another authority": {own: certtest.NewCA(t).Issue("own", certtest.Hosts("zk1")), want: []string{"warning certificates .*trustStore .* refuses it"}},
		"an ending root": {own: named(), trusted: ending.TrustStore(certtest.PEM),
			want: []string{"warning certificates .*the trusted certificate .*trusted.pem expires in 9 days"}},
		"an ended root": {own: named(), trusted: ended.TrustStore(certtest.PEM), want: []string{"warning certificates .*trusted.pem expired on"}},
		"an odd root":   {own: named(), trusted: "../../../security/certs/testdata/pss.pem", want: []string{"warning certificates .*trusted.pem: PEM block 3: .*RSA-PSS"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir, trusted := t.TempDir(), read(t, ca.TrustStore(certtest.PEM))
			if tc.trusted != "" {
				trusted += read(t, tc.trusted)
			}
			write(t, filepath.Join(dir, "trusted.pem"), trusted)
			write(t, filepath.Join(dir, "myid"), "1")
			key, chain := tc.own.Pair()
			c := offline(t)
			if !tc.noReverse {
				c.reverse = func(context.Context, string) ([]string, error) { return []string{"zk1"}, nil }
			}
			c.finds(writeConfig(t, dir, "server.1=zk1:2888:3888 server.2=zk2:2888:3888 server.3=zk3:2888:3888 sslQuorum=true"+tc.more+
				filepath.ToSlash(" ssl.quorum.keyStore.location="+key+" ssl.quorum.keyStore.certificatePath="+chain+
					" ssl.quorum.trustStore.location="+filepath.Join(dir, "trusted.pem"))), tc.want...)
		})
	}
}

func TestAuthorityOfARunningServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options("client.portUnification=true")
		clients := certtest.NewCA(t, certtest.Expires(time.Now().Add(9*day+time.Hour)))
		maps.Copy(opt.Settings, clients.PairKeys("ssl.", certtest.NewCA(t).Issue("server")))
		opt.Hooks.Security = seclibs.Libraries{}
		newClinic(t).finds(servertest.Start(t, opt).Addr(), "warning certificates .*a CA .* in use on the client port.* 9 days")
	})
}
