// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
)

// WithoutDirSync wraps f so that SyncDir succeeds where directories cannot be synced: in
// some network and shared folders. It calls warn once for each directory
// tree, with the reason. Disk errors are still returned.
func WithoutDirSync(f FS, warn func(dir string, err error)) FS {
	return &dirSyncFS{FS: f, warn: warn}
}

type dirSyncFS struct {
	FS
	warn func(dir string, err error)

	mu     sync.Mutex
	warned []string
}

func (f *dirSyncFS) SyncDir(name string) error {
	err := f.FS.SyncDir(name)
	if err == nil || !noDirSync(err) {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.ContainsFunc(f.warned, func(dir string) bool { return within(dir, name) || within(name, dir) }) {
		f.warned = append(f.warned, name)
		f.warn(name, err)
	}
	return nil
}

// within reports whether name is dir or lies below it.
func within(dir, name string) bool {
	rel, err := filepath.Rel(dir, name)
	return err == nil && filepath.IsLocal(rel)
}

// noDirSync reports whether err means that the system cannot sync directories. Some
// systems return EBADF, because a directory is open read-only.
func noDirSync(err error) bool {
	return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.EBADF)
}
