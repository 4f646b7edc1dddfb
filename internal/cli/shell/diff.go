// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/ops/znodes/znode"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// runDiff prints nothing if the live tree is as the file has it.
func runDiff(ctx context.Context, s *shell, a *arguments) error {
	d, err := s.readSource(ctx, "read", a)
	if err != nil {
		return err
	}
	defer d.Close()
	s.warnOf(d)
	counts := map[subtree.Kind]int{}
	report := func(diff *subtree.Difference) error {
		counts[diff.Kind]++
		if s.json {
			return writeJSON(s.out, differenceJSON(diff))
		}
		s.printDifference(diff)
		return s.out.err
	}
	err = subtree.Diff(ctx, s.site(), d, targetOf(a, d), !a.has('A'), s.progress(), report)
	if errors.Is(err, subtree.ErrHiddenACL) {
		return badf("%v. Log in with that permission, or compare only the data with --no-acl.", err)
	}
	if err != nil || len(counts) == 0 {
		return err
	}
	if !s.json {
		fmt.Fprintf(s.out, "%d missing, %d changed, %d surplus\n",
			counts[subtree.Missing], counts[subtree.Changed], counts[subtree.Surplus])
	}
	if s.out.err != nil {
		return s.out.err
	}
	return statusError{status: exitDifferent}
}

func differenceJSON(diff *subtree.Difference) object {
	o := object{"kind": diff.Kind, "path": diff.Path}
	if diff.Kind != subtree.Changed {
		return o
	}
	side := func(data []byte, list []zk.ACL) object {
		side := object{}
		if diff.Data {
			side.withData(data)
		}
		if diff.ACL {
			side["acl"] = znode.ACLOf(list)
		}
		return side
	}
	o["live"], o["file"] = side(diff.LiveData, diff.LiveACL), side(diff.WantData, diff.WantACL)
	return o
}

// printDifference marks the live lines with - and those of the file with +.
func (s *shell) printDifference(diff *subtree.Difference) {
	fmt.Fprintln(s.out, diff.Kind, s.out.safe(diff.Path))
	if diff.Data {
		live, want := value.Open(diff.LiveData, value.View{}), value.Open(diff.WantData, value.View{})
		if live.IsBinary() || want.IsBinary() {
			fmt.Fprintf(s.out, "  binary data: %d bytes live, %d in the file\n", len(diff.LiveData), len(diff.WantData))
		} else {
			data := value.CompareIndented(live, want)
			s.printLines("", data.Lines)
			if data.Note != "" {
				fmt.Fprintln(s.out, " ", data.Note)
			}
			s.printLineEnds(diff.LiveData, diff.WantData)
		}
	}
	if diff.ACL {
		s.printLines("acl ", value.CompareLines(aclText(diff.LiveACL), aclText(diff.WantACL)))
	}
}

// printLineEnds shows a difference that the lines hide.
func (s *shell) printLineEnds(live, want []byte) {
	if a, b := lineEnds(live), lineEnds(want); a != b && a != "" && b != "" {
		fmt.Fprintf(s.out, "  line ends: %s live, %s in the file\n", a, b)
	}
}

// lineEnds names the kinds of line ends in a text. It returns "" for compressed data.
func lineEnds(data []byte) string {
	if value.Open(data, value.View{Format: value.Text}).Packing != value.Plain {
		return ""
	}
	var kinds []string
	crlf := bytes.Count(data, []byte("\r\n"))
	if bytes.Count(data, []byte("\n")) > crlf {
		kinds = append(kinds, "LF")
	}
	if crlf > 0 {
		kinds = append(kinds, "CRLF")
	}
	if bytes.Count(data, []byte("\r")) > crlf {
		kinds = append(kinds, "CR")
	}
	return strings.Join(kinds, " and ")
}

func (s *shell) printLines(label string, lines []value.Line) {
	for _, line := range lines {
		text := s.out.safe("  " + line.Text)
		switch line.Kind {
		case "removed":
			text = s.out.paint(red, "- "+line.Text)
		case "added":
			text = s.out.paint(green, "+ "+line.Text)
		case "gap":
			text = "..."
		}
		fmt.Fprintf(s.out, "  %s%s\n", label, text)
	}
}

// aclText has one entry on each line.
func aclText(list []zk.ACL) string {
	var text strings.Builder
	for _, entry := range list {
		text.WriteString(oneLine(acl.EntryText(entry)) + "\n")
	}
	return text.String()
}
