// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"cmp"
	"errors"
	"fmt"

	"paddock/internal/data/storage"
)

// VerifyLogs checks every log of each source.
func (t *Tool) VerifyLogs(sources []string) error { return verifyEach(sources, t.verifyLogs) }

// VerifySnapshots checks every snapshot of each source. For a directory it also checks the
// tree that a server would start with.
func (t *Tool) VerifySnapshots(sources []string) error { return verifyEach(sources, t.verifySnapshots) }

func verifyEach(sources []string, verify func(string, *storage.Source) error) (result error) {
	for _, name := range sources {
		src, err := open(name)
		if err == nil {
			err = verify(name, src)
		}
		result = combine(result, err)
	}
	return result
}

// combine joins errors, with ErrDamaged at most once.
func combine(all, err error) error {
	if err == nil || errors.Is(all, err) {
		return all
	}
	if all == nil {
		return err
	}
	return errors.Join(all, err)
}

func (t *Tool) verifyLogs(name string, src *storage.Source) (result error) {
	checks, err := src.CheckLogs()
	if len(checks) == 0 {
		return cmp.Or(err, noLogs(name))
	}
	for _, c := range checks {
		fields := []any{"file", c.Path, "transactions", c.Entries}
		if c.Entries > 0 {
			fields = append(fields, "first", c.First.String(), "last", c.Last.String())
		}
		if c.Torn != "" {
			fields = append(fields, "torn", c.Torn)
		}
		if c.Gap != "" {
			fields = append(fields, "gap", c.Gap)
		}
		result = combine(result, t.verdict(c.Err, fields...))
	}
	return result
}

func (t *Tool) verifySnapshots(name string, src *storage.Source) (result error) {
	files, err := src.Snapshots()
	if len(files) == 0 {
		return cmp.Or(err, fmt.Errorf("%s has no snapshots", name))
	}
	for _, f := range files {
		if err := t.verifyTree("file", f.Path); !src.Purged(f, err) {
			result = combine(result, err)
		}
	}
	if src.IsFile() {
		return result
	}
	return combine(result, t.verifyTree("directory", name))
}

func (t *Tool) verifyTree(kind, name string) error {
	s, err := t.load(name)
	defer s.close()
	if err != nil {
		return t.verdict(err, kind, name)
	}
	return t.verdict(s.flaw, s.summary(kind, name)...)
}
