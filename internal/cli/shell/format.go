// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"fmt"
	"io"
	"strings"
	"time"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// javaDate is how Java prints a time: Sat Nov 21 03:08:03 UTC 2026.
const javaDate = "Mon Jan 02 15:04:05 MST 2006"

// answerWithStat is like answer, and adds the stat to the text for the option -s.
func (s *shell) answerWithStat(a *arguments, stat zk.Stat, v any, lines ...string) error {
	err := s.answer(v, lines...)
	if a.has('s') && !s.json {
		printStat(s.out, &stat)
	}
	return err
}

func printStat(w io.Writer, s *zk.Stat) {
	date := func(ms int64) string { return time.UnixMilli(ms).Format(javaDate) }
	fmt.Fprintf(w, "cZxid = 0x%x\nctime = %s\nmZxid = 0x%x\nmtime = %s\npZxid = 0x%x\n",
		uint64(s.Czxid), date(s.Ctime), uint64(s.Mzxid), date(s.Mtime), uint64(s.Pzxid))
	fmt.Fprintf(w, "cversion = %d\ndataVersion = %d\naclVersion = %d\nephemeralOwner = 0x%x\ndataLength = %d\nnumChildren = %d\n",
		s.Cversion, s.Version, s.Aversion, uint64(s.EphemeralOwner), s.DataLength, s.NumChildren)
}

// listOf sorts names and formats them as Java does: [a, b].
func listOf(names []string) string {
	return "[" + strings.Join(sorted(names), ", ") + "]"
}

// oneLine escapes line breaks, with which an ID could pass for further entries of its ACL.
var oneLine = strings.NewReplacer("\n", `\n`, "\r", `\r`).Replace

func aclLines(list []zk.ACL) (lines []string) {
	for _, a := range list {
		lines = append(lines, oneLine("'"+a.Scheme+",'"+a.ID), ": "+acl.PermLetters(a.Perms))
	}
	return lines
}

// parseACL reads "scheme:id:perms,…", where an id may hold colons. An entry of another
// form, or an unknown letter, is passed to warn and fails the whole list. zkCli skips
// those, and the remainder may lock every client out.
func parseACL(text string, warn func(format string, args ...any)) ([]zk.ACL, error) {
	var list []zk.ACL
	ok := true
	for entry := range strings.SplitSeq(text, ",") {
		if entry == "" {
			continue
		}
		first, last := strings.IndexByte(entry, ':'), strings.LastIndexByte(entry, ':')
		if first == last {
			warn("%s does not have the form scheme:id:perm", entry)
			ok = false
			continue
		}
		a := zk.ACL{Scheme: entry[:first], ID: entry[first+1 : last]}
		for _, letter := range entry[last+1:] {
			bit := acl.PermBit(letter)
			if bit == 0 {
				warn("Unknown perm type: %c (there are c, d, r, w and a)", letter)
				ok = false
				continue
			}
			a.Perms |= bit
		}
		list = append(list, a)
	}
	if !ok || len(list) == 0 {
		return nil, hintError{badf("Acl is not valid : null"), aclHint}
	}
	return list, nil
}

// hexDump returns data in zkCli's box, sixteen bytes a line.
func hexDump(data []byte) string {
	w := new(strings.Builder)
	const rule = "+--------+-------------------------------------------------+----------------+\n"
	fmt.Fprint(w, "         +-------------------------------------------------+\n",
		"         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n", rule)
	for at := 0; at < len(data); at += 16 {
		line := data[at:min(at+16, len(data))]
		hex, text := "", ""
		for _, b := range line {
			hex += fmt.Sprintf(" %02x", b)
			if b < 0x20 || b >= 0x7f {
				b = '.'
			}
			text += string(rune(b))
		}
		fmt.Fprintf(w, "|%08x|%-49s|%-16s|\n", at, hex, text)
	}
	return w.String() + strings.TrimSpace(rule)
}
