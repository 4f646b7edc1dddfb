// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// released is the package zk of a small release.
const released = `package zk

import (
	"paddock/proto"
	"paddock/zk/internal/setup"
)

const (
	Version = 3
	Name = "zk"
	Persistent Mode = 1
	DefaultMaxReply = 1024
)

var ErrClosed error

type Mode int32
type Stat = proto.Stat
type Option func(*setup.Options)
type Item struct{ Data []byte }
type Watcher interface{ Notify(path string) }
type Future[T any] struct{}
type Client struct{ base }
type base struct{}

func Connect(hosts string, opts ...Option) (*Client, error) { panic(0) }
func First(Stat, Item) {}
func (*Client) Events() <-chan Item { panic(0) }
func (base) Close() {}
func (Mode) String() string { panic(0) }
func (*Future[T]) Wait() T { panic(0) }
`

// checkout writes a module whose package zk is the released one, with pairs of replacements.
func checkout(t *testing.T, replacements ...string) string {
	t.Helper()
	dir := t.TempDir()
	source := strings.NewReplacer(replacements...).Replace(released)
	if len(replacements) > 0 && source == released {
		t.Fatalf("%q changes nothing", replacements)
	}
	const item = "type Item struct{ Data []byte }\n"
	for name, text := range map[string]string{
		"go.mod":                     "module paddock\ngo 1.26\n",
		"zk/zk.go":                   source,
		"proto/proto.go":             "package proto\ntype Stat struct{ Version int32 }\n" + item,
		"zk/internal/setup/setup.go": "package setup\ntype Options struct{}\ntype Other struct{}\n" + item,
		"api/names.txt":              "zk.Version value 3\n",
	} {
		file := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(file), 0o755))
		must(t, os.WriteFile(file, []byte(text), 0o644))
	}
	return dir
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestChangesOfNames(t *testing.T) {
	before, err := loadSurface(checkout(t))
	must(t, err)
	const item = "type Item struct{ Data []byte }"
	for _, c := range []struct {
		name, old, new string
		broken         string // the names that fail
	}{
		{"function removed", "func First", "func first", "zk.First"},
		{"parameter changed", "hosts string", "hosts []string", "zk.Connect"},
		{"no longer variadic", "...Option", "[]Option", "zk.Connect"},
		{"result removed", "(*Client, error)", "*Client", "zk.Connect"},
		{"variable removed", "var ErrClosed error", "", "zk.ErrClosed"},
		{"variable's type changed", "ErrClosed error", "ErrClosed any", "zk.ErrClosed"},
		{"constant removed", "Version = 3", "", "zk.Version"},
		{"number changed", "Version = 3", "Version = 4", "zk.Version"},
		{"string changed", `"zk"`, `"ZK"`, "zk.Name"},
		{"constant gets a type", "Version = 3", "Version int = 3", "zk.Version"},
		{"constant loses its type", "Persistent Mode", "Persistent", "zk.Persistent"},
		{"default outgrows 32 bits", "1024", "1 << 32", "zk.DefaultMaxReply"},
		{"underlying type changed", "Mode int32", "Mode int64", "zk.Mode"},
		{"alias becomes a type", "Stat = proto.Stat", "Stat proto.Stat", "zk.First zk.Stat"},
		{"alias of another type", "Stat = proto.Stat", "Stat = proto.Item", "zk.First zk.Stat"},
		{"field removed", "Data []byte", "data []byte", "zk.Item.Data"},
		{"field's type changed", "Data []byte", "Data string", "zk.Item.Data"},
		{"method removed", "Events()", "events()", "zk.Client.Events"},
		{"channel's direction changed", "<-chan", "chan", "zk.Client.Events"},
		{"promoted method lost", "struct{ base }", "struct{ b base }", "zk.Client.Close"},
		{"method moves to the pointer", "(Mode) String", "(*Mode) String", "zk.Mode.String"},
		{"interface gets a method", "path string)", "path string); Stop()", "zk.Watcher"},
		{"interface gets a hidden method", "path string)", "path string); stop()", "zk.Watcher"},
		{"interface loses a method", "Notify(path string)", "", "zk.Watcher zk.Watcher.Notify"},
		{"interface's method changed", "path string", "path []byte", "zk.Watcher.Notify"},
		{"constraint narrowed", "T any", "T comparable", "zk.Future"},
		{"generic method changed", "Wait() T", "Wait() *T", "zk.Future.Wait"},

		{"function added", "func First", "func Second() {}; func First", ""},
		{"field added", "Data []byte", "ID string; Data []byte", ""},
		{"method added", "func First", "func (Item) Len() int { return 0 }; func First", ""},
		{"method moves to the value", "(*Client) Events", "(Client) Events", ""},
		{"parameter renamed", "hosts string", "servers string", ""},
		{"result named", "(*Client, error)", "(c *Client, err error)", ""},
		{"type parameter renamed", "[T]) Wait() T", "[V]) Wait() V", ""},
		{"type spelled differently", "[]byte", "[]uint8", ""},
		{"default changed", "1024", "2048", ""},
		{"internal type renamed", "setup.Options", "setup.Other", ""},
		{"type moves to a public package", item, "type Item = proto.Item", ""},
		{"type moves to an internal package", item, "type Item = setup.Item", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			after, err := loadSurface(checkout(t, c.old, c.new))
			must(t, err)
			broken := after.broken(before.lines)
			var names []string
			for line := range broken {
				names = append(names, strings.Fields(line)[0])
			}
			if got := strings.Join(sortedSet(names), " "); got != c.broken {
				t.Errorf("%q fail, want %q: %q", got, c.broken, broken)
			}
		})
	}
}

func TestRecordingOnlyAdds(t *testing.T) {
	dir := checkout(t, "Version = 3", "Version = 4")
	k := &kit{dir: dir, checkout: dir, record: true}
	k.names()
	listed, err := readList(filepath.Join(dir, "api", "names.txt"))
	must(t, err)
	if !slices.Contains(listed, "zk.Version value 3") || !slices.Contains(listed, "zk.Mode type int32") {
		t.Errorf("the list has become %q", listed)
	}
	if failed := k.all - k.held; failed != 1 {
		t.Errorf("%d checks fail, want that of the old value", failed)
	}
}

func TestNothingToCheckFails(t *testing.T) {
	good, empty := checkout(t), checkout(t)
	must(t, os.Truncate(filepath.Join(empty, "api", "names.txt"), 0))
	for name, k := range map[string]*kit{
		"no list":          {dir: t.TempDir(), checkout: good},
		"empty list":       {dir: empty, checkout: good},
		"does not compile": {dir: good, checkout: checkout(t, "Mode int32", "Mode unknown")},
	} {
		k.names()
		if k.held == k.all {
			t.Errorf("%s: all checks hold", name)
		}
	}
}

func TestListIsSorted(t *testing.T) {
	listed, err := readList("../api/names.txt")
	must(t, err)
	if !slices.Equal(listed, sortedSet(slices.Clone(listed))) {
		t.Error("api/names.txt is out of order, or has a line twice; run compat/run.sh -only=api -record")
	}
}
