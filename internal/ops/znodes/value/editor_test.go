// SPDX-License-Identifier: Apache-2.0

package value

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestGuess(t *testing.T) {
	for data, want := range map[string]string{
		"owner=M\xfcller\ncity=K\xf6ln\n": "hex utf-8",
		"caf\xe9 \xe0 5\xb0":              "hex utf-8",
		"id\xba\xc5":                      "hex utf-8", // id号
		"a" + gbkHello + "b":              "hex utf-8",
		"\x94\xb5\x93\xfe\x8e\xec":        "hex utf-8", // 數據庫
		"a\xe9\x01":                       "hex utf-8",
		"\xff\xfe":                        "hex utf-8",
		"# db\nhosts:\n  - a\nport: 1":    "yaml utf-8",
		"[1.5]":                           "json utf-8",
		" [-1E3 ,2]\n":                    "json utf-8",
		"[10.0.0.1]":                      "text utf-8",
		"{'a': 1}":                        "text utf-8",
		"%YAML 1.2\n---\na b: 1\n...":     "yaml utf-8",
		"<_a/>":                           "xml utf-8",
		"a=1":                             "text utf-8",
		"Note: this is\nonly prose":       "text utf-8",
		"db1:3306\ndb2:3306":              "text utf-8",
	} {
		if v := Open([]byte(data), View{}); v.Format+" "+v.Charset != want {
			t.Errorf("%q is guessed to be %v, want %s", data, v.View, want)
		}
	}
}

func TestIndented(t *testing.T) {
	for _, c := range []struct{ name, data, indented, old, new, want string }{
		{"order and spelling", `{"z":1.50,"a":[1E3,{}],"s":"\u00e9, \"x\": ["}`,
			"{\n  \"z\": 1.50,\n  \"a\": [\n    1E3,\n    {}\n  ],\n  \"s\": \"\\u00e9, \\\"x\\\": [\"\n}",
			"1E3", "1E3,\n 2", `{"z":1.50,"a":[1E3,2,{}],"s":"\u00e9, \"x\": ["}`},
		{"large numbers, a repeated name and half a pair", `{"a":12345678901234567890.0,"a":1e999,"\ud800":0}`,
			"{\n  \"a\": 12345678901234567890.0,\n  \"a\": 1e999,\n  \"\\ud800\": 0\n}",
			": 0", ": 1", `{"a":12345678901234567890.0,"a":1e999,"\ud800":1}`},
		{"Python's spaces", `{"a": 1}` + "\r\n", "{\n  \"a\": 1\n}", "1", `1,"b":2`, `{"a": 1, "b": 2}` + "\r\n"},
		{"a byte order mark", bom + "[1]", "[\n  1\n]", "1", "2", bom + "[2]"},
		{"GBK", `["` + gbkHello + `",1]`, "[\n  \"你好\",\n  1\n]", "1", "2", `["` + gbkHello + `",2]`},
		{"an invalid edit", "[1]", "[\n  1\n]", "1", "1 2", "[\n  1 2\n]"},
		{"XML", "<?xml version='1.0'?>\n<a x='1'><b> </b><c/><!--d--><e>f <g>&lt;</g></e></a>",
			"<?xml version='1.0'?>\n<a x='1'>\n  <b> </b>\n  <c/>\n  <!--d-->\n  <e>f <g>&lt;</g>\n  </e>\n</a>",
			"<c/>", "<c/>\n  <h>i</h>", "<?xml version='1.0'?>\n<a x='1'><b> </b><c/><h>i</h><!--d--><e>f <g>&lt;</g></e></a>"},
		{"JSON of several lines", "[\n1]", "", "", "", ""},
		{"XML of several lines", "<a>\n<b/>\n</a>", "", "", "", ""},
		{"irregular spaces", "[1, 2,3]", "", "", "", ""},
		{"too deep", strings.Repeat("[", 50) + strings.Repeat("]", 50), "", "", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			view := View{}
			if strings.Contains(c.data, gbkHello) {
				view.Charset = GBK
			}
			v := Open([]byte(c.data), view)
			if got := v.Indented(); got != c.indented {
				t.Fatalf("got  %q\nwant %q", got, c.indented)
			}
			if c.indented == "" {
				return
			}
			if got, err := v.EditIndented(strings.Replace(c.indented, c.old, c.new, 1)); err != nil || string(got.Data) != c.want {
				t.Errorf("got %+v, %v; want %q", got, err, c.want)
			}
		})
	}
}

func FuzzIndented(f *testing.F) {
	f.Add([]byte(`{"a": [1, "\\"]} `))
	f.Add([]byte("<a><![CDATA[ ]]><b/>\r</a>"))
	f.Add([]byte("<a><b>\xff</b><c></c></a>"))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, format := range []string{JSON, XML} {
			v := Open(data, View{Format: format})
			if text := v.Indented(); text != "" {
				if same, err := v.EditIndented(text); err != nil || !slices.Equal(same.Data, data) {
					t.Fatalf("the same text gives %+v, %v", same, err)
				}
			}
		}
	})
}

func TestExcerpt(t *testing.T) {
	for data, want := range map[string]string{
		"a\n\tb":                  "a b",
		"\x00\xff":                "00 ff",
		strings.Repeat("好", 1000): strings.Repeat("好", 100) + "…",
	} {
		if got := Open([]byte(data), View{}).Excerpt(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestChangesInsideLines(t *testing.T) {
	long, context := strings.Repeat("好", 1000), strings.Repeat("好", markContext)
	for _, c := range []struct{ name, before, after, want string }{
		{"a number", "port=3306 # db", "port=3307 # db", "same«port=»changed«3307»same« # db»"},
		{"a space", "[1,2]", "[1, 2]", "same«[1,»changed« »same«2]»"},
		{"nothing in common", "one", "two", ""},
		{"a long line", long + "1", long + "2", "same«" + context + "»skipped«880 unchanged characters»same«" + context + "»changed«2»"},
	} {
		d := CompareIndented(Open([]byte(c.before), View{}), Open([]byte(c.after), View{}))
		if len(d.Lines) != 2 || marked(d.Lines[1].Parts) != c.want {
			t.Errorf("%s: got %v, want %s", c.name, d.Lines, c.want)
		}
	}
	d := CompareIndented(Open([]byte(`{"a":1,"b":2}`), View{}), Open([]byte(`{"a":1,"b":3}`), View{}))
	if len(d.Lines) != 5 || d.Lines[3].Text != `  "b": 3` || !d.Indented {
		t.Errorf("compact JSON gives %+v", d)
	}
}

func merged(base, mine, theirs string) string {
	lines := strings.NewReplacer(" ", "\n").Replace
	return brief(Merge(lines(base), lines(mine), lines(theirs)))
}

// brief writes a line as a word, and a conflict as <mine|theirs>.
func brief(sections []Section[string]) string {
	var words []string
	for _, s := range sections {
		words = append(words, s.Items...)
		if c := s.Conflict; c != nil {
			words = append(words, "<"+strings.Join(c.Mine, " ")+"|"+strings.Join(c.Theirs, " ")+">")
		}
	}
	return strings.Join(words, " ")
}

func TestMerge(t *testing.T) {
	for _, c := range []struct{ name, base, mine, theirs, want string }{
		{"distant lines", "a b c ", "A b c ", "a b C ", "A b C "},
		{"neighbours", "a b", "A b", "a B", "A B"},
		{"the same change", "a b c", "A b C", "A b c", "A b C"},
		{"a new line after a changed last line", "a b", "a b c", "a B", "a B c"},
		{"a new line before a changed line", "a b", "a x b", "a B", "a x B"},
		{"a deletion beside a change", "a b c", "a c", "a b C", "a C"},
		{"one line", "a b c d", "a X c D", "a Y c d", "a <X|Y> c D"},
		{"a deletion of a changed line", "a b c", "a c", "a B c", "a <|B> c"},
		{"new lines at one place", "a b", "a x b", "a y b", "a <x|y> b"},
		{"a new line among deleted lines", "a b c d", "a d", "a b x c d", "a <|b x c> d"},
		{"one change covers two", "a b c", "X", "A b C", "<X|A b C>"},
		{"neighbours of a conflict", "a=1 b=1 c=1", "a=1 b=2 c=1", "a=3 b=3 c=3", "a=3 <b=2|b=3> c=3"},
		{"a new key among changed keys", "a:1 b:1", "a:2 x:2 b:2", "a:3 b:3", "<a:2|a:3> x:2 <b:2|b:3>"},
		{"both add a last key", "a:1", "a:1, x:1", "a:1, y:1", "a:1, <x:1|y:1>"},
		{"an empty base", "", "x", "y", "<x|y>"},
	} {
		if got := merged(c.base, c.mine, c.theirs); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// Whatever the edits, no new line is lost or doubled, and no removed line returns outside a conflict.
func TestMergeLosesNoChange(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	base := strings.Fields("a= b= c= d= e= f=")
	edit := func(side string) (lines []string) {
		for i, line := range base {
			if random.IntN(4) == 0 {
				lines = append(lines, fmt.Sprint(side, i))
			}
			switch random.IntN(5) {
			case 0: // removed
			case 1:
				lines = append(lines, line+side)
			default:
				lines = append(lines, line)
			}
		}
		return lines
	}
	for range 2000 {
		mine, theirs := edit("mine"), edit("theirs")
		var agreed, contested []string
		for _, s := range Merge(strings.Join(base, "\n"), strings.Join(mine, "\n"), strings.Join(theirs, "\n")) {
			agreed = append(agreed, s.Items...)
			if s.Conflict != nil {
				contested = slices.Concat(contested, s.Conflict.Mine, s.Conflict.Theirs)
			}
		}
		for _, line := range slices.Concat(mine, theirs) {
			removed := slices.Contains(base, line) && slices.Contains(mine, line) != slices.Contains(theirs, line)
			at := slices.Index(agreed, line)
			lost := !removed && at < 0 && !slices.Contains(contested, line)
			if lost || removed && at >= 0 || slices.Contains(agreed[at+1:], line) {
				t.Fatalf("%q and %q give %q, and the conflicts %q: look at %s", mine, theirs, agreed, contested, line)
			}
		}
	}
}
