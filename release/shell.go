// SPDX-License-Identifier: Apache-2.0

package main

import (
	_ "embed"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// The image with a shell exists for the health checks and probes that people have for other images. Its tools are
// busybox's, with three exceptions: busybox's nc lacks -z, which the commonest check uses, its shell lacks /dev/tcp,
// and its timeout leaves an orphan on every run, which stays a zombie because the server is process 1.

//go:embed files/entrypoint.sh
var entrypoint []byte

var busyboxTools = strings.Fields(`[ awk base64 basename cat chgrp chmod chown cmp cp cut date dd df diff dirname du echo egrep env
	expr false find free getopt grep gunzip gzip head hexdump hostname id kill less ln ls md5sum mkdir mktemp mv netstat nslookup
	od printf ps pidof pwd readlink realpath rm rmdir sed seq sh sha256sum sleep sort stat sync tail tar tee telnet test
	top touch tr true uname uniq vi watch wc wget which xargs`)

// neededFile matches the programs in Debian's packages, the libraries that they load, and the licences.
var neededFile = regexp.MustCompile(`^bin/(busybox|bash|nc\.openbsd)$|^usr/bin/timeout$|` +
	`/(ld-linux.*|lib(c|resolv|tinfo|bsd|md))\.so\.[\d.]+$|/copyright$`)

// shellImage writes the image that has a shell. Its second layer is the other image.
func (r *release) shellImage(w io.Writer, b *binary) error {
	tools, err := shellFiles(r.mirror, b.arch)
	if err != nil {
		return err
	}
	config := r.imageConfig()
	config.Entrypoint = []string{"/usr/bin/entrypoint"}
	return r.writeImage(w, b, r.version+"-shell", config, tools, imageFiles(b))
}

func shellFiles(mirror, arch string) ([]file, error) {
	files := []file{
		{name: "usr/bin/entrypoint", mode: 0o755, data: entrypoint},
		{name: "usr/bin/nc", mode: 0o777, link: "nc.openbsd"},
	}
	for _, tool := range busyboxTools {
		files = append(files, file{name: "usr/bin/" + tool, mode: 0o777, link: "busybox"})
	}
	for _, p := range debianPackages(arch) {
		needed, err := p.neededFiles(mirror)
		if err != nil {
			return nil, fmt.Errorf("the package %s: %w", p.name(), err)
		}
		files = append(files, needed...)
	}
	return append(parents(files), files...), nil
}

// neededFiles returns what the image takes from a package. Scanners for known holes find the package's
// version in status.d.
func (p debianPackage) neededFiles(mirror string) ([]file, error) {
	deb, err := p.fetch(mirror)
	if err != nil {
		return nil, err
	}
	control, err := unpackPart(deb, "control")
	if err != nil {
		return nil, err
	}
	data, err := unpackPart(deb, "data")
	if err != nil {
		return nil, err
	}
	var files []file
	for _, f := range slices.Concat(control, data) {
		switch {
		case f.name == "control":
			f.name = "var/lib/dpkg/status.d/" + p.name()
		case !neededFile.MatchString(f.name):
			continue
		case strings.HasPrefix(f.name, "bin/"): // the image's /bin is a link
			f.name = "usr/" + f.name
		}
		files = append(files, f)
	}
	return files, nil
}

// parents returns the directories that have the files, each after its own parent.
func parents(files []file) []file {
	names := map[string]bool{}
	for _, f := range files {
		for dir := path.Dir(f.name); dir != "."; dir = path.Dir(dir) {
			names[dir+"/"] = true
		}
	}
	var dirs []file
	for _, name := range slices.Sorted(maps.Keys(names)) {
		dirs = append(dirs, file{name: name, mode: 0o755})
	}
	return dirs
}
