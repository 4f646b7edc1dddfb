// SPDX-License-Identifier: Apache-2.0

// Package zkserver manages the server of a configuration file from outside its process. It
// starts, stops and finds the server, and creates and cleans its directories. It prints
// the lines of Apache's scripts, because other scripts read them.
package zkserver

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"paddock/internal/config"
)

// ErrReported is a failure whose reason is already printed.
var ErrReported = errors.New("")

// An Instance is the server of one configuration file. It need not be running.
type Instance struct {
	file    string // zoo.cfg
	pidFile string
	outDir  string // for the output of a server in the background

	keys       map[string]string // of file
	dataDir    string
	dataLogDir string
	out        io.Writer
}

// Open reads a configuration file. It requires only dataDir, so that a server can be
// stopped after a wrong edit. The methods of the Instance print to out.
func Open(file string, out io.Writer) (*Instance, error) {
	in := &Instance{file: file, out: out}
	_, err := os.Stat(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil, in.fail("Unable to find config file at %s%s", file, config.HintMissing(file))
	}
	if in.keys, err = config.ReadKeys(file); err != nil {
		return nil, err
	}
	if in.dataDir = in.keys["dataDir"]; in.dataDir == "" {
		return nil, in.fail("Unable to determine dataDir from %s", file)
	}
	in.dataLogDir = cmp.Or(in.keys["dataLogDir"], in.dataDir)
	in.pidFile = cmp.Or(os.Getenv("ZOOPIDFILE"), filepath.Join(in.dataDir, "zookeeper_server.pid"))
	in.outDir = cmp.Or(os.Getenv("ZOO_LOG_DIR"), in.dataDir)
	return in, nil
}

func (in *Instance) say(format string, args ...any) { fmt.Fprintf(in.out, format+"\n", args...) }

func (in *Instance) fail(format string, args ...any) error {
	in.say(format, args...)
	return ErrReported
}
