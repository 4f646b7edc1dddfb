// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// loadWithRoles is config.LoadDefaultConfig, but keeps a web identity token with the configured service. The SDK
// builds its STS client before it reads AWS_ENDPOINT_URL, and would send the token to Amazon.
func loadWithRoles(ctx context.Context, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	cfg, err := config.LoadDefaultConfig(ctx, options...)
	if err != nil || cfg.BaseEndpoint == nil || isAmazons(*cfg.BaseEndpoint) { // Amazon's S3 endpoints serve no STS
		return cfg, err
	}
	client := sts.NewFromConfig(cfg) // AWS_ENDPOINT_URL_STS still takes precedence
	useClient := func(o *stscreds.WebIdentityRoleOptions) { o.Client = client }
	return config.LoadDefaultConfig(ctx, append(options, config.WithWebIdentityRoleCredentialOptions(useClient))...)
}

func isAmazons(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil {
		return false // openS3 rejects it
	}
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	domains := []string{".amazonaws.com", ".amazonaws.com.cn", ".api.aws"}
	return slices.ContainsFunc(domains, func(domain string) bool { return strings.HasSuffix(host, domain) })
}
