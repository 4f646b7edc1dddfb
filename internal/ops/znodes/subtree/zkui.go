// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"paddock/internal/sys/textfile"
	"paddock/zk"
)

// The web interface zkui (github.com/DeemOpen/zkui) has a line "/parent=name=value" for each
// leaf. Its only escape is \n in a value. "-/path" deletes a znode, and "#" begins a comment.

// CheckZkui returns an error if the format cannot hold a znode. It warns of the counters that it drops.
func (d *Dump) CheckZkui() error {
	err := d.znodes.Each(func(z *Znode) error {
		if err := z.fitsZkui(); err != nil {
			return fmt.Errorf("%s: %w", z.Path, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return d.checkPlain("the format of zkui", func(list []zk.ACL) bool { return slices.Equal(list, zk.OpenACL) })
}

// WriteZkui writes the leaves, and the other znodes that have data. Call CheckZkui first.
func (d *Dump) WriteZkui(w io.Writer) error {
	if _, err := fmt.Fprintf(w, "# export of %s\n", d.Root); err != nil {
		return err
	}
	return d.each(func(z *Znode, children int32) (err error) {
		if len(z.Data) > 0 || children == 0 && z.Path != "/" {
			_, err = fmt.Fprintf(w, "%s=%s=%s\n", path.Dir(z.Path), path.Base(z.Path), strings.ReplaceAll(string(z.Data), "\n", `\n`))
		}
		return err
	})
}

func (z *Znode) fitsZkui() error {
	switch {
	case strings.Contains(z.Path, "="):
		return errors.New("the format of zkui has no paths with '='")
	case z.Path == "/" && len(z.Data) > 0:
		return errors.New("the format of zkui has no data for the root")
	case !utf8.Valid(z.Data) || bytes.ContainsRune(z.Data, '\r') || bytes.Contains(z.Data, []byte(`\n`)):
		return errors.New(`the format of zkui cannot hold binary data, a carriage return or the text \n`)
	}
	return nil
}

// maxBlankWarnings is how many lines with blanks get a warning of their own.
const maxBlankWarnings = 10

func (d *Dump) parseZkui(r io.Reader, nextEntry func()) error {
	d.Root, d.zkui = "/", true
	lines, blanks := bufio.NewScanner(r), 0
	lines.Buffer(nil, math.MaxInt) // r has the limit
	lines.Split(new(lineSplitter).split)
	for n := 1; lines.Scan() && lines.Err() == nil; n++ { // a failed read cuts the line
		nextEntry()
		line := lines.Text()
		if start := strings.TrimSpace(line); start == "" || start[0] == '#' {
			continue
		}
		z, err := parseLine(line)
		if z.Line = n; err == nil {
			err = d.add(z)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
		if what := z.blankAtEnd(); what != "" {
			if blanks++; blanks <= maxBlankWarnings {
				d.Warnings = append(d.Warnings, fmt.Sprintf("line %d: blanks at the end become part of %s %q", n, what, z.Path))
			}
		}
	}
	if blanks > maxBlankWarnings {
		d.Warnings = append(d.Warnings, fmt.Sprintf("%d more lines have such blanks", blanks-maxBlankWarnings))
	}
	return lines.Err()
}

// A lineSplitter ends a line at LF, CR or CRLF, as Java's readers do.
type lineSplitter struct {
	searched int // bytes of the current line; searching them again after each read would take quadratic time
}

func (s *lineSplitter) split(data []byte, atEOF bool) (advance int, line []byte, _ error) {
	end := len(data)
	if i := bytes.IndexAny(data[s.searched:], "\r\n"); i >= 0 {
		end = s.searched + i
	}
	line, rest := data[:end], data[end:]
	unfinished := !atEOF && (len(rest) == 0 || string(rest) == "\r")
	if len(data) == 0 || unfinished && !hasInvalidPrefix(line) {
		s.searched = end
		return 0, nil, nil
	}
	s.searched = 0
	if bytes.HasPrefix(rest, []byte("\r\n")) {
		return end + 2, line, nil
	}
	return min(end+1, len(data)), line, nil
}

// hasInvalidPrefix reports whether a line that starts like this is invalid, whatever follows.
func hasInvalidPrefix(start []byte) bool {
	first, _ := utf8.DecodeRune(start)
	return utf8.FullRune(start) && !unicode.IsSpace(first) && !strings.ContainsRune("/-#", first)
}

func parseLine(line string) (Znode, error) {
	// A line with an invalid prefix may be cut within a character.
	if err := textfile.CheckUTF8(line); err != nil && !hasInvalidPrefix([]byte(line[:min(len(line), utf8.UTFMax)])) {
		return Znode{}, err
	}
	if p, ok := strings.CutPrefix(line, "-"); ok {
		if p == "/" || zk.CheckPath(p) != nil {
			return Znode{}, fmt.Errorf("cannot delete %q", p)
		}
		return Znode{Path: p, Delete: true}, nil
	}
	parts := strings.SplitN(line, "=", 3)
	if len(parts) < 3 || line[0] != '/' || parts[1] == "" {
		return Znode{}, errors.New("expected /parent=name=value or -/path (a JSON export must begin with '{')")
	}
	return Znode{Path: Join(parts[0], parts[1]), Data: []byte(strings.ReplaceAll(parts[2], `\n`, "\n"))}, nil
}

// blankAtEnd says which part of a line has blanks that its writer may not have seen, or returns "".
func (z *Znode) blankAtEnd() string {
	switch {
	case strings.Contains(z.Path+"/", " /"):
		return "a name in"
	case len(bytes.TrimRight(z.Data, " \t")) < len(z.Data):
		return "the value of"
	}
	return ""
}
