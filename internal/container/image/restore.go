// SPDX-License-Identifier: Apache-2.0

package image

// The variables that make a new installation begin with a backup. They are --from and --at of paddock restore.
const (
	RestoreFrom = "ZOO_RESTORE_FROM"
	RestoreAt   = "ZOO_RESTORE_AT"
)

// checkRestore refuses the values with which no start could restore anything.
func (s *Setup) checkRestore() {
	switch from, at := s.value(RestoreFrom), s.value(RestoreAt); {
	case from == "" && at != "":
		s.refuse("%s needs %s", RestoreAt, RestoreFrom)
	case from == "-":
		s.refuse("%s cannot be standard input, because a failed restore is retried and must read the backup again",
			RestoreFrom)
	}
}
