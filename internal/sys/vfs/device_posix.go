// SPDX-License-Identifier: Apache-2.0

//go:build !windows

package vfs

import (
	"fmt"
	"os"
	"syscall"
)

// Device identifies the file system that has path.
func Device(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	return fmt.Sprint(info.Sys().(*syscall.Stat_t).Dev), nil
}
