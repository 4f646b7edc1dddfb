// SPDX-License-Identifier: Apache-2.0

// Package store keeps named objects in a directory, or in S3 or a store that speaks its protocol
// (docs/recovery/schedule.md).
//
// An object is written whole or not at all. No call waits for ever for a silent store, and each
// error names the object.
package store

import (
	"context"
	"errors"
	"io"
	"net"
	"time"
)

// A Store holds objects. Their names are separated by slashes.
type Store interface {
	// List returns the objects that are directly in a folder, and the names of its folders. The top
	// is "". A folder that does not exist is empty.
	List(ctx context.Context, folder string) (objects []Object, folders []string, err error)
	// Get opens an object, and returns its Tag. The error wraps fs.ErrNotExist if there is none.
	Get(ctx context.Context, name string) (r io.ReadCloser, tag string, err error)
	// Put writes an object and returns its Tag. replaces is the Tag that the object must have now,
	// Absent or Any. Not every store checks that. One that forbids overwriting still takes the data that it has.
	Put(ctx context.Context, name string, data []byte, replaces string) (tag string, err error)
	// Delete removes an object, if it exists.
	Delete(ctx context.Context, name string) error
	// Path returns the path or the URL of an object or a folder.
	Path(name string) string
}

// An Object is an entry of a folder.
type Object struct {
	Name    string // within the folder
	Size    int64
	Tag     string // changes with the content; "" if the store has none
	Written time.Time
	Class   string // its storage class, such as GLACIER; "" if the store has none
}

// The conditions of Put, other than a Tag.
const (
	Any    = ""
	Absent = "*"
)

// ErrChanged means that the condition of a Put does not hold.
var ErrChanged = errors.New("another backup process wrote the same object concurrently")

// ErrRefused means that the store has understood a request, and does not allow it.
var ErrRefused = errors.New("the object store refuses it")

// ErrArchived means that an object exists, but must be retrieved from an archive storage class before it can be read.
var ErrArchived = errors.New("the object is archived: retrieve it in the object store first")

// Open returns the store at s3://BUCKET/PREFIX, or that in a directory.
func Open(ctx context.Context, name string) (Store, error) {
	if IsURL(name) {
		return openS3(ctx, name, (&net.Dialer{Timeout: silence}).DialContext)
	}
	return Dir(name), nil
}
