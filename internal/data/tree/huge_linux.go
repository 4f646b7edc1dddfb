// SPDX-License-Identifier: Apache-2.0

package tree

import "syscall"

// huge asks the kernel to back b with huge pages.
func huge(b []byte) { _ = syscall.Madvise(b, syscall.MADV_HUGEPAGE) }

func notHuge(b []byte) { _ = syscall.Madvise(b, syscall.MADV_NOHUGEPAGE) }

func discard(b []byte) { _ = syscall.Madvise(b, syscall.MADV_DONTNEED) }

// populate makes the pages of b resident and leaves their content. Kernels before 5.14 refuse that.
func populate(b []byte) {
	const madvisePopulateWrite = 23
	_ = syscall.Madvise(b, madvisePopulateWrite)
}
