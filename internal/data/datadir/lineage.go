// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"paddock/internal/data/lineage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// ErrDamagedLineage marks the error about a lineage note that cannot be decoded.
var ErrDamagedLineage = errors.New("corrupt at offset 0: not a valid lineage file")

// ReadLineage returns what the note (docs/protocol/storage-format.md#the-lineage-file) and the epoch files say.
// The caller adds the facts of the tree.
func (n *Notes) ReadLineage() (d lineage.Dir, err error) {
	d.Current, err = n.store.ReadEpoch(CurrentEpoch)
	if errors.Is(err, fs.ErrNotExist) {
		d.Current = -1
	} else if err != nil {
		return d, fmt.Errorf("storage: %w", err)
	}
	if d.Current >= 0 {
		if _, d.Marked, err = n.readEpochRest(CurrentEpoch); err != nil {
			return d, err
		}
	}
	if d.Marked {
		if d.Named, _, err = n.readEpochRest(AcceptedEpoch); err != nil {
			return d, err
		}
	}
	d.File, err = readLineageFile(n.fs, n.dir)
	return d, err
}

// readLineageFile returns nil if dir has no lineage file.
func readLineageFile(fsys vfs.FS, dir string) (*lineage.Lineage, error) {
	path := filepath.Join(dir, LineageFile)
	text, err := vfs.ReadFile(fsys, path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}
	note, err := lineage.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("storage: %s: %w: %w (nothing was changed; "+
			"if the data belongs to this ensemble, remove this file)", path, ErrDamagedLineage, err)
	}
	return &note, nil
}

// readTreeIdentity returns the tree identity in the lineage file of dir. A rewrite must preserve it, or the file
// would no longer match its tree, and other servers could reject the data: see lineage.Dir.Doubted.
func readTreeIdentity(fsys vfs.FS, dir string) (lineage.Content, error) {
	note, err := readLineageFile(fsys, dir)
	if note == nil {
		return lineage.Content{}, err
	}
	return note.Content, nil
}

// StartMember returns the lineage of a member's data, and corrects the note. d is the result of ReadLineage with
// the facts of the tree. Read d before storage.Store.LoadEpochs, which creates the epoch files whose absence counts.
func (n *Notes) StartMember(d lineage.Dir) (lineage.Lineage, error) {
	l := d.Lineage()
	return l, n.adopt(d, l)
}

// StartAlone is StartMember for a single server. If the directory is a member's, StartAlone records where
// the single server begins, so that the member later knows whether the single server has written.
func (n *Notes) StartAlone(d lineage.Dir) (wasMember bool, err error) {
	wasMember = d.Current > 0
	isEnsemblesData := d.Last.Epoch() > 0 // without a note it would pass for a copy, which has no writes of its own
	if !wasMember && d.File == nil && !isEnsemblesData {
		return false, nil
	}
	if err := n.adopt(d, d.LineageAlone()); err != nil { // a note that outlived its data must not be taken for the new data's
		return wasMember, err
	}
	if !wasMember || d.Marked {
		return wasMember, nil
	}
	return true, n.store.WriteEpoch(CurrentEpoch, d.Current) // the note counts only with the mark
}

// adopt makes l the note in place of the one in d. From then on currentEpoch is written with the mark.
func (n *Notes) adopt(d lineage.Dir, l lineage.Lineage) error {
	n.marks.Store(true)
	n.name.Store(&d.Named)
	n.note = d.File
	n.content = d.Content() // a doubt must outlast the next start
	l.Content = n.content
	needsNoNote := d.File == nil && l.ID == "" && !l.Seed() && l.AloneFrom == nil // the next start comes to the same result
	unchanged := d.File != nil && d.File.Equal(l)
	if needsNoNote || unchanged {
		return n.setName(l.Name())
	}
	return n.WriteLineage(l)
}

// WriteLineage makes l the durable note. No crash leaves an id in acceptedEpoch that the note lacks.
// It ignores l.Content, and preserves the tree identity.
func (n *Notes) WriteLineage(l lineage.Lineage) error {
	was := n.name.Load()
	if was == nil { // StartMember or StartAlone has not loaded the identity yet
		content, err := readTreeIdentity(n.fs, n.dir)
		if err != nil {
			return err
		}
		n.content = content
	} else if *was != l.Name() {
		if err := n.setName(""); err != nil {
			return err
		}
	}
	l.Content = n.content
	if err := n.SaveMarker(LineageFile, l.Encode(), n.replace); err != nil {
		return fmt.Errorf("storage: %s: %w", LineageFile, err)
	}
	n.note = &l
	return n.setName(l.Name())
}

// DescribeTree makes the note describe a tree whose oldest znode the transaction eldest has created.
func (n *Notes) DescribeTree(eldest lineage.Txn) error {
	n.content.Eldest = eldest
	return n.writeContent()
}

// DescribeRestore makes the note describe the snapshot of z too, which is about to replace the tree.
func (n *Notes) DescribeRestore(z proto.Zxid) error {
	n.content.Restore = z
	return n.writeContent()
}

func (n *Notes) writeContent() error {
	if n.note == nil || n.note.Content == n.content {
		return nil
	}
	return n.WriteLineage(*n.note)
}

// WriteLineage makes l the durable note beside the snapshots in dir, on which no server runs.
// It ignores l.Content, and preserves the tree identity.
func WriteLineage(fsys vfs.FS, dir string, l lineage.Lineage) error {
	content, err := readTreeIdentity(fsys, dir)
	if err != nil {
		return err
	}
	l.Content = content
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, LineageFile), l.Encode())
}

// BeginHistory replaces the notes in dir, which has no data yet, by those of a history that begins with origin.
func BeginHistory(fsys vfs.FS, dir string, origin lineage.Origin) error {
	for _, name := range []string{DigestNote, repairedName, startedName} {
		if err := removeIfThere(fsys, filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	// The old file describes another tree and may be corrupt, so nothing is preserved from it.
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, LineageFile), lineage.Lineage{Origin: origin}.Encode())
}

// BeginHistoryAccepts reports whether BeginHistory replaces a file of this name, or leaves it to the next start.
// Such files outlive a removal of version-2/*, and a restore that was interrupted.
func BeginHistoryAccepts(name string) bool {
	mayBeTemporary := strings.HasPrefix(name, LineageFile) || strings.HasPrefix(name, startedName)
	return mayBeTemporary || strings.HasPrefix(name, subtreesName) || name == DigestNote || name == repairedName
}

// EpochText returns the content of an epoch file: the number, and the markers that belong behind it.
func (n *Notes) EpochText(file string, epoch int64) []byte {
	text := strconv.AppendInt(nil, epoch, 10)
	if file == CurrentEpoch && n.marks.Load() {
		text = append(text, epochMark...)
	}
	if id := n.name.Load(); file == AcceptedEpoch && id != nil && *id != "" {
		text = append(text, epochMark+*id+"\n"...)
	}
	return text
}

// setName puts the settled id, or "", on the second line of acceptedEpoch. A copy of version-2/*
// lacks the note, but has that file. Earlier backup commands allow no such line in currentEpoch.
func (n *Notes) setName(name string) error {
	n.name.Store(&name)
	was, _, err := n.readEpochRest(AcceptedEpoch)
	if err != nil || was == name {
		return err
	}
	epoch, err := n.store.ReadEpoch(AcceptedEpoch)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	return n.store.WriteEpoch(AcceptedEpoch, epoch)
}

// readEpochRest returns what follows the first line of an epoch file, and whether that line is ended.
func (n *Notes) readEpochRest(file string) (rest string, ended bool, err error) {
	text, err := vfs.ReadFile(n.fs, n.path(file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", false, fmt.Errorf("storage: %w", err)
	}
	_, rest, ended = strings.Cut(string(text), epochMark)
	return strings.TrimSpace(rest), ended, nil
}
