// SPDX-License-Identifier: Apache-2.0

package config

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The server creates no directory and no file whose name looks like a mistake. It uses any that exists.

var dataDirKeys = []string{"dataDir", "dataLogDir"}

// CheckDataDirs refuses what Load would refuse of a file's dataDir and dataLogDir. It is for those who create the
// directories before a server starts.
func CheckDataDirs(file string) error {
	var f findings
	for _, p := range f.readProperties(file) {
		if reason := checkDataDir(p.key, p.value, p.mended); reason != "" {
			f.refuse(Origin{file, p.line}, p.key, p.value, reason)
		}
	}
	if len(f.problems) > 0 {
		return f.problems
	}
	return nil
}

// checkDataDir returns a reason to refuse the value of one of dataDirKeys, or "".
func checkDataDir(key, dir, mended string) string {
	switch {
	case !slices.Contains(dataDirKeys, key) || dir == "" || isDir(dir):
	case mended != "":
		return adviseSlashes(key, mended)
	case hintPath(dir) != "":
		return "there is no such directory" + hintPath(dir)
	}
	return ""
}

// checkLogPath refuses the keys that have put a mangled name into the path of a log.
func (l *loader) checkLogPath(path, fileKey string) {
	if path == "" {
		return
	}
	for key, made := range map[string]string{"log.dir": l.cfg.logKeys.dir, fileKey: path} {
		s := l.chosen[key]
		if _, err := os.Stat(made); err != nil && s.mended != "" && strings.Contains(path, filepath.Clean(s.value)) && !l.failed(key) {
			l.refuseGiven(key, adviseSlashes(key, s.mended))
		}
	}
}

func adviseSlashes(key, mended string) string {
	return "a backslash escapes the next character, so write " + key + "=" + printable(mended)
}

// intended matches the escapes that Java itself writes into such a file.
var intended = regexp.MustCompile(`\\(?:[\\:=#! ]|u[[:xdigit:]]{4})`)

// manglesPath reports whether a raw value has a backslash that the format consumes, and that is no intended escape.
func manglesPath(raw []byte) bool { return slices.Contains(intended.ReplaceAll(raw, nil), '\\') }

// withSlashes returns a raw value with / for its separators.
func withSlashes(raw []byte) string {
	s := trimJava(latin1(raw))
	if share, ok := strings.CutPrefix(s, `\\`); ok && !strings.HasPrefix(share, `\`) {
		s = "//" + share
	}
	return strings.NewReplacer(`\:`, ":", `\\`, "/", `\`, "/").Replace(s)
}
