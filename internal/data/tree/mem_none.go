// SPDX-License-Identifier: Apache-2.0

//go:build !unix || race

package tree

// reserve uses the heap where there is no mmap, and under the race detector, which ignores mapped memory.
func reserve(bytes int) []byte { return make([]byte, bytes) }

func release([]byte) {}
