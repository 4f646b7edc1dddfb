// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"paddock/internal/quorum"
	"paddock/internal/vfs"
)

// Dynamic keeps the files that hold the membership of an ensemble whose members
// may change (docs/protocol/membership.md#files). For a main file zoo.cfg:
//
//	zoo.cfg                  rewritten to name the newest of the next
//	zoo.cfg.dynamic.<hex>    the members of that version; older ones stay
//	zoo.cfg.dynamic.next     the members that are proposed, with their version
//	zoo.cfg.bak              zoo.cfg as it was when it still had the members
//
// A crash leaves each of them old or new, and the last configuration is either found on disk or reported again. With
// reconfigEnabled=false, or without a main file, nothing is written. One goroutine uses it.
type Dynamic struct {
	fs        vfs.FS
	file      string // zoo.cfg as given; "" where nothing is written
	sid       int64
	backup    bool  // the main file has the members
	committed int64 // version on disk
	seen      int64 // likewise, of the proposed membership; committed where there is none

	client *quorum.HostPort // of the own line on disk; nil where that has none

	everywhere bool // it listens on every address, whatever its own line says

	members *quorum.Config // as the files have them
	fixed   error          // why no others can be kept
}

// NewDynamic keeps the files of a server that was started with c.
func NewDynamic(c *Config, files vfs.FS) *Dynamic {
	d := &Dynamic{fs: files, sid: c.Ensemble.ServerID, committed: c.Ensemble.Members.Version}
	d.seen, d.members = d.committed, c.Ensemble.Members
	self, _ := d.members.Member(d.sid)
	d.client, d.everywhere = self.Client, c.Ensemble.ListenOnAllIPs
	if c.Ensemble.Seen != nil {
		d.seen = c.Ensemble.Seen.Version
	}
	if c.Ensemble.ReconfigEnabled {
		d.file = c.ConfigFile
		d.backup = c.Ensemble.DynamicConfigFile == "" && c.Distributed()
	}
	return d
}

// nextFile is the name of the file of the proposed membership.
func nextFile(main string) string { return main + ".dynamic.next" }

// Begin copies a main file that has the members, before it is ever rewritten. An
// error says why nothing can be written there. Then the members may not change: the
// same ones under another version need not be written, others are refused.
func (d *Dynamic) Begin() error {
	if d.file != "" {
		d.fixed = d.try()
	}
	return d.fixed
}

// try replaces the main file by itself: one that is a mount of its own cannot be,
// though all around it can be written.
func (d *Dynamic) try() error {
	data, perm, err := d.main()
	if err == nil && d.backup {
		err = vfs.ReplaceFile(d.fs, d.file+".bak", data, perm)
	}
	if err != nil {
		return err
	}
	return vfs.ReplaceFile(d.fs, d.file, data, perm)
}

// keeps reports whether c must be written.
func (d *Dynamic) keeps(c *quorum.Config) (bool, error) {
	switch {
	case d.file == "" || d.fixed != nil && c.SameMembers(d.members):
		return false, nil
	case d.fixed != nil:
		return false, fmt.Errorf("the members are others now, and cannot be written beside %s: %w", d.file, d.fixed)
	}
	return true, nil
}

// Seen keeps a proposed membership. That of the committed version takes an
// earlier proposal back.
func (d *Dynamic) Seen(c *quorum.Config) error {
	if ok, err := d.keeps(c); !ok || c.Version == d.seen {
		return err
	}
	if c.Version <= d.committed {
		return d.settle(d.committed)
	}
	lines := append(c.Lines(), "version="+strconv.FormatInt(c.Version, 16))
	if err := vfs.WriteFileAtomic(d.fs, nextFile(d.file), joinSorted(lines)); err != nil {
		return err
	}
	d.seen = c.Version
	return nil
}

// Committed keeps a committed membership. One that is not newer is on disk
// already.
func (d *Dynamic) Committed(c *quorum.Config) error {
	if ok, err := d.keeps(c); !ok || c.Version <= d.committed {
		return err
	}
	file := fmt.Sprintf("%s.dynamic.%x", d.file, c.Version)
	if err := vfs.WriteFileAtomic(d.fs, file, joinSorted(c.Lines())); err != nil {
		return err
	}
	if err := d.point(file, c); err != nil {
		return err
	}
	if d.seen <= c.Version {
		if err := d.settle(c.Version); err != nil {
			return err
		}
	}
	d.committed = c.Version
	return nil
}

// settle removes the proposed membership, which is that of a version or has been
// taken back in its favour.
func (d *Dynamic) settle(version int64) error {
	err := d.fs.Remove(nextFile(d.file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	d.seen = version
	return d.fs.SyncDir(filepath.Dir(d.file))
}

// joinSorted is lines in the order of their text, without an end of the last.
func joinSorted(lines []string) []byte {
	slices.Sort(lines)
	for i := range lines {
		lines[i] = escapeValue(lines[i])
	}
	return []byte(strings.Join(lines, "\n"))
}

// main reads the main file. A copy of it must not be read by more people.
func (d *Dynamic) main() ([]byte, fs.FileMode, error) {
	info, err := d.fs.Stat(d.file)
	if err != nil {
		return nil, 0, err
	}
	h, err := vfs.Open(d.fs, d.file)
	if err != nil {
		return nil, 0, err
	}
	defer h.Close()
	data, err := readBounded(h, fileMax)
	if err != nil {
		return nil, 0, fmt.Errorf("%s: %w", d.file, err)
	}
	return data, info.Perm, nil
}

// point makes the main file name a dynamic file.
func (d *Dynamic) point(file string, c *quorum.Config) error {
	abs, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	if !utf8.ValidString(abs) {
		return fmt.Errorf("%s: the name is not UTF-8, and %s could not hold it", abs, d.file)
	}
	data, perm, err := d.main()
	if err != nil {
		return err
	}
	self, member := c.Member(d.sid)
	data = pointTo(abs, data, self)
	if member && self.Client == nil && d.client != nil {
		data = giveBack(data, *d.client)
	}
	if d.everywhere {
		data = listenEverywhere(data)
	}
	if err := vfs.ReplaceFile(d.fs, d.file, data, perm); err != nil {
		return err
	}
	if member {
		d.client = self.Client
	}
	return nil
}

// listenEverywhere puts into the main file what the server's own line said with 0.0.0.0
// in the place of a name: the new one has a name.
func listenEverywhere(data []byte) []byte {
	const key = "quorumListenOnAllIPs"
	props, _, _ := parseProperties("", data)
	if slices.ContainsFunc(props, func(p property) bool { return p.key == key }) {
		return data
	}
	return append(data, key+"=true\n"...)
}

// giveBack puts the client address of a member's line, which has none any more, into
// the main file: from there it had been taken.
func giveBack(data []byte, client quorum.HostPort) []byte {
	props, _, _ := parseProperties("", data)
	if slices.ContainsFunc(props, func(p property) bool { return p.key == "clientPort" }) {
		return data
	}
	data = fmt.Appendf(data, "clientPort=%d\n", client.Port)
	if a, err := netip.ParseAddr(client.Host); err == nil && a.IsUnspecified() {
		return data
	}
	return append(data, "clientPortAddress="+escapeValue(client.Host)+"\n"...)
}

// pointTo drops the lines of a main file that the dynamic file stands for, and
// names that file in a last line. All other lines stay as they are, comments and
// order too: Apache's server loses both.
func pointTo(dynamicFile string, data []byte, self quorum.Member) []byte {
	data = bytes.TrimPrefix(data, []byte(bom))
	s := lineScanner{data: data}
	var out []byte
	done := 0
	for s.next() {
		raw, _ := splitProperty(s.text)
		key, err := unescape(raw)
		if err != nil || !moves(trimJava(key), self) {
			continue
		}
		out = append(out, data[done:s.from]...)
		done = s.pos
	}
	out = append(out, data[done:]...)
	if n := len(out); n > 0 && out[n-1] != '\n' && out[n-1] != '\r' {
		out = append(out, '\n')
	}
	body := bytes.TrimSuffix(bytes.TrimSuffix(out, []byte("\n")), []byte("\r"))
	if continues(body[bytes.LastIndexAny(body, "\r\n")+1:]) {
		// A backslash at the end of the last line would join the next: an empty one.
		if out[len(out)-1] == '\r' {
			out = append(out, '\n') // which is still the end of that line
		}
		out = append(out, '\n')
	}
	return append(out, "dynamicConfigFile="+escapeValue(filepath.ToSlash(dynamicFile))+"\n"...)
}

// moves reports whether a key of the main file is no longer for it to say.
func moves(key string, self quorum.Member) bool {
	for _, prefix := range []string{"server.", "group", "weight", "dynamicConfigFile", "peerType"} {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	switch key {
	case "clientPort", "clientPortAddress":
		return self.Client != nil
	case "secureClientPort", "secureClientPortAddress":
		return self.Secure != nil
	}
	return false
}
