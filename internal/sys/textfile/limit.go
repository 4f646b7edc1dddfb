// SPDX-License-Identifier: Apache-2.0

package textfile

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// maxFile is far above any real credential file, and keeps a wrong file from exhausting memory.
const maxFile = 32 << 20

// ReadRaw is like os.ReadFile, but refuses a file of more than 32 MiB.
func ReadRaw(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(data) > maxFile {
		return nil, fmt.Errorf("%s: is larger than %d MiB", name, maxFile>>20)
	}
	return data, err
}

// ErrLongEntry means that an EntryReader has reached its limit.
var ErrLongEntry = errors.New("a line or entry is too long")

// An EntryReader limits each entry of an input that has no total limit, such as a command of a script.
// What a parser has read ahead does not count, so a longer entry may pass.
type EntryReader struct {
	R   io.Reader
	Max int64 // bytes

	used int64
}

// Next starts a new entry.
func (e *EntryReader) Next() { e.used = 0 }

func (e *EntryReader) Read(p []byte) (int, error) {
	if e.used > e.Max {
		return 0, fmt.Errorf("%w (over %d bytes): if the servers allow such large values, "+
			"set JVMFLAGS=-Djute.maxbuffer=BYTES", ErrLongEntry, e.Max)
	}
	n, err := e.R.Read(p[:min(int64(len(p)), e.Max+1-e.used)])
	e.used += int64(n)
	return n, err
}
