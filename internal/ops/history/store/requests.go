// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"paddock/internal/security/fips"
)

// shortestFIPSSecret gives the 112 bits below which the strict FIPS mode panics in HMAC. The signer adds four bytes.
const shortestFIPSSecret = 10

// A plainSigner signs only the headers that say what is stored, and those that S3 demands. The front ends of
// Google and Cloudflare change others, such as Accept-Encoding, before the store checks the signature.
type plainSigner struct{ s3.HTTPSignerV4 }

func (s plainSigner) SignHTTP(ctx context.Context, keys aws.Credentials, r *http.Request, payloadHash, service, region string,
	now time.Time, options ...func(*v4.SignerOptions)) error {
	if len(keys.SecretAccessKey) < shortestFIPSSecret {
		if err := fips.Refuse(fmt.Sprintf("a secret key of fewer than %d characters", shortestFIPSSecret)); err != nil {
			return err
		}
	}
	// The library names its operation in the query. No store needs that, and Google's may refuse it.
	query := r.URL.Query()
	query.Del("x-id")
	r.URL.RawQuery = query.Encode() // the signer encodes it again, in the form of S3

	unsigned := http.Header{}
	for name, values := range r.Header {
		if !isSigned(name) {
			unsigned[name] = values
			delete(r.Header, name)
		}
	}
	defer maps.Copy(r.Header, unsigned)
	return s.HTTPSignerV4.SignHTTP(ctx, keys, r, payloadHash, service, region, now, options...)
}

func isSigned(header string) bool {
	family, _, _ := strings.Cut(strings.ToLower(header), "-")
	return family == "content" || family == "if" || strings.HasPrefix(strings.ToLower(header), "x-amz-")
}

// A request that the store finds too hasty is repeated for one to two minutes, since a run from cron
// has no second try. After other failures a request has the library's three attempts.
const (
	slowDownAttempts = 12
	firstPause       = 250 * time.Millisecond
	longestPause     = 20 * time.Second
)

func newRetryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts = slowDownAttempts
		o.RateLimiter = ratelimit.None // its quota would end a large upload to a busy store
		o.Retryables = append(o.Retryables, retry.RetryableHTTPStatusCode{Codes: map[int]struct{}{http.StatusTooManyRequests: {}}})
		o.Backoff = retry.BackoffDelayerFunc(pauseAfter)
	})
}

// pauseAfter returns the pause after a failed attempt, or err if that attempt is the last.
func pauseAfter(attempt int, err error) (time.Duration, error) {
	if attempt >= retry.DefaultMaxAttempts && !asksToSlowDown(err) {
		return 0, err
	}
	pause := min(firstPause<<max(attempt-1, 0), longestPause)
	return pause/2 + rand.N(pause/2), nil // the backups beside several members must not stay in step
}

func asksToSlowDown(err error) bool {
	_, throttled := retry.DefaultThrottleErrorCodes[codeOf(err)]
	return throttled || statusOf(err) == http.StatusTooManyRequests || statusOf(err) == http.StatusServiceUnavailable
}
