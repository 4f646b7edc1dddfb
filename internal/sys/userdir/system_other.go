// SPDX-License-Identifier: Apache-2.0

//go:build unix && !linux

package userdir

import "golang.org/x/sys/unix"

const forSearch = unix.O_RDONLY

func checkCapabilities() error { return nil }
