// SPDX-License-Identifier: Apache-2.0

package userdir

import (
	"errors"

	"golang.org/x/sys/unix"
)

// forSearch opens a directory without the right to list it, which root lacks on NFS and in some containers.
const forSearch = unix.O_PATH

// checkCapabilities returns an error if root could not go on with a file that it has given away. Containers often
// keep CAP_CHOWN and drop the rest, and a server would then lock itself out of its own directories.
func checkCapabilities() error {
	const needed = 1<<unix.CAP_DAC_OVERRIDE | 1<<unix.CAP_FOWNER
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	err := unix.Capget(&header, &sets[0])
	if err == nil && sets[0].Effective&needed != needed {
		return errors.New("without CAP_DAC_OVERRIDE and CAP_FOWNER, root would lose access to the files")
	}
	return nil
}
