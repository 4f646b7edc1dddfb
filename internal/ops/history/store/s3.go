// SPDX-License-Identifier: Apache-2.0

package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// IsURL reports whether name begins like a URL. No such name is taken for a directory, or a mistyped
// scheme would leave a backup on the machine.
func IsURL(name string) bool {
	is, _ := regexp.MatchString(`(?i)^(s3:|[a-z][a-z0-9+]+://)`, name)
	return is
}

// A bucket is the Store below a prefix in S3.
type bucket struct {
	client       *s3.Client
	name, prefix string
	encryption   encryption
	onlyAdds     atomic.Bool // the store has refused an upload that might have replaced an object
}

func openS3(ctx context.Context, url string, dial dialFunc) (*bucket, error) {
	rest, ok := strings.CutPrefix(url, "s3://")
	name, prefix, _ := strings.Cut(rest, "/")
	if !ok || name == "" || strings.ContainsAny(name, ":@?") || strings.Contains("/"+prefix+"/", "/../") {
		return nil, errors.New("the URL of an object store is s3://BUCKET/PREFIX; its keys and its endpoint come from the environment, such as AWS_ENDPOINT_URL")
	}
	cfg, err := loadConfig(ctx, dial)
	if err != nil {
		return nil, fmt.Errorf("the settings for %s: %w", url, err)
	}
	style, err := addressingStyle()
	if err != nil {
		return nil, err
	}
	encryption, err := encryptionSetting()
	if err != nil {
		return nil, err
	}
	client := s3.NewFromConfig(cfg, func(o *s3.Options) {
		o.Region = cmp.Or(o.Region, "us-east-1") // what stores without regions expect
		// Few stores besides Amazon's have a host name for each bucket.
		o.UsePathStyle = style == "path" || (style == "auto" && o.BaseEndpoint != nil)
		o.Credentials = withKeysError(o.Credentials)
		o.HTTPSignerV4 = plainSigner{o.HTTPSignerV4}
		if o.RetryMaxAttempts == 0 { // AWS_MAX_ATTEMPTS and the profile leave it to us
			o.Retryer = newRetryer()
		}
		// Many lack Amazon's newer checksums. All check Content-MD5.
		o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
	})
	if endpoint := client.Options().BaseEndpoint; endpoint != nil {
		if err := checkEndpoint(*endpoint); err != nil {
			return nil, err
		}
	}
	return &bucket{client: client, name: name, prefix: path.Clean("/" + prefix), encryption: encryption}, nil
}

func (b *bucket) key(name string) string { return path.Join(b.prefix, name)[1:] }

func (b *bucket) Path(name string) string { return "s3://" + path.Join(b.name, b.key(name)) }

func (b *bucket) List(ctx context.Context, folder string) (objects []Object, folders []string, err error) {
	prefix := strings.TrimPrefix(b.key(folder)+"/", "/")
	pages := s3.NewListObjectsV2Paginator(b.client, &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: &prefix, Delimiter: new("/")})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, nil, b.explain("listing", folder, err)
		}
		for _, o := range page.Contents {
			if name := strings.TrimPrefix(aws.ToString(o.Key), prefix); name != "" { // not the marker of the folder
				objects = append(objects, Object{name, aws.ToInt64(o.Size), tagOf(o.ETag), aws.ToTime(o.LastModified), string(o.StorageClass)})
			}
		}
		for _, p := range page.CommonPrefixes {
			folders = append(folders, path.Base(aws.ToString(p.Prefix)))
		}
	}
	return objects, folders, nil
}

// tagOf also removes the mark of a weak tag, which front ends add.
func tagOf(etag *string) string {
	return strings.Trim(strings.TrimPrefix(aws.ToString(etag), "W/"), `"`)
}

func (b *bucket) Get(ctx context.Context, name string) (io.ReadCloser, string, error) {
	if b.key(name) == "" { // the bucket itself
		return nil, "", fs.ErrNotExist
	}
	out, err := b.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &b.name, Key: new(b.key(name))})
	if err != nil {
		return nil, "", b.explain("reading", name, err)
	}
	return &download{b, ctx, name, tagOf(out.ETag), out.Body, 0}, tagOf(out.ETag), nil
}

// A download goes on where it broke off, as long as each try brings something. The library repeats
// only requests that got no answer.
type download struct {
	*bucket
	ctx    context.Context
	object string
	tag    string
	io.ReadCloser
	offset int64
}

func (d *download) Read(p []byte) (int, error) {
	n, err := d.ReadCloser.Read(p)
	if n == 0 && err != nil && err != io.EOF {
		n, err = d.resume(p)
	}
	d.offset += int64(n)
	switch {
	case err == nil || err == io.EOF:
		return n, err
	case n > 0:
		return n, nil // the next call meets the error again
	}
	return 0, d.explain("reading", d.object, err)
}

// resume asks for the rest, and reads from it. It compares the tags itself, since stores differ in how they read If-Match.
func (d *download) resume(p []byte) (int, error) {
	d.Close()
	out, err := d.client.GetObject(d.ctx, &s3.GetObjectInput{Bucket: &d.name, Key: new(d.key(d.object)), Range: new(fmt.Sprintf("bytes=%d-", d.offset))})
	if err != nil {
		return 0, err
	}
	switch {
	case tagOf(out.ETag) != d.tag:
		out.Body.Close()
		return 0, errors.New("the download broke off, and the object has changed since")
	case out.ContentRange == nil:
		out.Body.Close()
		return 0, errors.New("the download broke off, and the object store cannot resume it")
	}
	d.ReadCloser = out.Body
	return out.Body.Read(p)
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	_, err := b.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.name, Key: new(b.key(name))})
	return unlessMissing(b.explain("removing", name, err))
}
