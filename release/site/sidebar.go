// SPDX-License-Identifier: Apache-2.0

package site

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

const (
	frontPage    = "README.md"
	contentsPage = "docs/README.md"
)

var (
	indexRow = regexp.MustCompile(`(?m)^\| (\w[^|]*) \|(.*\]\(.*)$`)
	title    = regexp.MustCompile(`(?m)^# +(.*\S)`)
)

// A sidebar is mdBook's list of pages.
type sidebar struct {
	repository fs.FS
	text       strings.Builder
	pages      []string // in their order
	listed     map[string]bool
}

// newSidebar derives the sidebar from the table in contentsPage, whose rows are the parts. The pages that only
// the README links, such as a translation, follow the README itself.
func newSidebar(repository fs.FS) (*sidebar, error) {
	s := &sidebar{repository: repository, listed: map[string]bool{}}
	front, err := fs.ReadFile(repository, frontPage)
	if err != nil {
		return nil, err
	}
	index, err := fs.ReadFile(repository, contentsPage)
	if err != nil {
		return nil, err
	}
	rows := indexRow.FindAllStringSubmatch(string(index), -1)
	if rows == nil {
		return nil, fmt.Errorf("%s has no table of pages", contentsPage)
	}
	// The parts take their pages first, though they come second.
	s.listed[frontPage] = true
	var failures []error
	for _, row := range rows {
		fmt.Fprintf(&s.text, "\n# %s%s\n\n", strings.ToUpper(row[1][:1]), row[1][1:])
		for _, name := range linkedPages(contentsPage, row[2]) {
			failures = append(failures, s.add("- ", name))
		}
	}
	parts := s.text.String()
	s.text.Reset()
	s.entry("", "Overview", frontPage)
	for _, name := range linkedPages(frontPage, string(front)) {
		if inManual(name) {
			failures = append(failures, s.add("", name))
		}
	}
	s.text.WriteString(parts)
	return s, errors.Join(append(failures, s.checkComplete())...)
}

// add lists a page, unless it is listed. The README of a folder of the manual brings the pages in that folder that it links.
func (s *sidebar) add(prefix, name string) error {
	if s.listed[name] {
		return nil
	}
	text, err := fs.ReadFile(s.repository, name)
	if err != nil {
		return err
	}
	heading := titleOf(string(text))
	if heading == "" {
		return fmt.Errorf("%s has no title", name)
	}
	s.entry(prefix, heading, name)
	isIndex := prefix != "" && inManual(name) && path.Base(name) == frontPage
	if !isIndex {
		return nil
	}
	var failures []error
	for _, below := range linkedPages(name, string(text)) {
		if path.Dir(below) == path.Dir(name) {
			failures = append(failures, s.add("  "+prefix, below))
		}
	}
	return errors.Join(failures...)
}

func (s *sidebar) entry(prefix, heading, name string) {
	fmt.Fprintf(&s.text, "%s[%s](%s)\n", prefix, heading, pageName(name))
	s.pages = append(s.pages, name)
	s.listed[name] = true
}

func (s *sidebar) checkComplete() error {
	names, err := fs.Glob(s.repository, "*.md")
	if err != nil {
		return err
	}
	err = fs.WalkDir(s.repository, "docs", func(name string, _ fs.DirEntry, err error) error {
		names = append(names, name)
		return err
	})
	failures := []error{err}
	for _, name := range names {
		if inManual(name) && !s.listed[name] {
			const remedy = "link it in the table in " + contentsPage + ", or in the README.md of its folder"
			failures = append(failures, fmt.Errorf("%s is missing from the sidebar: %s", name, remedy))
		}
	}
	return errors.Join(failures...)
}

// inManual reports whether a file is a page that must have its place in the sidebar.
func inManual(name string) bool {
	return path.Ext(name) == markdown && (path.Dir(name) == "." || strings.HasPrefix(name, "docs/"))
}

// linkedPages returns the pages that text, a part of the page from, links.
func linkedPages(from, text string) (names []string) {
	replaceLinks(from, text, func(name string) string {
		if path.Ext(name) == markdown {
			names = append(names, name)
		}
		return name
	})
	return names
}

func titleOf(page string) string {
	if m := title.FindStringSubmatch(page); m != nil {
		return m[1]
	}
	return ""
}
