// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"bytes"
	"cmp"
	"io"
	"os"
)

// Overwrite makes data the durable content of name with one flush, where WriteFileAtomic needs two.
// It does so only if a crash, or a reader at the same time, finds the old content or the new. Otherwise
// it changes nothing and returns false. The name must be durable already.
//
// The contents must have the same length and differ in at most one byte. A write that is torn at any
// point then leaves one of the two.
func Overwrite(f FS, name string, data []byte) (done bool, err error) {
	// A copy of the directory that was made with links must keep the old content.
	info, err := f.Stat(name)
	if err != nil || !info.Sole || info.Size != int64(len(data)) {
		return false, nil
	}
	h, err := f.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return false, nil // another user's file can still be replaced
	}
	old, err := io.ReadAll(h)
	if err != nil || !withinOneByte(old, data) {
		h.Close()
		return false, nil
	}
	_, err = h.WriteAt(data, 0)
	if err == nil {
		err = h.Datasync()
	}
	err = cmp.Or(err, h.Close())
	return err == nil, err
}

// withinOneByte reports whether a and b have the same length and differ in at most one byte.
func withinOneByte(a, b []byte) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return bytes.Equal(a[i+1:], b[i+1:])
		}
	}
	return true
}
