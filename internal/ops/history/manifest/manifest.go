// SPDX-License-Identifier: Apache-2.0

// Package manifest reads and writes the list of what belongs to a backup, and finds the parts
// that a backup has lost (docs/protocol/storage-format.md#the-manifest-of-a-backup).
package manifest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"paddock/proto"
)

// Name is that of the manifest in a directory. It sorts before the other files, so a copy that breaks off has it.
const Name = "backup.json"

// MaxSize limits a manifest, in bytes. It has room for about 250,000 files.
const MaxSize = 64 << 20

// version changes only if older readers must refuse the manifest. They ignore new fields.
const version = 1

// A Manifest lists the files of a backup, or those of one archive.
type Manifest struct {
	Version int       `json:"version"`
	Time    time.Time `json:"time"`            // of the last run that succeeded
	Alive   time.Time `json:"alive,omitzero"`  // see LastAlive
	Until   time.Time `json:"until,omitzero"`  // see Reached
	After   *Zxid     `json:"after,omitempty"` // of an archive that needs an earlier one: where that ends
	Last    Zxid      `json:"last"`
	// Marks tell this history from others that have the zxid Last. They let a run continue the backup without its files.
	Marks map[string]string `json:"marks,omitempty"`
	Files []File            `json:"files"`
	// KeepSeconds is the --keep-for of the last run of a chain; 0 if it had none, or was of an earlier version.
	KeepSeconds int64 `json:"keep_seconds,omitempty"`
	// Subtrees is the server's record of acl.subtrees at the last run; nil if it had no record.
	Subtrees []string `json:"subtrees,omitzero"`
}

// LastAlive returns the last time at which the server is not known to have been stopped. Runs on the files of a stopped
// server advance only Time.
func (m *Manifest) LastAlive() time.Time {
	if m.Alive.IsZero() {
		return m.Time
	}
	return m.Alive
}

// Reached returns the time before which the backup has every transaction. Time can be much later.
func (m *Manifest) Reached() time.Time {
	reached := m.Until
	if reached.IsZero() {
		reached = m.LastAlive()
	}
	if reached.After(m.Time) { // a clock was wrong, and the earlier time is the safe one
		return m.Time
	}
	return reached
}

// Base returns the oldest snapshot. m must have a file. Unpacked archives leave their files in any order.
func (m *Manifest) Base() File {
	base := m.Files[0]
	for _, f := range m.Files {
		if !f.IsLog() && (base.IsLog() || f.First < base.First) {
			base = f
		}
	}
	return base
}

// LineageMark is the key in Marks of the id of a settled lineage.
const LineageMark = "lineage"

// A File is a snapshot or a log.
type File struct {
	Name   string    `json:"name"`
	Size   int64     `json:"size"`
	SHA256 string    `json:"sha256"`
	First  Zxid      `json:"first"` // the zxid in its name
	Last   Zxid      `json:"last"`  // the last transaction that it has or shows
	Time   time.Time `json:"time"`  // when the server wrote it
	// Pieces are the tags of the objects into which the file is split in S3.
	Pieces []string `json:"pieces,omitempty"`
}

// IsLog reports whether f is a log.
func (f File) IsLog() bool { return strings.HasPrefix(f.Name, "log.") }

// A Zxid is a proto.Zxid that JSON shows in hexadecimal.
type Zxid proto.Zxid

func (z Zxid) String() string { return proto.Zxid(z).String() }

// MarshalText implements encoding.TextMarshaler.
func (z Zxid) MarshalText() ([]byte, error) { return []byte(z.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (z *Zxid) UnmarshalText(text []byte) error {
	_, err := fmt.Sscanf(string(text), "0x%x", (*int64)(z))
	return err
}

var (
	fileName     = regexp.MustCompile(`^(log|snapshot)\.(0|[1-9a-f][0-9a-f]{0,15})(\.\w+)*$`)
	manifestName = regexp.MustCompile(`^backup(\.[0-9a-f-]+)?\.json$`)
)

// IsFileName reports whether a snapshot or a log may have this name.
func IsFileName(name string) bool { return fileName.MatchString(name) }

// IsName reports whether a manifest may have this name.
func IsName(name string) bool { return manifestName.MatchString(name) }

// ArchiveName returns the name of m in an archive. Archives that continue each other have different ones.
func (m *Manifest) ArchiveName() string {
	if m.After == nil {
		return fmt.Sprintf("backup.%x.json", int64(m.Last))
	}
	return fmt.Sprintf("backup.%x-%x.json", int64(*m.After), int64(m.Last))
}

// sealed is a manifest as it is stored. The checksum is that of Backup without white space.
type sealed struct {
	Backup json.RawMessage `json:"backup"`
	SHA256 string          `json:"sha256"`
}

// Encode returns the content of m's file.
func (m Manifest) Encode() []byte {
	m.Version = version
	body, _ := json.Marshal(m) // it has no value that could fail
	text, _ := json.MarshalIndent(sealed{body, fmt.Sprintf("%x", sha256.Sum256(body))}, "", " ")
	return append(text, '\n')
}

// Decode parses the result of Encode.
func Decode(text []byte) (*Manifest, error) {
	var s sealed
	var body bytes.Buffer
	m := new(Manifest)
	if json.Unmarshal(text, &s) != nil || json.Compact(&body, s.Backup) != nil ||
		fmt.Sprintf("%x", sha256.Sum256(body.Bytes())) != s.SHA256 {
		return nil, errors.New("the manifest is corrupt")
	}
	if err := json.Unmarshal(s.Backup, m); err != nil || m.Version != version {
		return nil, errors.New("the manifest is that of a later version of paddock")
	}
	for _, f := range m.Files {
		if !IsFileName(f.Name) || f.Size < 0 {
			return nil, fmt.Errorf("the manifest lists %q, which is not a file of a backup", f.Name)
		}
	}
	return m, nil
}

// Sum returns the checksum and the size of a file's content.
func Sum(r io.Reader) (sum string, size int64, err error) {
	h := sha256.New()
	size, err = io.Copy(h, r)
	return hex.EncodeToString(h.Sum(nil)), size, err
}
