// SPDX-License-Identifier: Apache-2.0

package past

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/config/shellenv"
	"paddock/internal/container/image"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/znodes/aclsubtrees"
	"paddock/internal/sys/vfs"
)

// Locate parses the name of a data directory, "DATADIR,DATALOGDIR", a backup or a zoo.cfg, and finds the logs.
// The directories need not exist.
func Locate(name string) (*Files, error) {
	f, err := parseName(name)
	if err == nil {
		f.findLogs()
	}
	return f, err
}

// LocateTarget is like Locate, for directories that get new data. A log directory in name is where the next server
// will look, so it counts wherever the logs are now.
func LocateTarget(name string) (*Files, error) {
	f, err := parseName(name)
	if err != nil || f.LogDir != "" {
		return f, err
	}
	f.findLogs()
	if _, err := os.Stat(f.LogDir); errors.Is(err, fs.ErrNotExist) { // the noted directory was lost with its disk
		f.LogDir = ""
	}
	return f, nil
}

// findLogs corrects LogDir by datadir.FindLogs.
func (f *Files) findLogs() {
	var named []string
	if f.LogDir != "" {
		// A mistyped directory stays an error. And unlike a server, tools read logs outside version-2.
		_, err := os.Stat(f.LogDir)
		loose, _ := fs.Glob(os.DirFS(f.LogDir), "log.*")
		if err != nil || slices.ContainsFunc(loose, manifest.IsFileName) {
			return
		}
		named = append(named, f.LogDir)
	}
	switch found := datadir.FindLogs(vfs.OS, f.home(), named...); {
	case found.Dir != f.home():
		f.LogDir = found.Dir
	case f.LogDir != f.DataDir:
		f.LogDir = ""
	}
}

func parseName(name string) (*Files, error) {
	f := &Files{DataDir: name}
	info, err := os.Stat(name)
	switch base := filepath.Base(name); {
	case err == nil && info.IsDir():
		return f, nil
	case filepath.Ext(name) == ".cfg":
	case err != nil:
		f.DataDir, f.LogDir, _ = strings.Cut(name, ",")
		return f, nil
	case strings.HasPrefix(base, "snapshot.") || strings.HasPrefix(base, "log."):
		return nil, fmt.Errorf("%s is a single file: name its directory", name)
	}
	src := config.Source{File: name, Env: os.Getenv, Base: image.DefaultsFor(os.Environ(), name), BaseName: "environment"}
	f.Config, err = shellenv.LoadConfig(src)
	if err != nil {
		return nil, configError(name, err)
	}
	f.DataDir, f.LogDir = f.Config.DataDir, f.Config.DataLogDir
	return f, nil
}

// configError tells a wrong file from one that this user may not read, or whose myid this user may not read.
func configError(name string, err error) error {
	problems, _ := errors.AsType[config.Problems](err)
	if slices.ContainsFunc(problems, func(p *config.Problem) bool { return p.Denied }) {
		return fmt.Errorf("%w; run the command as the server's user", err)
	}
	return fmt.Errorf("%s is neither a directory nor a valid zoo.cfg: %w", name, err)
}

// LocateFile is like Open, but takes a single log or snapshot as it is, whatever its name is.
func LocateFile(name string) (*Files, error) {
	if info, err := os.Stat(name); err == nil && !info.IsDir() && !isTar(sniff(name)) && !(info.Mode().IsRegular() && isConfig(name)) {
		return &Files{DataDir: name}, nil
	}
	return locateSource(name)
}

// locateSource is like Locate, but also takes archives and a snapshot of the admin server.
func locateSource(name string) (*Files, error) {
	names := []string{name}
	if _, err := os.Stat(name); err != nil {
		names = strings.Split(name, ",")
	}
	if head := sniff(names[0]); isTar(head) || isSnapshot(head) && len(names) == 1 && !hasSiblings(name) {
		return openArchives(names...)
	}
	return Locate(name)
}

// hasSiblings reports whether a snapshot is a part of a server's files or of a backup. Alone it would be old or fuzzy.
func hasSiblings(name string) bool {
	abs, _ := filepath.Abs(name)
	logs, _ := fs.Glob(os.DirFS(filepath.Dir(abs)), "log.*")
	return manifest.IsFileName(filepath.Base(abs)) && (filepath.Base(filepath.Dir(abs)) == versionDir || slices.ContainsFunc(logs, manifest.IsFileName))
}

// Note returns what a paddock server has noted in the data directory. See datadir.ReadServerNote.
func (f *Files) Note() (note datadir.ServerNote, here bool) { return datadir.ReadServerNote(f.home()) }

// List returns the acl.subtrees of the server that wrote the files, unless flag replaces it.
func (f *Files) List(ctx context.Context, flag aclsubtrees.Flag) aclsubtrees.List {
	record := func() ([]string, error) { return f.RecordedSubtrees(ctx) }
	return aclsubtrees.Find(ctx, aclsubtrees.Sources{Flag: flag, Config: f.Config, Record: record})
}

// home returns the directory that has version-2.
func (f *Files) home() string {
	if filepath.Base(f.DataDir) == versionDir {
		return filepath.Join(f.DataDir, "..")
	}
	return f.DataDir
}

// isConfig tells a zoo.cfg from a log or a snapshot, which may be damaged. Their headers have zeros.
func isConfig(name string) bool {
	var head []byte
	if f, err := os.Open(name); err == nil { // the reader of the file reports errors
		defer f.Close()
		head, _ = io.ReadAll(io.LimitReader(f, 64<<10))
	}
	return !bytes.Contains(head, []byte{0}) && (filepath.Ext(name) == ".cfg" || bytes.Contains(head, []byte("dataDir")))
}

// Open takes what Locate takes, archives of a backup with commas between them, and a snapshot of the admin
// server. The directories must hold snapshots or logs.
func Open(name string) (*Files, error) {
	f, err := locateSource(name)
	if err != nil {
		return nil, err
	}
	if has, _ := vfs.Exists(f.disk(), filepath.Join(f.DataDir, manifest.Name)); !has && f.Disk == nil {
		_, err = (&Files{DataDir: f.DataDir, LogDir: f.LogDir, Trusted: true}).listFrom(context.Background(), Moment{})
	}
	return f, err
}

// String names the file or the directories, as LocateFile takes them.
func (f *Files) String() string {
	if f.LogDir == "" || f.Config != nil && f.LogDir == f.DataDir {
		return f.DataDir
	}
	return f.DataDir + "," + f.LogDir
}
