// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	"github.com/goreleaser/nfpm/v2/rpm"
)

func (r *release) deb(w io.Writer, b *binary) error {
	info, err := r.describe(b)
	if err != nil {
		return err
	}
	info.Depends = []string{"passwd"}
	info.Section, info.Priority = "database", "optional"
	for _, c := range info.Contents {
		c.Destination = strings.Replace(c.Destination, "zsh/site-functions", "zsh/vendor-completions", 1)
	}
	// The hook's setting is no conffile: if it outlived the hook, apt would fail.
	info.Contents = append(info.Contents,
		r.content("files/apt-hook", "/usr/share/paddock/apt-hook", 0o755),
		r.content("files/apt.conf", "/etc/apt/apt.conf.d/50paddock", 0o644))
	return deb.Default.Package(info, w)
}

func (r *release) rpm(w io.Writer, b *binary) error {
	info, err := r.describe(b)
	if err != nil {
		return err
	}
	info.Depends = []string{"/usr/sbin/useradd", "coreutils", "grep", "sed"}
	info.RPM.BuildHost = "localhost" // the default differs between machines
	// rpm removes only the directories that a package lists.
	listed := map[string]bool{}
	for _, c := range info.Contents {
		for dir := path.Dir(c.Destination); strings.Contains(dir, "/paddock") && !listed[dir]; dir = path.Dir(dir) {
			listed[dir] = true
			info.Contents = append(info.Contents, &files.Content{Destination: dir, Type: files.TypeDir})
		}
	}
	return rpm.DefaultRPM.Package(info, w)
}

// describe returns what the deb and the rpm have in common.
func (r *release) describe(b *binary) (*nfpm.Info, error) {
	info := &nfpm.Info{
		Name: "paddock", Version: r.version, Arch: b.arch, MTime: r.time, License: license, Maintainer: "The paddock project",
		Homepage:    homePage,
		Description: summary + "\nA replacement for Apache ZooKeeper 3.9 with the same protocols and files.",
	}
	info.Scripts = nfpm.Scripts{PostInstall: "files/postinstall.sh", PreRemove: "files/preremove.sh"}
	info.Contents = files.Contents{
		r.content("files/paddock.service", "/usr/lib/systemd/system/paddock.service", 0o644),
		r.content("files/zoo.cfg", "/usr/share/paddock/zoo.cfg", 0o644),
		r.content("files/old-zookeeper.sh", "/usr/share/paddock/old-zookeeper.sh", 0o644),
		r.content("files/switch-unit", "/usr/share/paddock/switch-unit", 0o755),
		// The scripts look for the program beside them.
		{Source: "../../../bin/paddock", Destination: "/usr/share/paddock/bin/paddock", Type: files.TypeSymlink},
	}
	for i, f := range append(r.installation(b), below("share/paddock/", r.scriptsFor(b.os))...) {
		source := filepath.Join(r.work, strconv.Itoa(i)) // nfpm reads only from disk
		if err := os.WriteFile(source, f.data, 0o600); err != nil {
			return nil, err
		}
		info.Contents = append(info.Contents, r.content(source, "/usr/"+f.name, fs.FileMode(f.mode)))
	}
	return nfpm.WithDefaults(info), nil
}

func (r *release) content(source, destination string, mode fs.FileMode) *files.Content {
	return &files.Content{Source: source, Destination: destination, FileInfo: &files.ContentFileInfo{Mode: mode, MTime: r.time}}
}
