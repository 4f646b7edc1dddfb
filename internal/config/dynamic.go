// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/textfile"
	"paddock/internal/sys/vfs"
)

// Dynamic keeps the files that hold the membership of an ensemble whose members
// may change (docs/protocol/membership.md#files). For a main file zoo.cfg:
//
//	zoo.cfg                  rewritten to name the newest dynamic file
//	zoo.cfg.dynamic.<hex>    the members of that version; older ones stay
//	zoo.cfg.dynamic.next     the members that are proposed, with their version
//	zoo.cfg.bak              zoo.cfg as it was when it still had the members
//
// Each file is replaced atomically. After a crash the last configuration is either on disk or reported again. With
// reconfigEnabled=false, or without a main file, nothing is written. A Dynamic is not safe for concurrent use.
type Dynamic struct {
	fs        vfs.FS
	file      string // zoo.cfg as given; "" where nothing is written
	sid       int64
	backup    bool  // the main file has the members
	committed int64 // version on disk
	seen      int64 // proposed version on disk; equals committed if there is none

	client *quorum.HostPort // client address in this server's line on disk, or nil
	secure *quorum.HostPort // likewise, for TLS

	everywhere bool // the server listens on every address, regardless of its line
	ipv4Only   bool // see Config.IPv4Only

	members    *quorum.Config // as the files have them
	unwritable error          // why the files cannot be written, or nil
}

// NewDynamic returns the Dynamic of a server that was started with c.
func NewDynamic(c *Config, files vfs.FS) *Dynamic {
	d := &Dynamic{fs: files, sid: c.Ensemble.ServerID, committed: c.Ensemble.Members.Version, ipv4Only: c.IPv4Only}
	d.seen, d.members = d.committed, c.Ensemble.Members
	self, _ := d.members.Member(d.sid)
	d.client, d.secure, d.everywhere = self.Client, self.Secure, c.Ensemble.ListenOnAllIPs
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

// Begin backs up a main file that lists the members, before its first rewrite. It returns an error if the files
// cannot be written. In that case Seen and Committed skip a new version of the same members, and reject different
// members.
func (d *Dynamic) Begin() error {
	if d.file != "" {
		d.unwritable = d.checkWritable()
	}
	return d.unwritable
}

// checkWritable writes the backup and replaces the main file with its own contents. That fails if the file is a mount point,
// even in a writable directory.
func (d *Dynamic) checkWritable() error {
	data, perm, err := d.readMain()
	if err == nil && d.backup {
		err = vfs.ReplaceFile(d.fs, d.file+".bak", data, perm)
	}
	if err != nil {
		return err
	}
	return vfs.ReplaceFile(d.fs, d.file, data, perm)
}

// mustWrite reports whether c must be written.
func (d *Dynamic) mustWrite(c *quorum.Config) (bool, error) {
	switch {
	case d.file == "" || d.unwritable != nil && c.SameMembers(d.members):
		return false, nil
	case d.unwritable != nil:
		return false, fmt.Errorf("cannot save the new membership in the directory of %s: %w", d.file, d.unwritable)
	}
	return true, nil
}

// Seen stores a proposed membership. One with the committed version withdraws an earlier proposal.
func (d *Dynamic) Seen(c *quorum.Config) error {
	if ok, err := d.mustWrite(c); !ok || c.Version == d.seen {
		return err
	}
	if c.Version <= d.committed {
		return d.removeProposed(d.committed)
	}
	lines := append(c.Lines(), "version="+strconv.FormatInt(c.Version, 16))
	if err := vfs.WriteFileAtomic(d.fs, nextFile(d.file), joinSorted(lines)); err != nil {
		return err
	}
	d.seen = c.Version
	return nil
}

// Committed stores a committed membership, if it is newer than the one on disk.
func (d *Dynamic) Committed(c *quorum.Config) error {
	if ok, err := d.mustWrite(c); !ok || c.Version <= d.committed {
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
		if err := d.removeProposed(c.Version); err != nil {
			return err
		}
	}
	d.committed = c.Version
	return nil
}

// removeProposed removes the file of the proposed membership, which was either committed as version or withdrawn in its
// favour.
func (d *Dynamic) removeProposed(version int64) error {
	err := d.fs.Remove(nextFile(d.file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	d.seen = version
	return d.fs.SyncDir(filepath.Dir(d.file))
}

// joinSorted sorts, escapes and joins lines, without a trailing newline.
func joinSorted(lines []string) []byte {
	slices.Sort(lines)
	for i := range lines {
		lines[i] = escapeValue(lines[i])
	}
	return []byte(strings.Join(lines, "\n"))
}

// readMain returns the main file and its permissions, which a copy must not widen.
func (d *Dynamic) readMain() ([]byte, fs.FileMode, error) {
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
		return fmt.Errorf("%s: the path is not UTF-8, so it cannot be written to %s as dynamicConfigFile", abs, d.file)
	}
	data, perm, err := d.readMain()
	if err != nil {
		return err
	}
	self, member := c.Member(d.sid)
	// A line without a client part keeps the ports of the previous line. Any other line replaces them.
	keepsPorts := member && self.Client == nil && self.Secure == nil
	replaced := self
	if member && !keepsPorts {
		replaced.Client, replaced.Secure = cmp.Or(self.Client, d.client), cmp.Or(self.Secure, d.secure)
	}
	data = pointTo(abs, data, replaced)
	if keepsPorts && d.client != nil {
		data = d.restoreClientAddr(data, "clientPort", *d.client)
	}
	if keepsPorts && d.secure != nil {
		data = d.restoreClientAddr(data, "secureClientPort", *d.secure)
	}
	// This preserves the effect of 0.0.0.0 in the server's own line, which now has a host name.
	if d.everywhere && !hasKey(data, "quorumListenOnAllIPs") {
		data = append(data, "quorumListenOnAllIPs=true\n"...)
	}
	if err := vfs.ReplaceFile(d.fs, d.file, data, perm); err != nil {
		return err
	}
	if member {
		d.client, d.secure = self.Client, self.Secure
	}
	return nil
}

// hasKey reports whether the text of a file sets key.
func hasKey(data []byte, key string) bool {
	return slices.ContainsFunc(new(findings).parseProperties("", data), func(p property) bool { return p.key == key })
}

// restoreClientAddr moves the client address back into the main file when the server's line no longer has one.
func (d *Dynamic) restoreClientAddr(data []byte, key string, client quorum.HostPort) []byte {
	if hasKey(data, key) {
		return data
	}
	data = fmt.Appendf(data, "%s=%d\n", key, client.Port)
	if ListenHost(client, d.ipv4Only) == "" {
		return data
	}
	return append(data, key+"Address="+escapeValue(client.Host)+"\n"...)
}

// pointTo removes the lines of a main file that the dynamic file replaces, and appends dynamicConfigFile. It
// preserves the other lines, with their comments and order. Apache's server loses both.
func pointTo(dynamicFile string, data []byte, self quorum.Member) []byte {
	data = bytes.TrimPrefix(data, []byte(textfile.BOM))
	s := lineScanner{data: data}
	var out []byte
	done := 0
	for s.next() {
		raw, _ := splitProperty(s.text)
		key, err := unescape(raw)
		if err != nil || !replacedByDynamic(trimJava(key), self) {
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
		// The last line ends in a backslash. Add an empty line for it to join.
		if out[len(out)-1] == '\r' {
			out = append(out, '\n') // this only completes \r\n
		}
		out = append(out, '\n')
	}
	return append(out, "dynamicConfigFile="+escapeValue(filepath.ToSlash(dynamicFile))+"\n"...)
}

// replacedByDynamic reports whether the dynamic file replaces a key of the main file.
func replacedByDynamic(key string, self quorum.Member) bool {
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
