// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paddock/internal/data/datadir"
)

// This file searches a container's volumes for the files of a ZooKeeper server.

// The bounds of the search on each volume. A volume may be a host's whole disk, or a share whose server is gone.
const (
	searchTime       = 5 * time.Second
	searchDirEntries = 2000 // of one directory
)

// searchDirs bounds the directories of a volume. Only tests change it.
var searchDirs = 5000

// A dirSetting is dataDir or dataLogDir.
type dirSetting struct{ key, variable, dir string }

func dirSettings(dataDir, logDir string) (data, logs dirSetting) {
	return dirSetting{"dataDir", "ZOO_DATA_DIR", filepath.Clean(dataDir)},
		dirSetting{"dataLogDir", "ZOO_DATA_LOG_DIR", filepath.Clean(logDir)}
}

// findStrays searches the volumes if the server lacks its tree or its logs, and adds to the facts. It returns
// the volumes that it could not search to the end.
func (s *Setup) findStrays(f *datadir.Facts) (unfinished []string) {
	data, logs := dirSettings(f.Data.Dir, f.Logs.Dir)
	lacksTree := f.Unused() && s.vars[RestoreFrom] == ""
	// After a start on this directory, the server's note tells where the logs were.
	lacksLogs := len(f.Data.Snapshots) > 0 && len(f.Logs.Logs) == 0 && !f.Container.LastStart.Here
	if !lacksTree && !lacksLogs {
		return nil
	}
	own, others := s.volumes(data.dir, logs.dir)
	inDoubt := (lacksTree && !s.isChosen(data)) || (lacksLogs && !s.isChosen(logs))
	if !inDoubt { // as outside a container, where the mounts belong to other programs
		others = nil
	}
	places, unfinished := searchAll(slices.Concat(own, others), s.searchVolume)

	var trees, onlyLogs []string
	for _, p := range places {
		switch {
		case p.Dir == data.dir || p.Dir == logs.dir:
		case len(p.Snapshots) == 0 && len(p.Logs) > 0:
			onlyLogs = append(onlyLogs, p.Dir)
		default:
			trees = append(trees, p.Dir)
		}
	}
	if lacksTree { // a young server of ZooKeeper 3.4 has only logs
		f.Container.Stray = s.firstStray(slices.Concat(trees, onlyLogs), data, own)
	}
	if lacksLogs && f.Container.OtherLogs.Dir == "" { // logs beside snapshots are another tree's
		f.Container.OtherLogs = s.firstStray(onlyLogs, logs, own)
	}
	return unfinished
}

// isChosen reports whether somebody has chosen the directory: a variable names it, or no image has that path.
// An image's path in zoo.cfg proves nothing, since the container's last start may have written that file.
func (s *Setup) isChosen(setting dirSetting) bool {
	given := cmp.Or(s.extra()[setting.key], s.given[setting.key].value)
	return filepath.Clean(given) == setting.dir || !isImagePath(setting.dir)
}

// firstStray returns the first of dirs that the setting could have been meant to name. A chosen
// directory dismisses the files on other volumes than the server's own.
func (s *Setup) firstStray(dirs []string, setting dirSetting, own []string) datadir.Elsewhere {
	for _, dir := range dirs {
		stray := s.elsewhere(dir, setting)
		if slices.ContainsFunc(own, func(volume string) bool { return within(dir, volume) }) {
			return stray
		}
		if !s.isChosen(setting) {
			stray.Dismissal = setting.variable + "=" + setting.dir
			return stray
		}
	}
	return datadir.Elsewhere{}
}

// volumes returns the places to search. The server's own are its two directories with all that is mounted in
// them. They also have the rest of the volume of an image's path, which the chart names for every claim.
func (s *Setup) volumes(data, logs string) (own, others []string) {
	for _, dir := range []string{data, logs} {
		point := s.mountOf(dir).point
		if isImagePath(dir) && len(point) > len("/") {
			dir = point
		}
		own = append(own, dir)
	}
	for _, point := range slices.Sorted(maps.Keys(s.mounts())) {
		switch {
		case point == "/" || within(point, "/proc") || within(point, "/sys") || within(point, "/dev"):
		case within(point, own[0]) || within(point, own[1]):
			own = append(own, point)
		default:
			others = append(others, point)
		}
	}
	slices.Sort(own)
	return slices.Compact(own), others
}

// within reports whether path is dir or lies below it.
func within(path, dir string) bool {
	return strings.HasPrefix(filepath.ToSlash(path)+"/", strings.TrimSuffix(filepath.ToSlash(dir), "/")+"/")
}

// A volumeSearch calls found for each place on a volume, and reports whether it has seen the whole volume.
type volumeSearch func(volume string, found func(datadir.Place)) (finished bool)

// searchAll searches the volumes side by side, for at most searchTime. Nothing can interrupt a call that
// hangs on a dead mount, so its goroutine stays behind. The places are sorted.
func searchAll(volumes []string, search volumeSearch) (places []datadir.Place, unfinished []string) {
	type end struct {
		volume   string
		finished bool
	}
	found, ended := make(chan datadir.Place), make(chan end, len(volumes))
	over := make(chan struct{})
	defer close(over)
	report := func(p datadir.Place) {
		select {
		case found <- p:
		case <-over:
		}
	}
	for _, volume := range volumes {
		go func() { ended <- end{volume, search(volume, report)} }()
	}
	unfinished = slices.Clone(volumes)
	timeout := time.After(searchTime)
	for running := len(volumes); running > 0; {
		select {
		case p := <-found:
			places = append(places, p)
		case e := <-ended:
			running--
			unfinished = slices.DeleteFunc(unfinished, func(volume string) bool { return e.finished && volume == e.volume })
		case <-timeout:
			running = 0
		}
	}
	slices.SortFunc(places, func(a, b datadir.Place) int { return cmp.Compare(a.Dir, b.Dir) })
	return places, unfinished
}

// searchVolume is a volumeSearch that takes the upper directories first. It follows no link but a Version2,
// and enters no other mount. It leaves out hidden directories, where paddock keeps replaced data.
func (s *Setup) searchVolume(volume string, found func(datadir.Place)) (finished bool) {
	info, err := os.Stat(s.root + volume)
	if err != nil || !info.IsDir() { // a directory that is still to be made, or a mounted file
		return err == nil || errors.Is(err, fs.ErrNotExist)
	}
	mounts := s.mounts()
	queue := []string{volume}
	finished = true
	for i := 0; i < len(queue); i++ {
		dir := queue[i]
		if filepath.Base(dir) == datadir.Version2 {
			p := datadir.InspectPlace(s.disk(), filepath.Dir(dir))
			if len(p.Snapshots) > 0 || len(p.Logs) > 0 || errors.Is(p.Unlisted, fs.ErrPermission) {
				found(p)
			}
			continue
		}
		entries, err := firstEntries(s.root + dir)
		// Most volumes have a lost+found that only root may list.
		isClosed := err != nil && !errors.Is(err, fs.ErrNotExist) && filepath.Base(dir) != "lost+found"
		if isClosed || len(entries) == searchDirEntries {
			finished = false
		}
		for _, entry := range entries {
			sub := filepath.Join(dir, entry.Name())
			_, mounted := mounts[sub]
			hasFiles := entry.Name() == datadir.Version2
			mayEnter := entry.IsDir() || (hasFiles && entry.Type() == fs.ModeSymlink)
			switch {
			case !mayEnter || mounted || strings.HasPrefix(entry.Name(), "."):
			case len(queue) < searchDirs || hasFiles:
				queue = append(queue, sub)
			default:
				finished = false
			}
		}
	}
	return finished
}

func firstEntries(dir string) ([]fs.DirEntry, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	entries, err := f.ReadDir(searchDirEntries)
	if err == io.EOF {
		return nil, nil
	}
	return entries, err
}
