// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestWaysToReachTheVariable(t *testing.T) {
	const util = `import "paddock/util"; `
	for _, c := range []struct{ name, source, want string }{
		{"call", util + `func TestA() { util.Full() }`, "TestA"},
		{"through the package's own function", util + `func TestA() { util.Sample() }`, "TestA"},
		{"helpers", util + `func TestA() { f() }; func f() { g(); f() }; func g() { util.Full() }`, "TestA"},
		{"helper in another file", `func TestA() { elsewhere() }`, "TestA"},
		{"helper in another package", `import "paddock/lab"; func TestA() { named.Rounds() }`, "TestA"},
		{"function as a value", util + `func TestA() { run(util.Full) }`, "TestA"},
		{"variable", util + `var n = util.Sample(); func TestA() { _ = n }`, "TestA"},
		{"method", util + `type r[T any] int; func (*r[T]) M() { util.Full() }; func TestA() { r[int](1) }`, "TestA"},
		{"renamed import", `import u "paddock/util"; func TestA() { u.Full() }`, "TestA"},
		{"import with a dot", `import . "paddock/util"; func TestA() { Full() }`, "TestA"},
		{"environment", `func TestA() { os.Getenv("` + variable + `") }`, "TestA"},
		{"other kinds", util + `func FuzzA() { util.Full() }; func Example() { util.Full() }`, "Example FuzzA"},
		{"main of the tests", util + `func TestMain() { util.Full() }; func TestA() {}`, "TestA TestShort"},
		{"init", util + `func init() { util.Full() }`, "TestShort"},
		{"init of an import", `import _ "paddock/early"`, "TestShort"},
		{"other function of the package", util + `func TestA() { util.Await() }`, ""},
		{"field of the same name", util + `func TestA() { r.Sample() }`, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			tree := fstest.MapFS{}
			for name, text := range map[string]string{
				"util/util.go": `package util; func Full() { os.Getenv("` + variable + `") }
					func Sample() { Full() }; func Await() {}`,
				"lab/lab.go":     `package named; ` + util + `func Rounds() { util.Sample() }`,
				"early/early.go": `package early; ` + util + `func init() { util.Full() }`,
				"p/a_test.go":    `package p; ` + c.source,
				"p/b_test.go":    `package p; ` + util + `func elsewhere() { util.Full() }; func TestShort() {}`,
			} {
				tree[name] = &fstest.MapFile{Data: []byte(text)}
			}
			tests, err := longTests(tree)
			got := strings.ReplaceAll(strings.Join(tests, " "), "./p ", "")
			if got != c.want || (err != nil) != (c.want == "") {
				t.Errorf("got %q and %v, want %q", got, err, c.want)
			}
		})
	}
}
