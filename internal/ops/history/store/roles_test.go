// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	"paddock/internal/test/storetest"
)

// The client only notes where it would connect, so nothing leaves this process.
func TestWhereAWebIdentityTokenGoes(t *testing.T) {
	const amazon = "sts.eu-west-1.amazonaws.com:443"
	for name, row := range map[string]struct{ all, s3, sts, want string }{
		"another service":       {all: "https://store.invalid:9000", want: "store.invalid:9000"},
		"with its own STS":      {all: "https://store.invalid", sts: "https://sts.invalid", want: "sts.invalid:443"},
		"a lookalike":           {all: "https://amazonaws.com.invalid", want: "amazonaws.com.invalid:443"},
		"Amazon":                {want: amazon},
		"Amazon's VPC endpoint": {all: "https://bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com", want: amazon},
		"a proxy for S3":        {s3: "https://proxy.invalid", want: amazon},
	} {
		t.Run(name, func(t *testing.T) {
			storetest.Mock(t, http.NotFound)
			for variable, value := range map[string]string{
				"AWS_ENDPOINT_URL": row.all, "AWS_ENDPOINT_URL_S3": row.s3, "AWS_ENDPOINT_URL_STS": row.sts,
				"AWS_ACCESS_KEY_ID": "", "AWS_REGION": "eu-west-1", "AWS_MAX_ATTEMPTS": "1", "NO_PROXY": "*",
				"AWS_ROLE_ARN": "arn:aws:iam::000000000000:role/backup",
			} {
				t.Setenv(variable, value)
			}
			setenvFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "token")
			var dialed atomic.Value
			cfg, err := loadConfig(t.Context(), func(_ context.Context, _, addr string) (net.Conn, error) {
				dialed.Store(addr)
				return nil, errors.New("this test has no network")
			})
			must(t, err)
			if _, err := cfg.Credentials.Retrieve(t.Context()); err == nil || dialed.Load() != row.want {
				t.Errorf("the token would go to %v, want %s: %v", dialed.Load(), row.want, err)
			}
		})
	}
}
