// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/vfs"
)

var (
	// ErrVolumes marks the errors about data that the server would pass over.
	ErrVolumes = errors.New("the server would start without data that is there")
	// ErrLost marks the errors about data that the server has had, and that is nowhere to be seen.
	ErrLost = errors.New("the server would start without data that it has had")
)

// A layout is where an image keeps its data.
type layout struct {
	data    string
	logs    []string // the usual place comes first
	volumes []string // a mount at one of these shows that the layout is meant
}

var layouts = []layout{
	{defaultDataDir, []string{defaultLogDir}, []string{defaultDataDir, defaultLogDir}},
	{"/bitnami/zookeeper/data", []string{"/bitnami/zookeeper/data", "/bitnami/zookeeper/dataLog"},
		[]string{"/bitnami", "/bitnami/zookeeper", "/bitnami/zookeeper/data"}},
	{confluentData, []string{confluentLogs, confluentData}, []string{confluentDir, confluentData, confluentLogs}},
	// The volume of one of those two, mounted where the official image has its own.
	{"/data/data", []string{"/data/data", "/data/log", "/data/dataLog"}, nil},
}

// bitnamiConf is where users of that image mount a zoo.cfg.
const bitnamiConf = "/opt/bitnami/zookeeper/conf"

func (s *Setup) findConf() {
	if s.exists(bitnamiConf + "/zoo.cfg") {
		s.vars["ZOO_CONF_DIR"] = cmp.Or(s.vars["ZOO_CONF_DIR"], s.root+bitnamiConf)
	}
}

// findVolumes fills in the directories that no variable names.
func (s *Setup) findVolumes() error {
	if s.vars["ZOO_DATA_DIR"] == "" {
		data, err := s.findData()
		if err != nil {
			return err
		}
		s.vars["ZOO_DATA_DIR"] = data
	}
	l, ok := layoutOf(s.vars["ZOO_DATA_DIR"])
	if !ok || l.data == defaultDataDir || s.vars["ZOO_DATA_LOG_DIR"] != "" {
		return nil
	}
	// Logs stay where they are. New ones go to a volume.
	dirs := append(slices.Clone(l.logs), defaultLogDir)
	s.vars["ZOO_DATA_LOG_DIR"] = l.data
	if i := slices.IndexFunc(dirs, s.hasLogs); i >= 0 {
		s.vars["ZOO_DATA_LOG_DIR"] = dirs[i]
		return nil
	}
	if s.mounted(dirs[0], filepath.Dir(dirs[0])) {
		s.vars["ZOO_DATA_LOG_DIR"] = dirs[0]
	}
	if s.vars["ZOO_DATA_LOG_DIR"] == l.data && s.ownKeys()["dataLogDir"] == "" {
		s.noLogs = dirs[slices.IndexFunc(dirs, func(dir string) bool { return dir != l.data })]
	}
	return nil
}

// findData prefers the layout with data, and then another image's volume: Docker always mounts one at /data.
func (s *Setup) findData() (string, error) {
	if data := s.ownKeys()["dataDir"]; data != "" {
		if _, ok := layoutOf(data); ok {
			return data, nil
		}
		return defaultDataDir, nil
	}
	s.searched = true
	var found []string
	for _, l := range layouts {
		if s.hasSnapshots(l.data) {
			found = append(found, l.data)
		}
	}
	if len(found) > 1 {
		return "", fmt.Errorf("%w: %s each have data; set ZOO_DATA_DIR to the right one", ErrVolumes, strings.Join(found, " and "))
	}
	for _, l := range layouts[1:] {
		if s.mounted(l.volumes...) {
			found = append(found, l.data)
		}
	}
	return append(found, defaultDataDir)[0], nil
}

// ownKeys returns the keys that win over the variables for directories.
func (s *Setup) ownKeys() map[string]string {
	keys, err := config.ReadKeys(ConfigFile(s.Get))
	if err != nil { // there is no file yet, or the server will report it
		return s.extra()
	}
	keys["dataLogDir"] = cmp.Or(keys["dataLogDir"], keys["dataDir"])
	return keys
}

// usualName matches the paths at which the images have their files within a volume.
var usualName = regexp.MustCompile(`^(/zookeeper)?(/(data|log|data[lL]og))?$`)

// checkVolumes returns an error if a directory of the server is empty, and its files are elsewhere.
func (s *Setup) checkVolumes() error {
	own := s.ownKeys()
	fromEnv := DataDir(s.Get)
	data := filepath.Clean(cmp.Or(own["dataDir"], fromEnv))
	logs := filepath.Clean(cmp.Or(own["dataLogDir"], s.vars["ZOO_DATA_LOG_DIR"], defaultLogDir))
	passedOver := func(what, dir, variable, key string) error {
		if own[key] != "" {
			variable = key
		}
		return fmt.Errorf("%w: %s has %s; set %s=%[2]s, or take the files away if they are not wanted", ErrVolumes, dir, what, variable)
	}
	// The command also runs outside containers, where those places belong to other servers.
	var dataDirs, logDirs, volumes []string
	_, usual := layoutOf(data)
	for _, l := range layouts {
		if usual || s.mounted(l.volumes...) {
			dataDirs, logDirs = append(dataDirs, l.data, filepath.Dir(l.data)), append(logDirs, l.logs...)
			volumes = append(volumes, l.volumes...)
		}
	}
	if usual {
		volumes = append(volumes, filepath.Dir(bitnamiConf))
	}
	// A volume may be mounted a level too high or too low, or in the place of another.
	near := slices.Clone(volumes)
	first := !s.exists(filepath.Join(data, "myid"))
	for _, volume := range append(volumes, data, logs) {
		for _, dir := range s.below(volume, 2) {
			if first || usualName.MatchString(filepath.ToSlash(dir[len(volume):])) { // later, a backup may be put there
				near = append(near, dir)
			}
		}
	}
	dataDirs = append(dataDirs, near...)
	if i := slices.IndexFunc(dataDirs, s.hasSnapshots); i >= 0 && !s.hasSnapshots(data) {
		return passedOver("snapshots", dataDirs[i], "ZOO_DATA_DIR", "dataDir")
	}
	logDirs = append(logDirs, data)
	logDirs = append(logDirs, slices.DeleteFunc(near, s.hasSnapshots)...) // logs beside snapshots are another tree's
	if i := slices.IndexFunc(logDirs, s.hasLogs); i >= 0 && !s.hasLogs(logs) {
		return passedOver("transaction logs", logDirs[i], "ZOO_DATA_LOG_DIR", "dataLogDir")
	}
	return nil
}

// checkLogs returns an error if there are snapshots and no logs, and the last server had its logs in a directory
// that is gone. Storage notices that only if the new directory is unused, which that of the snapshots never is.
func (s *Setup) checkLogs(data, logs string) error {
	used := func(dir string) bool { return s.exists(filepath.Join(dir, "version-2")) }
	if !s.hasSnapshots(data) || s.hasLogs(logs) || !used(logs) {
		return nil
	}
	lost := func(was, step string) error {
		return fmt.Errorf("%w: %s has snapshots, but the transaction logs were in %s; mount their volume there, and let dataLogDir (ZOO_DATA_LOG_DIR) name it; "+
			"to start without the writes since the last snapshot, %sset ZOO_DATA_LOG_DIR=%s", ErrLost, data, was, step, logs)
	}
	note, _ := dirlock.ReadNote(s.root + data)
	if note.LogDir == "" {
		// Apache's server leaves no note. But it leaves more than the one snapshot that somebody would put there.
		// A first start of ours that has failed leaves none either, but its lock file.
		apache := len(s.files(data, "snapshot.")) > 1 || !s.hasWrites(data, logs) && !s.exists(filepath.Join(data, dirlock.Name))
		if apache && s.noLogs != "" {
			return lost(s.noLogs+" or another directory", "")
		}
		return nil
	}
	// The volume of both directories may have another mount point now.
	places := []string{note.LogDir}
	if step, err := filepath.Rel(note.DataDir, note.LogDir); err == nil {
		places = append(places, filepath.Join(data, step))
	}
	if slices.ContainsFunc(places, func(dir string) bool { return used(dir) && !s.hasLogs(dir) }) {
		return nil
	}
	return lost(note.LogDir, "remove "+dirlock.NoteFile(data)+" and ")
}

func layoutOf(data string) (layout, bool) {
	for _, l := range layouts {
		if l.data == filepath.ToSlash(filepath.Clean(data)) {
			return l, true
		}
	}
	return layout{}, false
}

func (s *Setup) exists(file string) bool {
	_, err := os.Stat(s.root + file)
	return err == nil
}

func (s *Setup) hasSnapshots(dir string) bool { return s.has(dir, "snapshot.") }
func (s *Setup) hasLogs(dir string) bool      { return s.has(dir, "log.") }

// hasWrites reports whether the directories have more than an empty tree, which is snapshot.0.
func (s *Setup) hasWrites(data, logs string) bool {
	return s.hasLogs(logs) || slices.ContainsFunc(s.files(data, "snapshot."), func(name string) bool { return !strings.HasPrefix(name, "snapshot.0") })
}

// files returns the names of the data files in dir with a prefix.
func (s *Setup) files(dir, prefix string) (names []string) {
	files, _ := os.ReadDir(filepath.Join(s.root+dir, "version-2")) // the server reports a directory that it cannot read
	for _, f := range files {
		if strings.HasPrefix(f.Name(), prefix) {
			names = append(names, f.Name())
		}
	}
	return names
}

// has reports whether dir has data files with a prefix. What this user may not list counts
// for the snapshots, so that the server fails there and does not begin anew elsewhere.
func (s *Setup) has(dir, prefix string) bool {
	files, err := os.ReadDir(filepath.Join(s.root+dir, "version-2"))
	if _, known := layoutOf(dir); known && prefix == "snapshot." && errors.Is(err, os.ErrPermission) && s.exists(dir) {
		return true
	}
	return slices.ContainsFunc(files, func(f os.DirEntry) bool { return strings.HasPrefix(f.Name(), prefix) })
}

// below returns the directories below dir, without the hidden ones.
func (s *Setup) below(dir string, depth int) (dirs []string) {
	files, _ := os.ReadDir(s.root + dir) // the server reports a directory that it cannot read
	for _, f := range files {
		if depth > 0 && f.IsDir() && !strings.HasPrefix(f.Name(), ".") {
			sub := filepath.Join(dir, f.Name())
			dirs = append(append(dirs, sub), s.below(sub, depth-1)...)
		}
	}
	return dirs
}

// mounts returns the type of file system at each mount point.
func (s *Setup) mounts() map[string]string {
	types := map[string]string{}
	table, _ := os.ReadFile(s.root + "/proc/self/mountinfo") // only Linux has it
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 4 {
			_, rest, _ := strings.Cut(line, " - ")
			types[strings.ReplaceAll(fields[4], `\040`, " ")], _, _ = strings.Cut(rest, " ")
		}
	}
	return types
}

// mounted reports whether one of dirs is a mount point.
func (s *Setup) mounted(dirs ...string) bool {
	types := s.mounts()
	return slices.ContainsFunc(dirs, func(dir string) bool { _, ok := types[dir]; return ok })
}

// fileSystem returns the type of the file system that has dir.
func (s *Setup) fileSystem(dir string) string {
	dir = vfs.Abs(dir)
	if target, err := filepath.EvalSymlinks(dir); err == nil && s.root == "" {
		dir = target
	}
	for types := s.mounts(); ; dir = filepath.Dir(dir) {
		if kind, ok := types[dir]; ok || dir == filepath.Dir(dir) {
			return kind
		}
	}
}
