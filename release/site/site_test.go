// SPDX-License-Identifier: Apache-2.0

package site

import (
	"fmt"
	"maps"
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
)

// small returns a repository with a small manual. The changes add or replace files.
func small(changes map[string]string) fstest.MapFS {
	texts := map[string]string{
		versionFile: `const Version = "1.2.3"`,
		frontPage: "# paddock\n\n[中文](docs/NAME-zh.md), [b](docs/NAME-b.md)\n" +
			"\n## Documentation\n\n[all](" + contentsPage + ")\n",
		contentsPage: "# All\n\n| to | read |\n|---|---|\n| start | [a](NAME-a.md), [b](NAME-b.md) |\n" +
			"| look up | [c](NAME/README.md) |\n",
		"docs/NAME-zh.md": "# 快速开始\n\n[回去](#快速开始)\n",
		"docs/NAME-a.md": "# A\n\n[up](../" + frontPage + "#documentation), [code](../x/x.go), " +
			"[folder](../x), ![picture](a.svg), `[no](link)`\n",
		"docs/a.svg":          "<svg/>",
		"docs/NAME-b.md":      "# B\n\n```go\nf[0](x)\n```\n\n## Go's `-x` flag\n\n[here](#gos--x-flag), [there](https://example.com/)\n",
		"docs/NAME/README.md": "# C\n\n[d](NAME-d.md), [a](../NAME-a.md)\n",
		"docs/NAME/NAME-d.md": "# D\n",
		"x/x.go":              "package x // <b>\n",
	}
	maps.Copy(texts, changes)
	repository := fstest.MapFS{}
	for name, text := range texts {
		repository[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return repository
}

func generator(t *testing.T) string {
	mdbook, err := Generator()
	if err != nil {
		t.Fatal(err)
	}
	return mdbook
}

func TestSidebar(t *testing.T) {
	s, err := newSidebar(small(nil))
	if err != nil {
		t.Fatal(err)
	}
	const want = "[Overview](" + indexPage + ")\n[快速开始](docs/NAME-zh.md)\n[All](docs/" + indexPage + ")\n" +
		"\n# Start\n\n- [A](docs/NAME-a.md)\n- [B](docs/NAME-b.md)\n" +
		"\n# Look up\n\n- [C](docs/NAME/index.md)\n  - [D](docs/NAME/NAME-d.md)\n"
	if got := s.text.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// This needs no mdBook, so the gate runs it.
func TestSidebarHasTheWholeManual(t *testing.T) {
	if _, err := collect(os.DirFS("../..")); err != nil {
		t.Error(err)
	}
}

func TestSmallSite(t *testing.T) {
	files, err := Build(small(nil), generator(t))
	if err != nil {
		t.Fatal(err)
	}
	for name, parts := range map[string][]string{
		"index.html":         {"paddock 1.2.3", `<html lang="en"`},
		"docs/NAME-zh.html":  {`<html lang="zh-Hans"`},
		"docs/NAME-a.html":   {`href="../index.html#documentation"`, `href="../source/x/x.go.html"`, "[no](link)"},
		"docs/NAME-b.html":   {"f[0](x)"},
		"source/x/x.go.html": {"package x // &lt;b&gt;"},
		"source/x.html":      {"<code>x.go</code>"},
	} {
		for _, part := range parts {
			if !strings.Contains(string(files[name]), part) {
				t.Errorf("%s lacks %s", name, part)
			}
		}
	}
}

func TestFaultsFailTheBuild(t *testing.T) {
	mdbook := generator(t)
	for _, tt := range []struct{ name, file, text, want string }{
		{"page without a place", "docs/NAME-e.md", "# E", "docs/NAME-e.md is missing from the sidebar"},
		{"page that its folder does not list", "docs/NAME/NAME-e.md", "# E", "docs/NAME/NAME-e.md is missing from the sidebar"},
		{"no index", contentsPage, "# paddock", "no table of pages"},
		{"no title", "docs/NAME-b.md", "text", "has no title"},
		{"dead page", "docs/NAME-b.md", "# B\n[x](NAME-gone.md)", "docs/NAME-gone.md"},
		{"dead source", "docs/NAME-b.md", "# B\n[x](../gone.go)", "gone.go"},
		{"dead anchor", "docs/NAME-b.md", "# B\n[x](NAME-a.md#gone)", "no such heading"},
		{"dead anchor in the page", "docs/NAME-b.md", "# B\n[x](#gone)", "no such heading"},
		{"dead link in HTML", "docs/NAME-b.md", "# B\n<a href=\"gone\">x</a>", "dead link"},
		{"picture from the network", "docs/NAME-b.md", "# B\n![x](https://example.com/x.png)", "needs the network"},
		{"text that looks like an element", "docs/NAME-b.md", "# B\nrun <command> now", "mdBook has objected"},
	} {
		_, err := Build(small(map[string]string{tt.file: tt.text + "\n"}), mdbook)
		if !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s: got %v, want %q", tt.name, err, tt.want)
		}
	}
}

func TestSiteIsReproducible(t *testing.T) {
	var builds [2]map[string][]byte
	for i := range builds {
		var err error
		if builds[i], err = Build(os.DirFS("../.."), generator(t)); err != nil {
			t.Fatal(err)
		}
	}
	if !reflect.DeepEqual(builds[0], builds[1]) {
		t.Error("two builds of the manual differ")
	}
}
