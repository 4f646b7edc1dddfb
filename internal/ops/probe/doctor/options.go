// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/config"
)

// apacheMainClasses take the path of zoo.cfg as their first argument.
var apacheMainClasses = []string{
	"org.apache.zookeeper.server.quorum.QuorumPeerMain",
	"org.apache.zookeeper.server.ZooKeeperServerMain",
}

// checkJavaOptions warns of the options that a running Apache server has, and that paddock would not receive.
// They are usually in zkEnv.sh or zkServer.sh, which a migration replaces.
func (e *exam) checkJavaOptions(s *server) {
	if s.Paddock {
		return
	}
	jvm, found := apacheOptions(s.name)
	if !found && s.Mode != "" {
		const reason = "cannot read Apache ZooKeeper's command line: check that its -D options are in java.env"
		e.unchecked(s, reason, "config")
	}
	for _, source := range jvm.unread {
		const advice = ": check that those -D options are in java.env, or run the doctor as a user who can read them"
		e.unchecked(s, "cannot read Apache ZooKeeper's Java options from "+source+advice, "config")
	}
	for _, name := range s.cfg.UnsupportedOptions(jvm.options) {
		e.find(warning, "config", s, "Apache ZooKeeper is running with %s, which paddock does not support yet", name).
			advise("Do not migrate if you depend on this option.")
	}
	javaEnv := filepath.Join(filepath.Dir(s.name), "java.env")
	for _, name := range s.cfg.MissingOptions(jvm.options) {
		e.find(warning, "config", s, "Apache ZooKeeper is running with %s, which paddock would not receive", name).
			advise("Before you migrate, add the option with its current value to SERVER_JVMFLAGS in " + javaEnv + ".")
	}
}

// apacheOptions returns the JVM options of the Apache servers that run on a zoo.cfg. It needs Linux's /proc.
func apacheOptions(file string) (jvm jvmOptions, found bool) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		line, _ := os.ReadFile(process + "/cmdline") // the process may have exited
		args := strings.Split(string(line), "\x00")
		class := slices.IndexFunc(args, func(arg string) bool { return slices.Contains(apacheMainClasses, arg) })
		if class >= 0 && class+1 < len(args) && config.SameFile(pathSeenBy(process, args[class+1]), file) {
			jvm.addProcess(process, args[:class])
			found = true
		}
	}
	return jvm, found
}

// pathSeenBy resolves a path as a process does, which may be in a container.
func pathSeenBy(process, path string) string {
	if !filepath.IsAbs(path) {
		return process + "/cwd/" + path
	}
	if _, err := os.Stat(process + "/root"); errors.Is(err, fs.ErrPermission) { // another user's process
		return path
	}
	return process + "/root" + path
}
