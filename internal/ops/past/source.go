// SPDX-License-Identifier: Apache-2.0

package past

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"paddock/internal/config"
	"paddock/internal/config/shellenv"
)

// Locate parses the name of a data directory, "DATADIR,DATALOGDIR", a backup or a zoo.cfg.
// The directories need not exist.
func Locate(name string) (*Files, error) {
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
	if f.Config, err = shellenv.LoadConfig(config.Source{File: name, Env: os.Getenv}); err != nil {
		return nil, fmt.Errorf("%s is neither a directory nor a valid zoo.cfg: %w", name, err)
	}
	f.DataDir, f.LogDir = f.Config.DataDir, f.Config.DataLogDir
	return f, nil
}

// LocateFile is like Locate, but also takes a single log or snapshot, whatever its name is.
func LocateFile(name string) (*Files, error) {
	if info, err := os.Stat(name); err == nil && !info.IsDir() && !(info.Mode().IsRegular() && isConfig(name)) {
		return &Files{DataDir: name}, nil
	}
	return Locate(name)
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

// Open is like Locate, but the directories must hold snapshots or logs.
func Open(name string) (*Files, error) {
	f, err := Locate(name)
	if err == nil {
		_, err = f.list(context.Background())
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
