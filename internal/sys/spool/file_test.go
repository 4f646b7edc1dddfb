// SPDX-License-Identifier: Apache-2.0

package spool

import (
	"bytes"
	"testing"
)

func TestBlocksThatDoNotFitStayInMemory(t *testing.T) {
	var f File
	defer f.Close()
	f.Fits = func(size int) bool { return f.size+int64(size) <= inMemory }
	var blocks []Block
	for i := range 4 {
		at, err := f.Put(bytes.Repeat([]byte{byte(i)}, inMemory))
		if err != nil {
			t.Fatal(err)
		}
		blocks = append(blocks, at)
	}
	if f.size != inMemory {
		t.Errorf("the disk has %d bytes, want %d", f.size, inMemory)
	}
	for i, at := range blocks {
		if got, err := f.Get(at); !bytes.Equal(got, bytes.Repeat([]byte{byte(i)}, inMemory)) {
			t.Errorf("block %d differs: %v", i, err)
		}
	}
}
