// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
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
	{datadir.ConfluentData, []string{datadir.ConfluentLogs, datadir.ConfluentData}, []string{datadir.ConfluentDir, datadir.ConfluentData, datadir.ConfluentLogs}},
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
	facts := datadir.Facts{Container: datadir.Container{Candidates: found}}
	if err := datadir.CheckVolumes(facts).Err; err != nil {
		return "", err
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

// findOthers looks for snapshots and logs in the places that could be meant instead of data and logs.
func (s *Setup) findOthers(data, logs string) (otherSnapshots, otherLogs datadir.Elsewhere) {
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
	first := !s.exists(datadir.MyIDPath(data))
	for _, volume := range append(volumes, data, logs) {
		for _, dir := range s.below(volume, 2) {
			if first || usualName.MatchString(filepath.ToSlash(dir[len(volume):])) { // later, a backup may be put there
				near = append(near, dir)
			}
		}
	}
	dataDirs = append(dataDirs, near...)
	logDirs = append(logDirs, data)
	logDirs = append(logDirs, slices.DeleteFunc(near, s.hasSnapshots)...) // logs beside snapshots are another tree's

	own := s.ownKeys()
	firstOf := func(dirs []string, has func(string) bool, variable, key string) datadir.Elsewhere {
		i := slices.IndexFunc(dirs, has)
		switch {
		case i < 0:
			return datadir.Elsewhere{}
		case own[key] != "":
			return datadir.Elsewhere{Dir: dirs[i], Setting: key}
		}
		return datadir.Elsewhere{Dir: dirs[i], Setting: variable}
	}
	return firstOf(dataDirs, s.hasSnapshots, "ZOO_DATA_DIR", "dataDir"), firstOf(logDirs, s.hasLogs, "ZOO_DATA_LOG_DIR", "dataLogDir")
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

// hasSnapshots reports whether dir has snapshots. An image's directory that this user may not list counts,
// so that the server fails there and does not begin anew elsewhere.
func (s *Setup) hasSnapshots(dir string) bool {
	place := datadir.InspectPlace(s.disk(), dir)
	_, known := layoutOf(dir)
	denied := errors.Is(place.Unlisted, fs.ErrPermission) && s.exists(dir)
	return len(place.Snapshots) > 0 || (known && denied)
}

func (s *Setup) hasLogs(dir string) bool { return len(datadir.InspectPlace(s.disk(), dir).Logs) > 0 }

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
