// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"io"
	"io/fs"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"paddock/internal/security/fips"
)

// A condition has the headers If-Match and If-None-Match of an upload.
type condition struct{ match, noneMatch *string }

// conditionsFor returns the forms of a condition, in the order in which to try them. Ceph compares a tag only without its quotes.
func conditionsFor(replaces string) []condition {
	if replaces == Absent {
		return []condition{{noneMatch: new("*")}}
	}
	return []condition{{match: new(`"` + replaces + `"`)}, {match: &replaces}}
}

func (b *bucket) Put(ctx context.Context, name string, data []byte, replaces string) (string, error) {
	if replaces != Any {
		return b.putIf(ctx, name, data, replaces)
	}
	// A policy that forbids overwriting may refuse each upload that does not rule that out itself.
	if b.onlyAdds.Load() {
		tag, err := b.putIf(ctx, name, data, Absent)
		if !errors.Is(err, ErrChanged) {
			return tag, err
		}
	}
	tag, refusal := b.upload(ctx, name, data, condition{})
	if isRefusal(refusal) {
		tag, err := b.putIf(ctx, name, data, Absent)
		if err == nil {
			b.onlyAdds.Store(true)
			return tag, nil
		}
	}
	return tag, b.explain("writing", name, refusal)
}

// putIf believes a refused condition only if the object shows that somebody else has written. Stores also refuse
// conditions that they lack or misread, and would then take no backup after the first.
func (b *bucket) putIf(ctx context.Context, name string, data []byte, replaces string) (string, error) {
	for _, c := range conditionsFor(replaces) {
		tag, refusal := b.upload(ctx, name, data, c)
		if !mayConcernCondition(refusal) && !isRefusal(refusal) {
			return tag, b.explain("writing", name, refusal)
		}
		tag, hasData, err := b.look(ctx, name, data)
		switch {
		case err != nil && !mayConcernCondition(refusal): // the refusal says more
			return "", b.explain("writing", name, refusal)
		case err != nil:
			return "", err
		case hasData: // the answer to an earlier attempt was lost
			return tag, nil
		case tag != replaces, isWriteInFlight(refusal):
			return "", b.explain("writing", name, ErrChanged)
		case !mayConcernCondition(refusal):
			return "", b.explain("writing", name, refusal)
		}
	}
	tag, err := b.upload(ctx, name, data, condition{})
	return tag, b.explain("writing", name, err)
}

// mayConcernCondition reports whether an error may be about the condition of an upload. Aliyun's store answers
// a condition with 400. Such a status for any other reason comes again without the condition, and is then reported.
func mayConcernCondition(err error) bool {
	switch statusOf(err) {
	case http.StatusPreconditionFailed, http.StatusConflict, http.StatusNotModified, http.StatusNotImplemented:
		return true
	case http.StatusBadRequest:
		return codeOf(err) != "RequestTimeout" && codeOf(err) != "BadDigest" // these might not come again
	}
	return codeOf(err) == "NoSuchKey"
}

// look returns the tag of an object, or Absent, and whether the object has exactly this data.
func (b *bucket) look(ctx context.Context, name string, data []byte) (tag string, hasData bool, err error) {
	r, tag, err := b.Get(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		return Absent, false, nil
	} else if err != nil {
		return "", false, err
	}
	defer r.Close()
	stored, err := io.ReadAll(io.LimitReader(r, int64(len(data))+1))
	return tag, bytes.Equal(stored, data), err
}

// upload returns the library's error.
func (b *bucket) upload(ctx context.Context, name string, data []byte, c condition) (tag string, err error) {
	var sum [md5.Size]byte
	fips.Checksum(func() { sum = md5.Sum(data) })
	out, err := b.client.PutObject(ctx, &s3.PutObjectInput{Bucket: &b.name, Key: new(b.key(name)), Body: bytes.NewReader(data),
		ContentMD5: new(base64.StdEncoding.EncodeToString(sum[:])), IfMatch: c.match, IfNoneMatch: c.noneMatch,
		ServerSideEncryption: b.encryption.kind, SSEKMSKeyId: b.encryption.kmsKey})
	if err != nil {
		return "", err
	}
	return tagOf(out.ETag), nil
}
