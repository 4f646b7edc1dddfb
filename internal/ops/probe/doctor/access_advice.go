// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"paddock/internal/config"
	"paddock/internal/sys/display"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

const adviceUnmounted = "If the server had data there, mount its disk. Continue only if the server is new. "

// accessAdvice says how to give the server's user access to path. Root pastes its commands, so there is none for a
// shared directory, or for a path through a symbolic link, which that user may have made.
func (e *exam) accessAdvice(s *server, path string) string {
	user, path := s.user(), vfs.Abs(path)
	uid := user.UID
	existing := e.existing(path)
	target, _ := filepath.EvalSymlinks(existing) // "" after an error
	info, err := os.Lstat(existing)
	switch {
	case err != nil || target != existing:
	case s.mayRunAsOther(uid): // a chown could lock the server out
		return fmt.Sprintf("Check which user runs the server, because it may not be uid %d. "+
			"That user needs to read the configuration, and to read and write the data directories. %s.",
			uid, userdir.Describe(existing))
	case existing != path:
		return fmt.Sprintf("As root, run: mkdir -p %s && chown -h %d %[1]s", display.ShellQuote(path), uid)
	case userdir.Owner(path).UID == uid && (user.CannotRead(path) || user.CannotWrite(path)): // only the mode is wrong
	case e.isServerOnly(s, path):
		command := fmt.Sprintf("chown -hR %d %s", uid, display.ShellQuote(path))
		if owner := userdir.Owner(path).UID; owner != 0 && owner != uid { // it may be a second server's directory
			return fmt.Sprintf("If no other program keeps files in %s, then as root, run: %s", path, command)
		}
		return "As root, run: " + command
	case info.Mode().IsRegular(): // other programs may depend on its owner
		return fmt.Sprintf("As root, install the acl package and run: setfacl -P -m u:%d:r %s",
			uid, display.ShellQuote(path))
	}
	return userdir.Describe(existing) +
		". Check which other programs use it before you change its owner or mode, or configure another path."
}

// ownName matches the entries of a data directory that no other program uses.
var ownName = regexp.MustCompile(
	`^(version-2|myid|zookeeper_server\.pid|initialize|paddock(\.inner)?\.lock|\.paddock\..*|lost\+found)$`)

// isServerOnly reports whether path is the server's own entry in a data directory, or a data directory with no others.
func (e *exam) isServerOnly(s *server, path string) bool {
	isDataDir := func(dir string) bool {
		return config.SameFile(dir, s.dataDir()) || (s.cfg != nil && config.SameFile(dir, s.cfg.DataLogDir))
	}
	if !isDataDir(path) {
		return isDataDir(filepath.Dir(path)) && ownName.MatchString(filepath.Base(path))
	}
	list, err := os.ReadDir(path)
	return err == nil && !slices.ContainsFunc(list, func(f os.DirEntry) bool { return !ownName.MatchString(f.Name()) })
}

// withCaveat says when and where advice on permissions applies.
func (s *server) withCaveat(advice string) string {
	if s.container != nil { // its image may lack the commands
		return "Do this on the container's host, with the volume's path there. " + advice
	}
	if userdir.Owner(s.dataDir()).UID == 0 {
		return "This assumes that the server runs as your user; if not, change nothing and start it. " + advice
	}
	return advice
}
