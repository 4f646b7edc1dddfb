// SPDX-License-Identifier: Apache-2.0

package image

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/security/owner"
	"paddock/internal/sys/userdir"
)

// checkWritable refuses directories of another user in which this one cannot create a file. The server
// would fail there too, but could not say which user a container needs.
func (s *Setup) checkWritable(cfg *config.Config) error {
	for _, dir := range []string{cfg.DataDir, cfg.DataLogDir} {
		if s.exists(datadir.Files(dir)) {
			dir = datadir.Files(dir)
		}
		user, err := owner.Of(s.root + dir)
		if err != nil || os.Getuid() <= 0 || user == strconv.Itoa(os.Getuid()) {
			continue
		}
		probe, err := os.CreateTemp(s.root+dir, ".probe")
		if errors.Is(err, fs.ErrPermission) {
			return adviseUser(fmt.Errorf("user %d cannot write in %s: %w", os.Getuid(), dir, err), s.root+dir)
		}
		if err == nil {
			probe.Close()
			_ = userdir.Remove(probe.Name()) // no server reads it
		}
	}
	return nil
}

// adviseUser adds the remedies to an error which says that this user may not write in dir.
func adviseUser(denial error, dir string) error {
	user, err := owner.Of(dir)
	if err != nil || user == "0" {
		user = "root"
	}
	return fmt.Errorf(`%w; run "chown -hR %d DIRECTORY" on the host if only this server keeps files there `+
		`(and mount an empty named volume with ":nocopy", or Docker resets its owner), `+
		`or give the container the directory's user, as with "user: %s" in Compose or runAsUser in Kubernetes`,
		denial, os.Getuid(), user)
}
