// SPDX-License-Identifier: Apache-2.0

package value

import (
	"strings"
	"testing"
)

func TestProblem(t *testing.T) {
	const yml, xml = "server:\n  port: 8080\n  name: shop\n", "<a>\n<b/>\n</a>"
	edit := func(old, new string) string { return strings.Replace(yml, old, new, 1) }
	for _, c := range []struct{ name, znode, format, old, text, want string }{
		{"a Chinese comma", "a", "", `{"a":1}`, "{\n\"名\": 1，\"b\": 2}", "JSON. Line 2 has ‘，’ (U+FF0C) in column 7: invalid character '，' after"},
		{"a last comma", "a", "", "[1]", "[1,]", "Line 1 has ‘]’ in column 4"},
		{"a missing bracket", "a", "", "[1]", "[\n1\n", "It ends in line 2"},
		{"a missing quote", "a", "", "[1]", `["a`, "It ends in line 1: a bracket, a quote or a value is missing"},
		{"a second value", "a", "", "[1]", "[1] [2]", "Line 1 has ‘[’ in column 5"},
		{"a Windows path", "a", "", "[1]", `{"dir":"C:\users\x"}`, `Line 1 has ‘\’ in column 11: a backslash must`},
		{"a Chinese path", "a", "", "[1]", `{"dir":"D:\数据"}`, `Line 1 has ‘\’ in column 11: a backslash must`},
		{"a short escape", "a", "", "[1]", "{\n\"a\":\"\\u1\"\n}", `Line 2 has ‘\’ in column 6: a backslash must`},
		{"a short escape at the end", "a", "", "[1]", `{"a":"\u"}`, `Line 1 has ‘\’ in column 7: a backslash must`},
		{"an escape outside a string", "a", "", "[1]", `[\n]`, `Line 1 has ‘\’ in column 2: a backslash must`},
		{"a repeated name and half a surrogate pair", "a", "", "[1]", `{"a":1,"a":"\ud800"}`, ""},
		{"JSON as text", "a", Text, "[1]", "[1", "not valid JSON"},
		{"JSON as hex", "a", Hex, "[1]", "5b 31", "not valid JSON"},
		{"JSON becomes empty", "a", "", "[1]", "", "not valid JSON"},
		{"a byte order mark", "a", "", bom + "[1]", bom + "[2]", ""},

		{"a tab", "a", "", yml, edit("  name", "\tname"), "YAML. Line 3 has a tab in column 1"},
		{"a space too many", "a", "", yml, edit("  name", "   name"), "Line 3 has ‘:’ in column 8"},
		{"an open quote", "a", "", yml, edit("8080", `"8080`), "while scanning a quoted scalar in line 2"},
		{"a Chinese colon", "a", "", yml, edit("name: ", "name：") + "b: 1\n", "expected ':' while scanning a simple key in line 3"},
		{"a key twice", "a", "", yml, edit("name", "port"), "Line 3 has ‘p’ in column 3: the key port is there already"},
		{"a control character", "a", "", yml, edit("shop", "\a"), "Line 3 has ‘\a’ (U+0007) in column 9"},
		{"the second document", "a", "", yml, yml + "---\na: [\n", "not valid YAML"},
		{"documents, tags and aliases", "a", "", yml, yml + "---\nserver: &x !rule {a: 1}\nb:\n  <<: *x\n", ""},
		{"the directive of YAML 1.2", "a", "", yml, "%YAML 1.2\n---\n" + yml, ""},
		{"a mistake after it", "a", "", yml, "%YAML 1.2\n---\n" + edit("  name", "\tname"), "Line 5 has a tab"},
		{"YAML with odd keys", "a", "", "a b: 1\nc d: 2", "a b: 1\n\tc d: 2", "not valid YAML"},
		{"YAML by its name", "a.yml", "", "a: 1", "a: [1", "not valid YAML"},

		{"a wrong end tag", "a", "", xml, "<a>\n<b></c></a>", "XML. Line 2 has ‘>’ in column 7: element <b> closed by </c>"},
		{"Chinese quotes", "a", "", xml, "<a x=“1”/>", "Line 1 has ‘“’ (U+201C) in column 6"},
		{"an ampersand", "a", "", xml, "<a>b & c</a>", "Line 1 has ‘&’ in column 6"},
		{"an open element", "a", "", xml, "<a>\n<b/>", "It ends in line 2"},
		{"two roots", "a", "", xml, xml + "\n<c/>", "Line 4 has ‘<’ in column 1"},
		{"text after the root", "a", "", xml, xml + " x", "Line 3 has ‘x’ in column 6"},
		{"an attribute twice", "a", "", xml, `<a x="1" x="2"/>`, "repeats the attribute x"},
		{"an entity of HTML", "a", "", xml, "<a>&nbsp;</a>", "&nbsp;"},
		{"a declared entity", "a", "", xml, `<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>`, ""},
		{"large XML", "a", "", xml, "<a>" + strings.Repeat("<b/>", maxHighlighted), "not valid XML"},

		{"new JSON", "a", Text, "", "{'a': 1}", "not valid JSON"},
		{"a new array", "a", Text, "", "[1，2]", "not valid JSON"},
		{"new YAML", "a", Text, "", edit("  name", "\tname"), "not valid YAML"},
		{"new XML", "a", Text, "", "<a>", "not valid XML"},
		{"a new znode with a name", "a.JSON", Text, "", "a", "not valid JSON"},
		{"a new empty znode", "a.json", Text, "", "", ""},
		{"an address", "a", Text, "", "[::1]:2181", ""},
		{"an INI file", "a", Text, "", "[db]\nport=1", ""},
		{"prose", "a", "", "Note: one\nand two", "Note: one: two", ""},
		{"properties", "a", "", "a=b: c\nd=e: f", "a=b: c: d\n\td", ""},
		{"a new key without quotes", "a", Text, "", "{a: 1}", "not valid JSON"},
		{"a new template", "a", Text, "", "{{name}}", ""},
		{"a new message", "a", Text, "", "{0} items", ""},
		{"a template of YAML", "a", "", "v: @version@\nport: 1", "v: @version@\nport: 2", ""},
		{"HTML", "a", "", "<p>a<br>b</p>", "<p>a<br>c</p>", ""},
		{"a template that never parsed", "a.json", "", "{a}", "{b}", ""},
	} {
		got := Open([]byte(c.old), View{Format: c.format}).Problem(c.znode, c.text)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func FuzzProblem(f *testing.F) {
	for _, text := range []string{`{"a":[1，`, "a: &x\n\t- '", "<a b='&'>\xff"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, format := range []string{JSON, XML, YAML, Text} {
			if got := Open(nil, View{Format: format}).Problem("a", text); got != "" && !strings.Contains(got, "ine ") {
				t.Errorf("%q names no line", got)
			}
		}
	})
}

func TestYAMLIsCheckedWhateverItsLines(t *testing.T) {
	for _, old := range []string{"hosts: [\n  a\n]\nb: 2\n", "cn=admin: 1\nb: 2\n", "? key\n: 1\n"} {
		if Open([]byte(old), View{}).Problem("config", old+`d: "open`) == "" {
			t.Errorf("an open quote after %q passes", old)
		}
	}
	const log = "2024-01-01 10:00:00 INFO: a: b\n2024-01-01 10:00:01 WARN: b\n"
	if problem := Open(nil, View{}).Problem("log", log); problem != "" {
		t.Errorf("lines of a log: %s", problem)
	}
}
