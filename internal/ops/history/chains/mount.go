// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"paddock/internal/ops/history/store"
	"paddock/internal/sys/vfs"
)

// A Mount remembers where the last successful run of a schedule has written, so that the next ones do not go on in
// the directory below a volume that was unmounted. The zero value knows no run. It is for one run at a time.
type Mount struct {
	chain  string // its name
	device string
}

// deviceOf is a variable so that tests need not mount anything.
var deviceOf = vfs.Device

// nearestDevice returns the device on which dir is, or would be created. It is "" if that is unknown.
func nearestDevice(dir string) string {
	for {
		device, err := deviceOf(dir)
		if err == nil || dir == filepath.Dir(dir) {
			return device
		}
		dir = filepath.Dir(dir)
	}
}

// check fails if the chains are gone and the device has changed. Either alone is ordinary: an operator empties
// the directory, or a network file system is mounted again.
func (m *Mount) check(ctx context.Context, s store.Store) error {
	if m.chain == "" || nearestDevice(s.Path("")) == m.device {
		return nil
	}
	all, _, err := list(ctx, s)
	if err != nil || slices.ContainsFunc(all, func(c *chain) bool { return c.name >= m.chain }) {
		return err
	}
	return fmt.Errorf("%s has lost its backup chains, and is on another file system than at the last backup: "+
		"mount the volume again, or restart this command to back up to the new one", s.Path(""))
}
