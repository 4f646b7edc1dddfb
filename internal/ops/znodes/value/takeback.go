// SPDX-License-Identifier: Apache-2.0

package value

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"
)

// TakeBack returns present without the change from before to after, and with all later changes. It merges as
// the editor does. It reports false if a later change has touched the same part, if a value is not text,
// and if the result does not parse as present does. The name is that of the znode.
func TakeBack(name string, before, after, present []byte) (data []byte, ok bool) {
	var texts []string // base, mine, theirs
	view, ok := commonView(before, after, present)
	if !ok {
		return nil, false
	}
	now := Open(present, view)
	indented := now.Format == XML && now.Indented() != "" // otherwise it is one line, and any two changes conflict
	for _, each := range [][]byte{after, before, present} {
		v := Open(each, view)
		text := v.Text()
		if indented {
			text = cmp.Or(v.Indented(), text)
		}
		texts = append(texts, text)
	}
	if texts[0] == texts[1] && !Same(before, after) { // a merge of texts cannot take back line ends or an encoding
		return nil, false
	}
	text, clean := mergeAlone(texts[0], texts[1], texts[2])
	breaks := now.Problem(name, text) != "" && now.Problem(name, texts[2]) == ""
	if !clean || breaks {
		return nil, false
	}
	edit := now.Edit
	if indented {
		edit = now.EditIndented
	}
	result, err := edit(text)
	if err != nil {
		return nil, false
	}
	return result.Data, true
}

// commonView returns a view in which lines keep their bytes when they move between values. It reports false if a
// value is not text, or if they differ in their character set.
func commonView(values ...[]byte) (view View, ok bool) {
	hasUTF8 := false
	for _, data := range values {
		v := Open(data, View{})
		if data == nil || v.IsBinary() {
			return view, false
		}
		if v.NeedsCharset {
			view.Charset = Latin1 // it maps every byte, so the real character set does not matter
		} else if slices.ContainsFunc(v.plain, func(b byte) bool { return b >= utf8.RuneSelf }) {
			hasUTF8 = true
		}
	}
	return view, !hasUTF8 || view.Charset == ""
}

// mergeAlone merges with nobody to ask. It reports false if there is a conflict.
func mergeAlone(base, mine, theirs string) (text string, clean bool) {
	if text, conflicts, ok := MergeJSON(base, mine, theirs, nil); ok {
		return text, len(conflicts) == 0
	}
	var lines []string
	for _, s := range Merge(base, mine, theirs) {
		if s.Conflict != nil {
			return "", false
		}
		lines = append(lines, s.Items...)
	}
	return strings.Join(lines, "\n"), true
}
