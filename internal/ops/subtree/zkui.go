// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"paddock/zk"
)

// The web interface zkui (github.com/DeemOpen/zkui) has a line "/parent=name=value" for each
// leaf. Its only escape is \n in a value. "-/path" deletes a znode, and "#" begins a comment.

// ErrNoACLs means that a format would drop the protection of a znode.
var ErrNoACLs = errors.New("the format of zkui has no ACLs")

// WriteZkui writes the leaves, and the other znodes that have data. It writes nothing if the
// format cannot hold one of them.
func (d *Dump) WriteZkui(w io.Writer) error {
	parents := map[string]bool{"/": true}
	for _, z := range d.Znodes {
		if err := z.fitsZkui(); err != nil {
			return fmt.Errorf("%s: %w", z.Path, err)
		}
		parents[path.Dir(z.Path)] = true
	}
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, "# export of %s\n", d.Root)
	for _, z := range d.Znodes {
		if len(z.Data) > 0 || !parents[z.Path] {
			fmt.Fprintf(out, "%s=%s=%s\n", path.Dir(z.Path), path.Base(z.Path), strings.ReplaceAll(string(z.Data), "\n", `\n`))
		}
	}
	return out.Flush()
}

func (z *Znode) fitsZkui() error {
	switch {
	case strings.Contains(z.Path, "="):
		return errors.New("the format of zkui has no paths with '='")
	case z.Path == "/" && len(z.Data) > 0:
		return errors.New("the format of zkui has no data for the root")
	case !utf8.Valid(z.Data) || bytes.ContainsRune(z.Data, '\r') || bytes.Contains(z.Data, []byte(`\n`)):
		return errors.New(`the format of zkui cannot hold binary data, a carriage return or the text \n`)
	case z.ACL != nil && !slices.Equal(z.ACL, zk.OpenACL):
		return ErrNoACLs
	}
	return nil
}

func parseZkui(text []byte) (*Dump, error) {
	d := &Dump{Root: "/"}
	written := map[string]bool{}
	for i, line := range strings.Split(string(text), "\n") {
		if start := strings.TrimSpace(line); start == "" || start[0] == '#' {
			continue
		}
		if err := d.addLine(strings.TrimSuffix(line, "\r"), written); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return d, nil
}

func (d *Dump) addLine(line string, written map[string]bool) error {
	if p, ok := strings.CutPrefix(line, "-"); ok {
		switch {
		case p == "/" || zk.CheckPath(p) != nil:
			return fmt.Errorf("cannot delete %q", p)
		case written[p]: // a plan deletes first
			return fmt.Errorf("%s is deleted after it is written", p)
		}
		d.Deletes = append(d.Deletes, p)
		return nil
	}
	parts := strings.SplitN(line, "=", 3)
	if len(parts) < 3 || line[0] != '/' || parts[1] == "" {
		return errors.New("expected /parent=name=value or -/path")
	}
	z := Znode{Path: Join(parts[0], parts[1]), Data: []byte(strings.ReplaceAll(parts[2], `\n`, "\n"))}
	d.Znodes, written[z.Path] = append(d.Znodes, z), true
	return nil
}
