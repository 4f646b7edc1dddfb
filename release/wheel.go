// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"path/filepath"
	"strings"
)

// wheelPlatforms has the platform tags by which pip chooses a wheel. The static binary runs with any
// C library, and Go 1.27 needs macOS 13. A tag of FreeBSD names one release of the system, so FreeBSD has no wheel.
var wheelPlatforms = map[string][]string{
	"linux/amd64":   {"manylinux2014_x86_64", "musllinux_1_1_x86_64"},
	"linux/arm64":   {"manylinux2014_aarch64", "musllinux_1_1_aarch64"},
	"darwin/amd64":  {"macosx_13_0_x86_64"},
	"darwin/arm64":  {"macosx_13_0_arm64"},
	"windows/amd64": {"win_amd64"},
	"windows/arm64": {"win_arm64"},
}

// wheelProject is the name by which pip knows the wheel. On PyPI, the name paddock is another project's.
const wheelProject = "paddock-server"

// wheelVersion returns the version in Python's form, in which 1.0.0-rc.1 is 1.0.0rc1.
func (r *release) wheelVersion() string { return strings.Replace(r.version, "-rc.", "rc", 1) }

// wheelStem begins the names of a wheel and of its directories. A hyphen separates the parts of those names.
func (r *release) wheelStem() string {
	return strings.ReplaceAll(wheelProject, "-", "_") + "-" + r.wheelVersion()
}

// wheelName returns the name that pip requires, and whether the target has a wheel.
func (r *release) wheelName(b *binary) (string, bool) {
	platforms, ok := wheelPlatforms[b.os+"/"+b.arch]
	return r.wheelStem() + "-py3-none-" + strings.Join(platforms, ".") + ".whl", ok
}

// wheel writes a Python package without Python code. pip installs its one script, the program, beside the interpreter.
func (r *release) wheel(w io.Writer, b *binary) error {
	info := r.wheelStem() + ".dist-info/"
	metadata := fmt.Sprintf("Metadata-Version: 2.1\nName: %s\nVersion: %s\nSummary: %s\nLicense: %s\n",
		wheelProject, r.wheelVersion(), summary, license)
	if homePage != "" {
		metadata += "Home-page: " + homePage + "\n"
	}
	description := "Wheel-Version: 1.0\nGenerator: paddock\nRoot-Is-Purelib: false\n"
	for _, platform := range wheelPlatforms[b.os+"/"+b.arch] {
		description += "Tag: py3-none-" + platform + "\n"
	}
	files := []file{
		{name: r.wheelStem() + ".data/scripts/" + filepath.Base(b.path), mode: 0o755, data: b.data},
		{name: info + "LICENSE", mode: 0o644, data: b.notices},
		{name: info + "METADATA", mode: 0o644, data: []byte(metadata)},
		{name: info + "WHEEL", mode: 0o644, data: []byte(description)},
	}
	var record []byte
	for _, f := range files {
		sum := sha256.Sum256(f.data)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", f.name, base64.RawURLEncoding.EncodeToString(sum[:]), len(f.data))
	}
	record = fmt.Appendf(record, "%sRECORD,,\n", info)
	return r.writeZip(w, append(files, file{name: info + "RECORD", mode: 0o644, data: record}))
}
