// SPDX-License-Identifier: Apache-2.0

package store

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
)

// silence is how long a connection may move no byte. A slow store takes as long as it needs.
const silence = 20 * time.Second

// A dialFunc opens a connection, as net.Dialer.DialContext does.
type dialFunc func(ctx context.Context, network, addr string) (net.Conn, error)

func httpClient(dial dialFunc) *awshttp.BuildableClient {
	return awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
		t.IdleConnTimeout = silence / 2
		t.DialContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
			c, err := dial(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			return &watchedConn{Conn: c}, nil
		}
	})
}

// A watchedConn fails after a silence. Each call extends both deadlines, since the read of an
// answer is already waiting during an upload.
type watchedConn struct {
	net.Conn
	expired atomic.Bool
}

func (c *watchedConn) Read(b []byte) (int, error)  { return c.watch(c.Conn.Read, b) }
func (c *watchedConn) Write(b []byte) (int, error) { return c.watch(c.Conn.Write, b) }

// watch gives both directions the same error. The first timeout closes the connection, which the
// other direction may notice before its own.
func (c *watchedConn) watch(call func([]byte) (int, error), b []byte) (int, error) {
	c.SetDeadline(time.Now().Add(silence))
	n, err := call(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		c.expired.Store(true)
	} else if err != nil && c.expired.Load() {
		err = os.ErrDeadlineExceeded
	}
	return n, err
}

// explain replaces the library's long error with the cause and the setting to look at. It returns nil for nil.
func (b *bucket) explain(doing, name string, err error) error {
	if err == nil {
		return nil
	}
	o := b.client.Options()
	at := "the object store at " + cmp.Or(aws.ToString(o.BaseEndpoint), "Amazon's region "+o.Region)
	answer, answered := errors.AsType[smithy.APIError](err)
	request, sent := errors.AsType[*url.Error](err)
	network, _ := errors.AsType[net.Error](err)
	keys, noKeys := errors.AsType[keysError](err)
	switch {
	case errors.Is(err, context.Canceled):
		err = context.Canceled
	case noKeys:
		err = fmt.Errorf("there are no keys: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE (%s)", keys)
	case codeOf(err) == "NoSuchKey" && doing != "listing": // a store has taken that listing for the name of an object
		err = fs.ErrNotExist
	case codeOf(err) == "InvalidObjectState":
		err = fmt.Errorf("%w (InvalidObjectState)", ErrArchived)
	case answered:
		text := fmt.Sprintf("%s returned %s: %s",
			at, answer.ErrorCode(), strings.TrimSuffix(answer.ErrorMessage(), "."))
		err = answerError{text + b.advice(doing, answer.ErrorCode()), isRefusal(err)}
	case errors.Is(err, os.ErrDeadlineExceeded), network != nil && network.Timeout():
		err = fmt.Errorf("%s did not respond for %s", at, silence)
	case errors.As(err, new(*tls.CertificateVerificationError)) && sent:
		err = fmt.Errorf("%s: %w (AWS_CA_BUNDLE names a file of CA certificates)", at, request.Err)
	case sent:
		err = fmt.Errorf("%s: %w", at, request.Err)
	}
	return fmt.Errorf("%s %s: %w", doing, b.Path(name), err)
}

// A keysError is a failure to get the keys, for which the library has no type.
type keysError struct{ error }

func (e keysError) Unwrap() error { return e.error }

// withKeysError makes every failure of source a keysError.
func withKeysError(source aws.CredentialsProvider) aws.CredentialsProviderFunc {
	return func(ctx context.Context) (aws.Credentials, error) {
		keys, err := source.Retrieve(ctx)
		if err != nil {
			return keys, keysError{err}
		}
		return keys, nil
	}
}

// An answerError is an error that the store has sent.
type answerError struct {
	text    string
	refused bool
}

func (e answerError) Error() string        { return e.text }
func (e answerError) Is(target error) bool { return e.refused && target == ErrRefused }

// isRefusal reports whether err may be the answer of a policy or of a retention. Stores differ in its status.
func isRefusal(err error) bool {
	switch statusOf(err) {
	case http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusPreconditionFailed:
		return true
	case http.StatusBadRequest, http.StatusConflict:
		return mayConcernCondition(err) && !isWriteInFlight(err)
	}
	return false
}

// isWriteInFlight reports whether err is about another write that has not ended yet. Aliyun and Cloudflare use
// the same status for an object that is locked.
func isWriteInFlight(err error) bool {
	isLocked := strings.Contains(codeOf(err), "Immutable") || strings.Contains(codeOf(err), "Locked")
	return statusOf(err) == http.StatusConflict && !isLocked
}

func (b *bucket) advice(doing, code string) string {
	endpoint := aws.ToString(b.client.Options().BaseEndpoint)
	namesBucket := strings.HasSuffix(strings.TrimRight(endpoint, "/"), "/"+b.name) || strings.Contains(endpoint, "://"+b.name+".")
	if namesBucket && strings.HasPrefix(code, "NoSuch") {
		return " (remove the bucket's name from the endpoint)"
	}
	switch code {
	case "SecondLevelDomainForbidden", "PathStyleDomainForbidden", "VirtualHostDomainRequired":
		return " (set " + styleVariable + "=virtual)"
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken":
		return " (check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or the profile)"
	case "AccessDenied":
		if doing == "writing" && b.encryption.kind == "" {
			return " (check the key and its permissions; if the bucket demands encryption, set " +
				encryptionVariable + ")"
		}
		return " (check the key and its permissions)"
	case "PermanentRedirect", "AuthorizationHeaderMalformed":
		return " (set AWS_REGION to the bucket's region)"
	case "NoSuchBucket":
		return " (paddock creates no bucket)"
	}
	return ""
}

func statusOf(err error) int {
	if e, ok := errors.AsType[*awshttp.ResponseError](err); ok {
		return e.HTTPStatusCode()
	}
	return 0
}

func codeOf(err error) string {
	if e, ok := errors.AsType[smithy.APIError](err); ok {
		return e.ErrorCode()
	}
	return ""
}
