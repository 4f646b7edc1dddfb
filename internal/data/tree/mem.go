// SPDX-License-Identifier: Apache-2.0

//go:build unix && !race

package tree

import "syscall"

// reserve returns zeroed memory outside the garbage collector's heap, or nil if the
// system has none. Pages cost nothing until they are touched.
func reserve(bytes int) []byte {
	b, err := syscall.Mmap(-1, 0, bytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return nil
	}
	return b
}

func release(b []byte) { _ = syscall.Munmap(b) }
