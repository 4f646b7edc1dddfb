// SPDX-License-Identifier: Apache-2.0

package value

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"
)

const gbkHello = "\xc4\xe3\xba\xc3" // 你好

func marked(tokens []Token) string {
	var b strings.Builder
	for _, t := range tokens {
		if t.Kind == "plain" {
			b.WriteString(t.Text)
		} else {
			fmt.Fprintf(&b, "%s«%s»", t.Kind, t.Text)
		}
	}
	return b.String()
}

func TestShow(t *testing.T) {
	packed := func(text, packing string) string { return string(pack([]byte(text), packing, nil)) }
	for _, c := range []struct {
		name, data  string
		ask, want   View
		shown, note string
	}{
		{"text", "你好\r\n", View{}, View{Text, UTF8, Plain}, "你好\n", ""},
		{"text that begins like zlib", "x^2", View{}, View{Text, UTF8, Plain}, "x^2", ""},
		{"GBK", gbkHello, View{}, View{Hex, UTF8, Plain}, "", "choose its character set"},
		{"Latin-1", "K\xf6ln", View{}, View{Hex, UTF8, Plain}, "", "choose its character set"},
		{"GBK on request", gbkHello, View{Charset: GBK}, View{Text, GBK, Plain}, "你好", ""},
		{"Latin-1 on request", "caf\xe9 5\xb0", View{Charset: Latin1}, View{Text, Latin1, Plain}, "café 5°", ""},
		{"JSON", `{"a\":":[1e999,null,"b"]}`, View{}, View{JSON, UTF8, Plain},
			"{\n  key«\"a\\\":\"»: [\n    number«1e999»,\n    keyword«null»,\n    string«\"b\"»\n  ]\n}", ""},
		{"bad JSON", `{"a"`, View{Format: JSON}, View{JSON, UTF8, Plain}, `{"a"`, "not valid JSON. It ends in line 1"},
		{"deep JSON", strings.Repeat("[", 50) + strings.Repeat("]", 50), View{}, View{JSON, UTF8, Plain}, "", "levels"},
		{"XML in GBK", `<?xml version="1.0" encoding="GBK"?><a x:y='1'> <b>` + gbkHello + `&lt;</b><c/></a>`,
			View{Charset: GBK}, View{XML, GBK, Plain},
			"comment«<?xml version=\"1.0\" encoding=\"GBK\"?>»\n<tag«a» key«x:y»=string«'1'»>\n  <tag«b»>你好&lt;</tag«b»>\n  <tag«c»/>\n</tag«a»>", ""},
		{"bad XML", "<a></b>", View{}, View{XML, UTF8, Plain}, "<a></b>", "not valid XML. It ends in line 1: element <a> closed by </b>"},
		{"YAML", "# a\nb:\n  - c: 1\n    d: 'e #' # f\n  - http://g#h\ni: true", View{}, View{YAML, UTF8, Plain},
			"comment«# a»\nkey«b»:\n  - key«c»: number«1»\n    key«d»: string«'e #'» comment«# f»\n  - http://g#h\nkey«i»: keyword«true»", ""},
		{"properties", "! a\nb = c\\\n  d=#e\nf=", View{}, View{Properties, UTF8, Plain}, "comment«! a»\nkey«b» = string«c\\\n  d=#e»\nkey«f»=", ""},
		{"binary", "\xac\xed\x00\x05t", View{}, View{Hex, UTF8, Plain}, "comment«00000000»  ac ed 00 05 74" + strings.Repeat(" ", 36) + "string«|....t|»\n", ""},
		{"gzip", packed("[]", Gzip), View{}, View{JSON, UTF8, Gzip}, "[]", ""},
		{"zlib", packed(gbkHello, Zlib), View{Charset: GBK}, View{Text, GBK, Zlib}, "你好", ""},
		{"packed, on request as it is", packed("a", Gzip), View{Packing: Plain}, View{Hex, UTF8, Plain}, "", ""},
		{"not packed", "a", View{Packing: Gzip}, View{Text, UTF8, Plain}, "a", "not decompressed with gzip"},
		{"bytes after zlib", packed("a", Zlib) + "b", View{}, View{Hex, UTF8, Plain}, "", "other bytes follow"},
		{"too large to unpack", packed(strings.Repeat("a", MaxUnpacked+1), Gzip), View{}, View{Hex, UTF8, Plain}, "", "more than 4 MiB"},
		{"too large to lay out", `["` + strings.Repeat("a", maxHighlighted) + `"]`, View{}, View{JSON, UTF8, Plain}, "",
			"not formatted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := Open([]byte(c.data), c.ask).Show()
			if s.View != c.want || !strings.Contains(s.Note, c.note) || (s.Note == "") != (c.note == "") {
				t.Errorf("view %v and note %q, want %v and %q", s.View, s.Note, c.want, c.note)
			}
			if got := marked(s.Tokens); c.shown != "" && got != c.shown {
				t.Errorf("got  %q\nwant %q", got, c.shown)
			}
		})
	}
}

func TestEditKeepsOtherBytes(t *testing.T) {
	many := func(format string) string {
		var b strings.Builder
		for i := range 500 {
			fmt.Fprintf(&b, format, i)
		}
		return b.String()
	}
	for _, c := range []struct {
		name, data      string
		view            View
		text, want, err string
	}{
		{"mixed line ends", "a\r\nb\nc\rd", View{}, "a\nB\nc\nd", "a\r\nB\nc\rd", ""},
		{"a new line", "a\r\nb\r\n", View{}, "a\nx\nb\ny\n", "a\r\nx\r\nb\r\ny\r\n", ""},
		{"a new last line", "a\r\nb", View{}, "a\nb\nc", "a\r\nb\r\nc", ""},
		{"every line", many("a%d\r\n"), View{}, many("b%d\n"), many("b%d\r\n"), ""},
		{"adjacent lines with mixed ends", many("a%d=old\r\nb=old\n"), View{}, many("a%d=new\nb=new\n"),
			many("a%d=new\r\nb=new\n"), ""},
		{"bytes that are no text", "\xff\x00k=1\xfe", View{Format: Text}, "\ufffd\ufffdk=22\ufffd", "\xff\x00k=22\xfe", ""},
		{"such a byte is copied", "\xffa", View{Format: Text}, "\ufffda\ufffd", "", "as hex"},
		{"two line ends would become one", "a\rb\n", View{}, "a\n\n", "", "as hex"},
		{"GBK", gbkHello + "\r\n", View{Charset: GBK}, "你们好\n", "\xc4\xe3\xc3\xc7\xba\xc3\r\n", ""},
		{"not in GBK", gbkHello, View{Charset: GBK}, "你好🙂", "", "GBK has no"},
		{"Latin-1", "M\xfcller", View{Charset: Latin1}, "Müller, Köln", "M\xfcller, K\xf6ln", ""},
		{"UTF-8 into Latin-1", "M\xfcller", View{Format: Text}, "M\ufffdller, Köln", "", "another character set"},
		{"ASCII into Latin-1", "M\xfcller", View{Format: Text}, "M\ufffdller, Bonn", "M\xfcller, Bonn", ""},
		{"UTF-8 in place of Latin-1", "M\xfcller", View{Format: Text}, "Müller", "", "another character set"},
		{"not in Latin-1", "M\xfcller", View{Charset: Latin1}, "Müller €", "", "ISO-8859-1 has no"},
		{"hex", "\x00\x01", View{}, "00 FF\n0d", "\x00\xff\r", ""},
		{"half a byte", "\x00", View{}, "0", "", "pairs"},
	} {
		t.Run(c.name, func(t *testing.T) {
			v, err := Open([]byte(c.data), c.view).Edit(c.text)
			if c.err != "" {
				if err == nil || !strings.Contains(err.Error(), c.err) {
					t.Errorf("error %v, want %q", err, c.err)
				}
			} else if err != nil || string(v.Data) != c.want {
				t.Errorf("got %+v, %v; want %q", v, err, c.want)
			}
		})
	}
}

func TestEditOfPackedValue(t *testing.T) {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.NoCompression)
	w.Name = "state.json"
	w.Write([]byte("a\r\nb"))
	w.Close()
	v := Open(b.Bytes(), View{})
	if same, _ := v.Edit(v.Text()); !bytes.Equal(same.Data, b.Bytes()) {
		t.Error("an edit without a change has packed the value again")
	}
	edited, _ := v.Edit("a\nc")
	if plain, err := unpack(edited.Data, Gzip); string(plain) != "a\r\nc" || !bytes.Contains(edited.Data, []byte("state.json")) {
		t.Errorf("%q unpacks to %q, %v", edited.Data, plain, err)
	}
}

func TestCompare(t *testing.T) {
	text := func(s string) *Value { return Open([]byte(s), View{}) }
	d := Compare(text("a\n1\n2\n3\n4\n5\n6\n7\nb\n"), text("1\n2\n3\n4\n5\n6\n7\nc\n"))
	const want = "[{removed 1 0 a []} {same 2 1 1 []} {same 3 2 2 []} {same 4 3 3 []} {gap 0 0  []} " +
		"{same 6 5 5 []} {same 7 6 6 []} {same 8 7 7 []} {removed 9 0 b []} {added 0 8 c []}]"
	if fmt.Sprint(d.Lines) != want {
		t.Errorf("got  %v\nwant %v", d.Lines, want)
	}
	null := Open(nil, View{})
	empty, _ := null.Edit("")
	for note, d := range map[string]Diff{"becomes empty": Compare(null, empty), "becomes null": Compare(empty, null),
		"line ends": Compare(text("a\n"), text("a\r\n")), "gains a final line end": Compare(text("a"), text("a\n"))} {
		if d.Same || !strings.Contains(d.Note, note) {
			t.Errorf("got %+v, want the note %q", d, note)
		}
	}
}

func TestLabel(t *testing.T) {
	for name, want := range map[string]string{
		"dubbo%3A%2F%2F10.0.0.1%3A20880%2Fa.B%3Fx%3D%E4%BD%A0": "dubbo://10.0.0.1:20880/a.B?x=你",
		"100%25+a":        "100%25+a",
		"a%3A%2F%2F%zz":   "a%3A%2F%2F%zz",
		"a%3A%2F%2F%0Ab":  "a%3A%2F%2F%0Ab",
		"a%3A%2F%2F%FF.b": "a%3A%2F%2F%FF.b",
	} {
		if got := Label(name); got != want {
			t.Errorf("Label(%q) = %q, want %q", name, got, want)
		}
	}
}

func FuzzEdit(f *testing.F) {
	f.Add([]byte("a\r\n\xff<b>"), "a\nb", false)
	f.Add([]byte(gbkHello+"\x81"), "好\n", true)
	f.Fuzz(func(t *testing.T, data []byte, text string, gbk bool) {
		view := View{Format: Text, Charset: UTF8}
		if gbk {
			view.Charset = GBK
		}
		for _, format := range []string{JSON, XML, Hex, YAML, Properties, ""} {
			Open(data, View{Format: format}).Show()
		}
		v := Open(data, view)
		if same, err := v.Edit(v.Text()); err != nil || !bytes.Equal(same.Data, data) {
			t.Fatalf("the same text gives %+v, %v", same, err)
		}
		if edited, err := v.Edit(text); err == nil {
			Compare(v, edited)
			if got, want := Open(edited.Data, v.View).Text(), decode([]byte(text), UTF8); got != want {
				t.Fatalf("the edit reads %q, want %q", got, want)
			}
		}
	})
}
