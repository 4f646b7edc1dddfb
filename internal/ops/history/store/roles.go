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

// loadWithRoles is config.LoadDefaultConfig, but assumes roles at the configured service. The SDK builds
// its STS clients before it reads AWS_ENDPOINT_URL, and would send a token or a signed request to Amazon.
func loadWithRoles(ctx context.Context, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	cfg, err := config.LoadDefaultConfig(ctx, options...)
	if err != nil || cfg.BaseEndpoint == nil || isAmazons(*cfg.BaseEndpoint) { // Amazon's S3 endpoints serve no STS
		return cfg, err
	}
	client := sts.NewFromConfig(cfg) // AWS_ENDPOINT_URL_STS still takes precedence
	useClient := func(o *stscreds.WebIdentityRoleOptions) { o.Client = client }
	useEndpoint := func(o *stscreds.AssumeRoleOptions) {
		if own, ok := o.Client.(*sts.Client); ok { // it signs with the keys of source_profile
			settings := own.Options()
			settings.BaseEndpoint = client.Options().BaseEndpoint
			o.Client = sts.New(settings)
		}
	}
	options = append(options, config.WithWebIdentityRoleCredentialOptions(useClient),
		config.WithAssumeRoleCredentialOptions(useEndpoint))
	return config.LoadDefaultConfig(ctx, options...)
}

// amazonsDomains are the DNS suffixes of the SDK's partitions, which it does not export.
var amazonsDomains = []string{
	".amazonaws.com", ".api.aws",
	".amazonaws.com.cn", ".api.amazonwebservices.com.cn",
	".amazonaws.eu", ".api.amazonwebservices.eu",
	".c2s.ic.gov", ".api.aws.ic.gov",
	".sc2s.sgov.gov", ".api.aws.scloud",
	".cloud.adc-e.uk", ".api.cloud-aws.adc-e.uk",
	".csp.hci.ic.gov", ".api.aws.hci.ic.gov",
}

func isAmazons(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil {
		return false // openS3 rejects it
	}
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	return slices.ContainsFunc(amazonsDomains, func(domain string) bool { return strings.HasSuffix(host, domain) })
}
