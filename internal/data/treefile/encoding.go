// SPDX-License-Identifier: Apache-2.0

package treefile

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"paddock/internal/data/tree"
)

// EncodingHint returns sentences to append to the report of a digest mismatch, or "" if all paths are ASCII.
// Apache's server hashes paths in Java's default encoding, which before Java 18 is the locale's.
func EncodingHint(v tree.View) string {
	for todo := []tree.Ref{v.Find("/")}; len(todo) > 0; todo = todo[1:] {
		if slices.ContainsFunc(v.Name(todo[0]), func(c byte) bool { return c >= utf8.RuneSelf }) {
			return fmt.Sprintf(". The files may be intact if Apache ZooKeeper wrote them: "+
				"unless its encoding is UTF-8, it computes different digests for non-ASCII paths such as %s. "+
				"In that case, back up with --no-trial. After paddock's first write, run paddock admin snapshot, "+
				"and start a new backup with --newest", v.Path(todo[0]))
		}
		todo = slices.AppendSeq(todo, v.EachChild(todo[0]))
	}
	return ""
}
