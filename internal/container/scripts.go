// SPDX-License-Identifier: Apache-2.0

package container

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/container/image"
)

// ScriptArgs translates a call of zkServer.sh or zkCli.sh into a command line of paddock, and sets the
// variables that the script would set. It returns any other args unchanged.
//
// The image has no shell to run the scripts. Their names are links to the program, and so come as args[0].
// As a container's command, they follow the entry point, and come as args[1].
func ScriptArgs(args []string) ([]string, error) {
	isScript := func(arg string) bool { return slices.Contains([]string{"zkServer.sh", "zkCli.sh"}, filepath.Base(arg)) }
	at := slices.IndexFunc(args[:min(2, len(args))], isScript)
	if at < 0 {
		return args, nil
	}
	script, rest := filepath.Base(args[at]), args[at+1:]
	if len(rest) > 1 && rest[0] == "--config" {
		os.Setenv("ZOO_CONF_DIR", rest[1])
		rest = rest[2:]
	}
	setup, err := image.Read(os.Environ())
	if err != nil {
		return nil, err
	}
	if file := setup.ClientJAASFile(); file != "" {
		os.Setenv("CLIENT_JVMFLAGS", "-Djava.security.auth.login.config="+file+" "+os.Getenv("CLIENT_JVMFLAGS"))
	}
	if script == "zkCli.sh" { // the flags replace the connection variables, as in bin/zkCli.sh
		return append([]string{"paddock", "cli", "-server", "localhost:2181", "-client-configuration="}, rest...), nil
	}
	var padded [2]string // a missing argument is ""
	copy(padded[:], rest)
	action, given := padded[0], padded[1]
	own := image.ConfigFile(setup.Get)
	if given != "" && !strings.Contains(given, "/") {
		given = filepath.Join(filepath.Dir(own), given)
	}
	file := cmp.Or(given, own)
	switch {
	case action == "status" || action == "version":
		fmt.Fprintf(os.Stderr, "ZooKeeper JMX enabled by default\nUsing config: %s\n", file) // as bin/zkServer.sh
		return []string{"paddock", "server", action, file}, nil
	case action != "start-foreground":
		return nil, errors.New("usage: zkServer.sh [--config DIR] {start-foreground|status|version} [FILE]; the container's runtime starts and stops the server")
	case filepath.Base(file) != "zoo.cfg":
		return nil, fmt.Errorf(`%s: the file must be named zoo.cfg; "paddock server FILE" accepts any name, `+
			"but ignores the image's environment variables", file)
	}
	os.Setenv("ZOO_CONF_DIR", filepath.Dir(file))
	return []string{"paddock", "container"}, nil
}
