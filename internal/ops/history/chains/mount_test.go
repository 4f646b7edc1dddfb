// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
	"paddock/internal/sys/vfs"
)

// It replaces deviceOf, and so is not parallel.
func TestLostMount(t *testing.T) {
	device := "volume"
	deviceOf = func(path string) (string, error) {
		_, err := vfs.Device(path)
		return device, err
	}
	defer func() { deviceOf = vfs.Device }()
	inMemory(t, func(r *rig) {
		dir := filepath.Join(r.TempDir(), "zk")
		r.store, r.opt.Mount = store.Dir(dir), new(Mount)
		r.runAfter(0, "1")
		must(r.T, os.RemoveAll(dir)) // by an operator
		r.runAfter(0, "1")
		device = "mounted again"
		r.runAfter(0, "1")

		must(r.T, os.Rename(dir, dir+".away"))
		device = "root"
		_, err := r.try()
		wantText(r.T, err, "mount the volume again")
		must(r.T, os.Rename(dir+".away", dir)) // fails if the run has created dir
		r.runAfter(0, "1")

		r.opt.FS = breakingFS{vfs.OS, manifest.Name, func() {
			must(r.T, os.Rename(dir, dir+".away"))
			device = "below the volume"
		}, errVanished}
		_, err = r.try()
		wantText(r.T, err, "mount the volume again")
	})
}
