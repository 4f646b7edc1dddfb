// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"mvdan.cc/sh/v3/syntax"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// dataDir also works for a zoo.cfg that has errors.
func (s *server) dataDir() string {
	if s.cfg != nil {
		return s.cfg.DataDir
	}
	keys, _ := config.ReadKeys(s.name) // addFile reports the error
	return keys["dataDir"]
}

// user returns the user that the server probably runs as: the owner of dataDir. If that is root and
// a packaged server does not run, the cause may be that dataDir should belong to the service's user.
func (s *server) user() userdir.User {
	owner := userdir.Owner(s.dataDir())
	service := s.serviceUID()
	if owner.UID == 0 && (s.isStopped() || (!s.up && service == os.Geteuid())) {
		return userdir.User{UID: service}
	}
	return owner
}

// serviceUID returns the id of the packages' user, or 0 unless s has the packages' zoo.cfg.
func (s *server) serviceUID() int {
	service, err := user.Lookup("zookeeper")
	if err != nil || !config.SameFile(s.name, lineage.UsualConfig) {
		return 0
	}
	uid, _ := strconv.Atoi(service.Uid)
	return uid
}

// checkAccess looks for permissions that keep a stopped server from starting. checkStore covers the key stores,
// and reportDataAccess the data.
func (e *exam) checkAccess(s *server) {
	if !s.isStopped() {
		return
	}
	c, u := s.cfg, s.user()
	e.reportUnreadable(s, "config", s.name, c.Ensemble.DynamicConfigFile, c.SASL.JAASFile)
	if !e.hasError(s, "disk") { // its advice usually covers these files
		e.reportUnreadable(s, "config", filepath.Join(c.DataDir, "myid"), filepath.Join(c.DataDir, dirlock.Name))
	}
	if file := c.Logs.File.Path; filepath.IsAbs(file) && u.CannotWrite(e.existing(file)) {
		e.find(failure, "config", s, "the server's user (uid %d) cannot write its log to %s", u.UID, e.existing(file)).
			advise("Set log.file to a new file in a directory that this user owns. Then start the server.")
	}
}

// reportUnreadable reports the files that the server's user cannot read, and returns whether there are any.
func (e *exam) reportUnreadable(s *server, check string, files ...string) (found bool) {
	u := s.user()
	for _, file := range files {
		file = filepath.Clean(file)
		for path := file; path != filepath.Dir(path); path = filepath.Dir(path) {
			if !u.CannotRead(path) {
				continue
			}
			found = true
			f := e.find(failure, check, s, "the server's user (uid %d) cannot access %s", u.UID, path)
			switch {
			case config.SameFile(path, s.dataDir()):
				f.advise(chownAdvice(u, path))
			case path == file && userdir.Owner(path).UID == 0:
				f.advise(fmt.Sprintf("As root, run: chown %d %s", u.UID, shellQuote(path)))
			default: // other programs may depend on its owner
				f.advise(fmt.Sprintf("As root, install the acl package and run: setfacl -m u:%d:rX %s", u.UID, shellQuote(path)))
			}
			f.advise(s.onHost(f.Advice))
		}
	}
	return found
}

var dataFileName = regexp.MustCompile(`^(log|snapshot)\.|Epoch$`)

// reportDataAccess reports that the server's user cannot use dir, which is dataDir or dataLogDir. It returns whether it did.
func (e *exam) reportDataAccess(s *server, level, dir string) bool {
	u, files := s.user(), datadir.Files(dir)
	advice := fmt.Sprintf("As root, run: chown -RH %d %s", u.UID, shellQuote(files))
	if u.CannotWrite(dir) {
		advice = chownAdvice(u, dir)
	}
	list, _ := e.fs.ReadDir(files) // checkFiles reports the error
	unreadable := slices.IndexFunc(list, func(f vfs.Info) bool {
		return dataFileName.MatchString(f.Name) && u.CannotRead(filepath.Join(files, f.Name))
	})
	var problem string
	switch {
	case u.CannotWrite(files):
		problem = "write to " + files
	case !s.isStopped():
		return false
	case unreadable >= 0:
		problem = "read " + list[unreadable].Name + " in " + files
	case u.CannotRead(dir):
		problem = "access " + dir
	case u.CannotWrite(e.existing(files)) && datadir.Inspect(e.fs, s.cfg.DataDir, s.cfg.DataLogDir).Empty:
		problem = "create " + files
		advice = fmt.Sprintf("If the server had data there, mount its disk. If it is new, run as root: mkdir -p %s && chown %d %[1]s", shellQuote(dir), u.UID)
	default:
		return false
	}
	e.find(level, "disk", s, "the server's user (uid %d) cannot %s", u.UID, problem).advise(s.onHost(advice))
	return true
}

func chownAdvice(u userdir.User, dir string) string {
	return fmt.Sprintf("If no other program keeps files in %s, run as root: chown -RH %d %s", dir, u.UID, shellQuote(dir))
}

// reportDenied reports that the doctor cannot read one of files. It advises a fix only if the server cannot either.
func (e *exam) reportDenied(s *server, check, problem string, files ...string) {
	reported := e.reportUnreadable(s, check, files...)
	if !reported {
		e.find(failure, check, s, "%s", problem).advise("If the server runs as your user, give that user read access. Otherwise leave the permissions as they are.")
		e.unchecked(s, s.permissionHint(), check)
	}
}

// onHost adapts advice on permissions to a container, whose image may lack the commands.
func (s *server) onHost(advice string) string {
	if s.container == nil {
		return advice
	}
	return "Do this on the container's host, with the volume's path there. " + advice
}

// permissionHint says how to run a check that lacked permission.
func (s *server) permissionHint() string {
	if s.container != nil { // the image has no sudo
		return "exec into the container as the server's user"
	}
	return "use sudo paddock doctor " + shellQuote(s.name)
}

func shellQuote(path string) string {
	quoted, _ := syntax.Quote(path, syntax.LangBash) // it fails only for a NUL, which no path has
	return quoted
}
