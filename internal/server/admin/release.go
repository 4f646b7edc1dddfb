// SPDX-License-Identifier: Apache-2.0

package admin

// Release returns the version and the time of the build, as zkServer.sh prints them.
// own is paddock's version.
func Release(own string) string {
	return compatible + "-paddock-" + own + " " + buildTime().UTC().Format("2006-01-02 15:04 MST")
}
