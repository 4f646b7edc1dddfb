// SPDX-License-Identifier: Apache-2.0

package store

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	"paddock/internal/test/storetest"
)

// The client only notes where it would connect, so nothing leaves this process.
func TestWhereARoleIsAssumed(t *testing.T) {
	const amazon = "sts.eu-west-1.amazonaws.com:443"
	for name, row := range map[string]struct{ all, s3, sts, region, want string }{
		"another service":       {all: "https://store.invalid:9000", want: "store.invalid:9000"},
		"with its own STS":      {all: "https://store.invalid", sts: "https://sts.invalid", want: "sts.invalid:443"},
		"a lookalike":           {all: "https://amazonaws.com.invalid", want: "amazonaws.com.invalid:443"},
		"Amazon":                {want: amazon},
		"Amazon's VPC endpoint": {all: "https://bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com", want: amazon},
		"Amazon in Europe": {all: "https://s3.eusc-de-east-1.amazonaws.eu", region: "eusc-de-east-1",
			want: "sts.eusc-de-east-1.amazonaws.eu:443"},
		"a proxy for S3": {s3: "https://proxy.invalid", want: amazon},
	} {
		for _, role := range []string{"a web identity", "a source profile"} {
			t.Run(name+", "+role, func(t *testing.T) {
				storetest.Mock(t, http.NotFound)
				for variable, value := range map[string]string{
					"AWS_ENDPOINT_URL": row.all, "AWS_ENDPOINT_URL_S3": row.s3, "AWS_ENDPOINT_URL_STS": row.sts,
					"AWS_ACCESS_KEY_ID": "", "AWS_REGION": cmp.Or(row.region, "eu-west-1"), "NO_PROXY": "*",
				} {
					t.Setenv(variable, value)
				}
				const arn = "arn:aws:iam::000000000000:role/backup"
				if role == "a web identity" {
					t.Setenv("AWS_ROLE_ARN", arn)
					setenvFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "token")
				} else {
					setenvFile(t, "AWS_CONFIG_FILE", "[default]\nrole_arn="+arn+"\nsource_profile=keys\n"+
						"[profile keys]\naws_access_key_id="+storetest.Key+
						"\naws_secret_access_key="+storetest.Secret+"\n")
				}
				var dialed atomic.Value
				cfg, err := loadConfig(t.Context(), func(_ context.Context, _, addr string) (net.Conn, error) {
					dialed.Store(addr)
					return nil, errors.New("this test has no network")
				})
				must(t, err)
				if _, err := cfg.Credentials.Retrieve(t.Context()); err == nil || dialed.Load() != row.want {
					t.Errorf("the request would go to %v, want %s: %v", dialed.Load(), row.want, err)
				}
			})
		}
	}
}
