// SPDX-License-Identifier: Apache-2.0

package image

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

// A mount is a line of /proc/self/mountinfo.
type mount struct {
	point      string
	source     string // the directory within its file system
	fileSystem string
}

func (m mount) isVolume() bool { return m.point != "" && m.point != "/" }

// mounts returns the mounts by their mount points.
func (s *Setup) mounts() map[string]mount {
	mounts := map[string]mount{}
	table, _ := os.ReadFile(s.root + "/proc/self/mountinfo") // only Linux has it
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) <= 4 {
			continue
		}
		_, rest, _ := strings.Cut(line, " - ")
		fileSystem, _, _ := strings.Cut(rest, " ")
		point := strings.ReplaceAll(fields[4], `\040`, " ")
		mounts[point] = mount{point: point, source: fields[3], fileSystem: fileSystem}
	}
	return mounts
}

// mounted reports whether one of dirs is a mount point.
func (s *Setup) mounted(dirs ...string) bool {
	mounts := s.mounts()
	return slices.ContainsFunc(dirs, func(dir string) bool { _, ok := mounts[dir]; return ok })
}

// mountOf returns the mount that has dir.
func (s *Setup) mountOf(dir string) mount {
	dir = vfs.Abs(dir)
	if target, err := filepath.EvalSymlinks(dir); err == nil && s.root == "" {
		dir = target
	}
	for mounts := s.mounts(); ; dir = filepath.Dir(dir) {
		if m, ok := mounts[dir]; ok || dir == filepath.Dir(dir) {
			return m
		}
	}
}

// IsTemporary reports whether the files in dir are meant to end with the container or its pod. A record
// that such data has served would only keep the next container from serving.
func (s *Setup) IsTemporary(dir string) bool {
	m := s.mountOf(dir)
	inMemory := m.fileSystem == "tmpfs" || m.fileSystem == "ramfs"
	onNoVolume := m.fileSystem == "overlay" && s.recordDir() != ""
	onEmptyDir := strings.Contains(m.source, "/kubernetes.io~empty-dir/")
	// A pod that names a ConfigMap for the record wants its data to last. Its claim may lie on a tmpfs of the node.
	wantsItToLast := s.configMap() != ""
	return onNoVolume || ((inMemory || onEmptyDir) && !wantsItToLast)
}

// anonymousVolume matches the directory in which Docker or Podman keeps a volume without a name.
var anonymousVolume = regexp.MustCompile(`/[0-9a-f]{64}/_data$`)

// imageVolume matches the directory that containerd creates for an image's volume if the pod mounts nothing there.
var imageVolume = regexp.MustCompile(`/containers/[0-9a-f]{64}/volumes/[0-9a-f]{64}$`)

// endsWithContainer reports whether dir is in the container's own file system, or on a volume that nobody has named.
func (s *Setup) endsWithContainer(dir string) bool {
	m := s.mountOf(dir)
	inOwnLayer := !m.isVolume() && m.fileSystem == "overlay"
	return inOwnLayer || anonymousVolume.MatchString(m.source) || imageVolume.MatchString(m.source)
}

// losesLogs reports whether the next container would get the volume of dataDir, but not logDir.
func (s *Setup) losesLogs(dataDir, logDir string) bool {
	onLastingVolume := s.mountOf(dataDir).isVolume() && !s.endsWithContainer(dataDir) && !s.IsTemporary(dataDir)
	if _, err := os.Stat(s.root + datadir.Files(logDir)); err == nil { // it may be a volume of its own
		logDir = datadir.Files(logDir)
	}
	return onLastingVolume && s.endsWithContainer(logDir)
}

// warnOfAnonymousVolumes adds a warning if the next container of a Compose service would not get one of dirs.
func (s *Setup) warnOfAnonymousVolumes(dirs ...string) {
	var points []string
	for _, dir := range dirs {
		if m := s.mountOf(dir); anonymousVolume.MatchString(m.source) {
			points = append(points, m.point)
		}
	}
	if len(points) > 0 {
		s.Warnings = append(s.Warnings, `"docker compose down" would lose the data in `+strings.Join(slices.Compact(points), " and ")+
			": mount a named volume or a directory of the host there")
	}
}
