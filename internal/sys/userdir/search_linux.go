// SPDX-License-Identifier: Apache-2.0

package userdir

import "golang.org/x/sys/unix"

// forSearch opens a directory without the right to list it, which root lacks on NFS and in some containers.
const forSearch = unix.O_PATH
