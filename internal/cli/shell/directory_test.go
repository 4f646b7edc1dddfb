// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

// files has contents by their names. A name that ends in a slash is an empty folder.
type files map[string]string

func directoryWith(t *testing.T, content files) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range content {
		err := os.MkdirAll(filepath.Join(dir, path.Dir(name)), 0o755)
		if err == nil && !strings.HasSuffix(name, "/") {
			err = os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func wantFiles(t *testing.T, dir string, want files) {
	t.Helper()
	got, fsys := files{}, os.DirFS(dir)
	err := fs.WalkDir(fsys, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		delete(got, path.Dir(name)+"/")
		if entry.IsDir() {
			got[name+"/"] = ""
			return nil
		}
		data, err := fs.ReadFile(fsys, name)
		got[name] = string(data)
		return err
	})
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("the directory has %q, want %q (%v)", got, want, err)
	}
}

// wantRun runs a command, and looks for some texts in both of its outputs.
func wantRun(t *testing.T, addr string, wantStatus int, words []string, texts ...string) {
	t.Helper()
	stdout, stderr, status := paddock(t, append([]string{"-server", addr}, words...)...)
	isMissing := func(text string) bool { return !strings.Contains(stdout+stderr, text) }
	if status != wantStatus || slices.ContainsFunc(texts, isMissing) {
		t.Errorf("%q: status %d, want %d and %q:\n%s%s", words, status, wantStatus, texts, stdout, stderr)
	}
}

// withPaths splits a command, and puts the paths in place of its @ words.
func withPaths(command string, paths ...string) []string {
	words := strings.Fields(command)
	for _, name := range paths {
		words[slices.Index(words, "@")] = name
	}
	return words
}

func wantZnodes(t *testing.T, addr, root, want string) {
	t.Helper()
	got := strings.Fields(succeed(t, addr, "ls", "-R", root))[1:]
	slices.Sort(got)
	if text := strings.ReplaceAll(strings.Join(got, " "), root+"/", ""); text != want {
		t.Errorf("%s has %s, want %s", root, text, want)
	}
}

// randomValues returns the values of a tree by their paths below its root.
func randomValues(random *rand.Rand) map[string][]byte {
	names := []string{"a", "a-", "a.b", "b", "b 0", "é", "中", "zknode.data2", "#", "[x]"}
	noise := make([]byte, random.IntN(10_000))
	for i := range noise {
		noise[i] = byte(random.Uint32())
	}
	values := [][]byte{nil, {}, []byte("x"), []byte("x\n"), []byte("x\r\n"), []byte("\ufeffx\r"),
		[]byte(testutil.UTF16("x\n")), noise}
	tree, paths := map[string][]byte{"": values[random.IntN(len(values))]}, []string{""}
	for range random.IntN(25) {
		at := paths[random.IntN(len(paths))] + "/" + names[random.IntN(len(names))]
		tree[at], paths = values[random.IntN(len(values))], append(paths, at)
	}
	return tree
}

// Each export replaces the one before, so files become folders and back.
func TestDirectoryRoundTrip(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		random, server := rand.New(rand.NewPCG(testutil.Seed(t), 0)), zktest.Start(t)
		addr, c, dir := server.Addr(), server.Connect(), filepath.Join(t.TempDir(), "new")
		for round := range testutil.Sample(15, 300) {
			tree, from, to := randomValues(random), fmt.Sprint("/from", round), fmt.Sprint("/to", round)
			paths := slices.Sorted(maps.Keys(tree))
			for _, at := range paths {
				if _, err := c.Create(t.Context(), from+at, tree[at], zk.OpenACL, 0); err != nil {
					t.Fatal(err)
				}
			}
			succeed(t, addr, "export", from, "--dir", dir, "-f", "--prune")
			succeed(t, addr, "export", from, "--dir", dir) // now it has no other files
			succeed(t, addr, "diff", dir, from)
			wantRun(t, addr, exitOK, []string{"import", dir, to}, fmt.Sprint(len(tree), " created"))
			for _, at := range paths {
				if data, _, err := c.Get(t.Context(), to+at); err != nil || string(data) != string(tree[at]) {
					t.Fatalf("%s has %q, want %q (%v)", to+at, data, tree[at], err)
				}
			}
			succeed(t, addr, "import", "-f", "--prune", "--yes", dir, "/reused")
			succeed(t, addr, "diff", dir, "/reused")
		}
	})
}

func TestDirectoryLayout(t *testing.T) {
	addr := serverWith(t, "create /a top\ncreate /a/db old\ncreate /a/db/host old\ncreate /a/null\ncreate /a/empty ''\n"+
		"create /a/.lock\ncreate /a/cache old\ncreate /a/cache/size old")
	dir := directoryWith(t, files{"db/host": "new", "null": "", "empty": "", ".git/HEAD": "x", "db/.swp": "x",
		"cache/zknode.data": "", "cache/size": "old"})
	wantRun(t, addr, exitFailed, withPaths("import @", dir), "name the target")
	wantRun(t, addr, 2, withPaths("diff @", dir), "name the target")
	wantRun(t, addr, exitFailed, withPaths("import @ /a", dir), "Use -f")
	wantRun(t, addr, exitOK, withPaths("import -f --prune @ /a", dir), "0 created, 2 set, 0 ACLs set, 0 deleted")
	succeed(t, addr, "diff", dir, "/a")

	out := filepath.Join(t.TempDir(), "out")
	wantRun(t, addr, exitOK, withPaths("export -n /a --dir @", out), "create db/host\n", "dry run")
	if _, err := os.Stat(out); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after a dry run: %v", err)
	}
	wantRun(t, addr, exitOK, withPaths("export /a --dir @", out), "begins with a dot: /a/.lock\n")
	wantFiles(t, out, files{"zknode.data": "top", "db/zknode.data": "old", "db/host": "new", "null": "", "empty": "",
		"cache/size": "old"})
	for _, name := range []string{".", "db", "db/host"} {
		info, err := os.Stat(filepath.Join(out, name))
		if err != nil || runtime.GOOS != "windows" && info.Mode()&0o077 != 0 {
			t.Errorf("%s is not private: %v, %v", name, info, err)
		}
	}
}

func TestDirectoryDiffShowsLineEnds(t *testing.T) {
	addr := serverWith(t, "create /a\ncreate /a/f 'x\ny\n'")
	for text, want := range map[string]string{
		"x\ny":       "The value loses its final line end",
		"x\r\ny\r\n": "line ends: LF live, CRLF in the file",
		"x\r\nz\n":   "line ends: LF live, LF and CRLF in the file",
	} {
		wantRun(t, addr, exitDifferent, withPaths("diff @ /a", directoryWith(t, files{"f": text})), want)
	}
	succeed(t, addr, "set", "/a/f", "x")
	wantRun(t, addr, exitDifferent, withPaths("diff @ /a", directoryWith(t, files{"f": "x\n"})), "gains a final")
}

func TestDirectoryHasNoACLs(t *testing.T) {
	addr := serverWith(t, "addauth digest ann:pw\ncreate /a x auth::cdrwa\ncreate /a/key x auth::cdrwa")
	dir := t.TempDir()
	const ann = "-auth digest:ann:pw "
	wantRun(t, addr, exitFailed, withPaths(ann+"export /a --dir @", dir), "/a: a directory has no ACLs. Use --no-acl")
	wantFiles(t, dir, files{})
	wantRun(t, addr, exitOK, withPaths(ann+"export /a --no-acl --dir @", dir))
	wantRun(t, addr, exitOK, withPaths(ann+"diff @ /a", dir))
	wantRun(t, addr, exitOK, withPaths(ann+"import -f @ /a", directoryWith(t, files{"key": "y", "new": "y"})))
	for _, at := range []string{"/a/key", "/a/new"} {
		wantRun(t, addr, exitFailed, []string{"get", at}, "Insufficient permission")
	}
}

func TestDirectoryWithOtherFiles(t *testing.T) {
	addr := serverWith(t, "create -p /a/f new\ncreate -p /a/d/f new\ncreate /a/leaf new\ncreate /a/secret live\n"+
		"create /a/d2")
	kept := files{".git/HEAD": "x", "d2/.keep": "x", "secret": "local", ".paddock-exclude": "# mine\nsecret"}
	with := func(more files) files {
		maps.Copy(more, kept)
		return more
	}
	before := with(files{"f": "old", "d": "old", "leaf/f": "old", "gone/f": "old", "zknode.data": "old"})
	dir := directoryWith(t, before)
	wantRun(t, addr, exitFailed, withPaths("export /a --dir @", dir), "other files: d and 5 more; use --force")
	wantRun(t, addr, exitFailed, withPaths("export /a --prune --dir @", dir), "use --force")
	wantRun(t, addr, exitOK, withPaths("export /a -n -f --prune --dir @", dir), "delete gone/f\n", "set f\n")
	wantFiles(t, dir, before)
	wantRun(t, addr, exitOK, withPaths("export /a -f --dir @", dir), "stay without --prune: gone and 2 more")
	wantFiles(t, dir, with(files{"f": "new", "d/f": "new", "leaf/f": "old", "leaf/zknode.data": "new", "gone/f": "old",
		"zknode.data": ""}))
	wantRun(t, addr, exitOK, withPaths("export /a -f --prune --exclude x --exclude secret --dir @", dir))
	kept[".paddock-exclude"] += "\nx\n"
	wantFiles(t, dir, with(files{"f": "new", "d/f": "new", "leaf": "new", "zknode.data": ""}))
}

func TestDirectoryRefusesNames(t *testing.T) {
	long := strings.Repeat("x", 300)
	addr := serverWith(t, "create -p /a/fine new\ncreate -p /a/d/zknode.data\ncreate -p /a/"+long+"/f\n"+
		"create -p /b/name 1\ncreate /b/NAME 2\ncreate -p /c/NAME 2\n"+
		"create -p /w/host:80\ncreate /w/dot.\ncreate /w/nul\ncreate /w/a\\\\b")
	before := files{"fine": "old"}
	dir := directoryWith(t, before)
	wantRun(t, addr, exitFailed, withPaths("export /a -f --prune --exclude x --dir @", dir),
		"/a/d/zknode.data: its name is reserved", "/a/"+long+": ")
	wantFiles(t, dir, before)
	wantRun(t, addr, exitFailed, withPaths("export /a/d -f --dir @", directoryWith(t, files{"zknode.data": ""})),
		"its name is reserved")

	if _, err := os.Stat(filepath.Join(dir, "FINE")); err == nil {
		wantRun(t, addr, exitFailed, withPaths("export /b -f --dir @", dir), "/b/name: the file system cannot tell")
		wantFiles(t, dir, before)
		dir = directoryWith(t, files{"name": "1"})
		wantRun(t, addr, exitFailed, withPaths("export /c -f --dir @", dir), "/c/NAME: the file system cannot tell")
	} else {
		succeed(t, addr, "export", "/b", "-f", "--prune", "--dir", dir)
		wantFiles(t, dir, files{"name": "1", "NAME": "2"})
	}
	dir = t.TempDir()
	if runtime.GOOS == "windows" {
		wantRun(t, addr, exitFailed, withPaths("export /w --dir @", dir), "host:80: ", "dot.: ", "nul: ", `a\b: `)
		wantFiles(t, dir, files{})
	} else {
		succeed(t, addr, "export", "/w", "--dir", dir)
		wantFiles(t, dir, files{"host:80": "", "dot.": "", "nul": "", `a\b`: ""})
	}
}

func TestDirectoryBehindALink(t *testing.T) {
	addr := serverAddr(t)
	link := func(dir, name, target string) string {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	configMap := directoryWith(t, files{"..2026/f": "1", "..2026/d/g": "2", "..2026/.paddock-exclude": "x", "e/": ""})
	for name, target := range map[string]string{"..data": "..2026", "f": "..data/f", "d": "..data/d", "e/up": "../f",
		".paddock-exclude": "..data/.paddock-exclude", "x": "/nowhere"} {
		link(configMap, name, target)
	}
	succeed(t, addr, "import", configMap, "/a")
	want := files{"f": "1", "d/g": "2", "e/up": "1"}
	succeed(t, addr, "diff", directoryWith(t, want), "/a")

	outside := directoryWith(t, files{"g": "private"})
	up := filepath.Join("..", filepath.Base(outside))
	for target, refusal := range map[string]string{outside: "inside the directory", up + "/g": "inside the directory",
		"missing": "inside the directory", ".": "a folder that contains it"} {
		wantRun(t, addr, exitFailed, withPaths("import @ /b", link(t.TempDir(), "l", target)), "l: ", refusal)
	}
	wantRun(t, addr, exitFailed, withPaths("import @ /b", link(t.TempDir(), ".paddock-exclude", "missing")), "exclude")
	wantRun(t, addr, exitFailed, []string{"ls", "/b"}, "does not exist")

	dir := link(link(t.TempDir(), "d", up), "f", up+"/g")
	succeed(t, addr, "export", "/a", "-f", "--prune", "--dir", link(dir, "other", up))
	wantFiles(t, dir, want)
	wantFiles(t, outside, files{"g": "private"})
}

func TestDirectoryExcludedFileBehindALink(t *testing.T) {
	content := files{"secrets/pw": "s", "app/key": "s", "app/port": "1", "queue/zknode.data": "q", ".vault/pw": "s",
		"..1/password": "1", "..1/secrets/pw": "s", "db/": ""}
	for name, tt := range map[string]struct {
		pattern string
		links   map[string]string
		refused string
	}{
		"a file":            {"secrets", map[string]string{"db/pw": "../secrets/pw"}, "db/pw: a link leads to secrets,"},
		"a folder":          {"secrets", map[string]string{"l": "secrets"}, "l: a link leads to secrets,"},
		"a folder's value":  {"secrets", map[string]string{"db/zknode.data": "../secrets/pw"}, "db/zknode.data: a link"},
		"its parent":        {"app/key", map[string]string{"l": "app"}, "l/key: a link leads to app/key,"},
		"a chain":           {"secrets", map[string]string{"l": ".l/pw", ".l": "secrets"}, "leads to secrets,"},
		"an excluded link":  {"private", map[string]string{"l": "private/pw", "private": ".vault"}, "leads to private,"},
		"a named dot name":  {".vault", map[string]string{"l": ".vault/pw"}, "l: a link leads to .vault,"},
		"in a ConfigMap":    {"secrets", map[string]string{"l": "..data/secrets/pw", "..data": "..1"}, "l: a link"},
		"a mere dot name":   {"secrets", map[string]string{"l": ".vault/pw"}, ""},
		"a ConfigMap's key": {"*/password", map[string]string{"password": "..data/password", "..data": "..1"}, ""},
		"both are excluded": {"*/key", map[string]string{"l": "app"}, ""},
		"a parent's value":  {"queue/*", map[string]string{"l": "queue/zknode.data"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			addr, dir := serverAddr(t), directoryWith(t, content)
			for link, target := range tt.links {
				if err := os.Symlink(filepath.FromSlash(target), filepath.Join(dir, link)); err != nil {
					t.Fatal(err)
				}
			}
			if tt.refused == "" {
				succeed(t, addr, "import", "--exclude", tt.pattern, dir, "/a")
				return
			}
			wantRun(t, addr, exitFailed, withPaths("import --exclude "+tt.pattern+" @ /a", dir), tt.refused)
			if err := os.WriteFile(filepath.Join(dir, ".paddock-exclude"), []byte(tt.pattern), 0o644); err != nil {
				t.Fatal(err)
			}
			wantRun(t, addr, exitFailed, withPaths("import @ /a", dir), tt.refused)
			wantRun(t, addr, exitFailed, []string{"ls", "/a"}, "does not exist")
		})
	}
}

func TestDirectoryIsRefusedBeforeTheFirstWrite(t *testing.T) {
	addr := serverAddr(t)
	const limit = 0xfffff
	for want, content := range map[string]files{
		"z: it is too large for a request":    {"z": strings.Repeat("x", limit+1)},
		"/a/z: it is too large for a request": {"z": strings.Repeat("x", limit-10)},
		"is not a valid path":                 {"😀": ""},
		"zknode.data: it is not a regular":    {"zknode.data/": ""},
		"d: move the patterns":                {"d/.paddock-exclude": "secret"},
		`.paddock-exclude: cannot exclude "/`: {".paddock-exclude": "/a/secret"},
	} {
		content["first"] = "x"
		wantRun(t, addr, exitFailed, withPaths("import @ /a", directoryWith(t, content)), want)
		wantRun(t, addr, exitFailed, []string{"ls", "/a"}, "does not exist")
	}
	succeed(t, addr, "import", directoryWith(t, files{"z": strings.Repeat("x", limit-200)}), "/a")
}

func TestDirectoryThatIsEmptyNeedsConsent(t *testing.T) {
	addr := serverWith(t, "create -p /a/db/host\ncreate /a/db/password")
	for want, content := range map[string]files{
		"/a/db and 2 more, where the directory has an empty folder": {},
		"/a/db/host, where":                     {".paddock-exclude": "db/password"},
		"/a/db/host and 1 more, where":          {"db/.gitkeep": "", "new": ""},
		"every child of the target: /a/db/host": {".paddock-exclude": "db/password", "new": ""},
	} {
		wantRun(t, addr, exitFailed, withPaths("import --prune @ /a", directoryWith(t, content)), want, "--yes")
		wantZnodes(t, addr, "/a", "db db/host db/password")
	}
	wantRun(t, addr, exitOK, withPaths("import --prune --yes @ /a", t.TempDir()), "3 deleted")
}

func TestDirectoryPatternsAsPeopleSaveThem(t *testing.T) {
	addr := serverWith(t, "create -p /a/f\ncreate /a/é\ncreate /a/queue")
	for _, text := range []string{"é\nqueue\n", "\ufeffé\r\nqueue", "# why\r\r é \rqueue/\r",
		testutil.UTF16("é\r\nqueue\r\n")} {
		succeed(t, addr, "diff", directoryWith(t, files{"f": "", ".paddock-exclude": text}), "/a")
	}
}

// Nobody may read the excluded znodes, so a command that did would fail.
func TestExclusions(t *testing.T) {
	const closed = " x ip:192.0.2.1:r\n"
	const patterns = " --exclude secrets --exclude **/password "
	const target = "create -p /b/db/old\ncreate -p /b/gone/deep/old\ncreate -p /b/junk/old\n" +
		"create /b/secrets" + closed + "create /b/db/password" + closed + "create /b/gone/deep/password" + closed
	for name, c := range map[string]struct{ export, diff, deploy string }{
		"cp":               {deploy: "cp" + patterns + "--prune /a /b"},
		"JSON":             {"export" + patterns + "/a @", "diff @ /b", "import --prune @ /b"},
		"directory":        {"export" + patterns + "/a --dir @", "diff @ /b", "import --prune @ /b"},
		"JSON, later":      {"export /open @", "diff" + patterns + "@ /b", "import --prune" + patterns + "@ /b"},
		"directory, later": {"export /open --dir @", "diff" + patterns + "@ /b", "import --prune" + patterns + "@ /b"},
	} {
		t.Run(name, func(t *testing.T) {
			addr := serverWith(t, "create -p /a/db/host\ncreate /a/secrets"+closed+"create /a/db/password"+closed+
				"create -p /open/db/host\ncreate -p /open/secrets/key\ncreate /open/db/password\n"+target)
			file := filepath.Join(t.TempDir(), "export")
			if c.export == "" {
				wantRun(t, addr, exitOK, withPaths(c.deploy), "1 created, 0 set, 0 ACLs set, 4 deleted")
			} else {
				succeed(t, addr, withPaths(c.export, file)...)
				wantRun(t, addr, exitDifferent, withPaths(c.diff, file), "1 missing, 0 changed, 4 surplus")
				wantRun(t, addr, exitOK, withPaths(c.deploy, file), "1 created, 0 set, 0 ACLs set, 4 deleted")
				succeed(t, addr, withPaths(c.diff, file)...)
			}
			for at, want := range map[string]string{"/b": "[db, gone, secrets]\n", "/b/db": "[host, password]\n",
				"/b/gone/deep": "[password]\n"} {
				if got := succeed(t, addr, "ls", at); got != want {
					t.Errorf("%s has %s", at, got)
				}
			}
		})
	}
}

func TestDirectoryOptionsThatDoNotApply(t *testing.T) {
	for command, want := range map[string]string{
		"export /a --prune":          "need --dir",
		"export /a --dir --prune":    "need a value",
		"cp --exclude -n /a /b":      "need a value",
		"export /a --dir d --zkui":   "cannot be combined",
		"export /a file --dir d":     "cannot be combined",
		"cp --exclude /a/x /a /b":    "below the subtree's root",
		"export --exclude [ /a":      "syntax error",
		"mv --exclude secrets /a /b": "Unrecognized option",
	} {
		wantRun(t, noServer(t), exitFailed, withPaths(command), want)
	}
}

func TestDirectoryInsideAnother(t *testing.T) {
	addr := serverWith(t, "create -p /a/db/host\ncreate /a/db/password")
	for pattern, status := range map[string]int{"db/password": exitFailed, "db": exitFailed, "*/password": exitFailed,
		"**/password": exitFailed, "password": exitOK, "web/**/password": exitOK} {
		dir := filepath.Join(directoryWith(t, files{".paddock-exclude": pattern}), "db")
		wantRun(t, addr, status, withPaths("export /a/db --dir @", dir))
	}
	top := directoryWith(t, files{".paddock-exclude": "db/password", "db/host": ""})
	dirs := []string{filepath.Join(top, "db")}
	if runtime.GOOS != "windows" { // there, links need a privilege
		dirs = append(dirs, filepath.Join(t.TempDir(), "link"))
		if err := os.Symlink(dirs[0], dirs[1]); err != nil {
			t.Fatal(err)
		}
	}
	for _, dir := range dirs {
		wantRun(t, addr, exitFailed, withPaths("import -f --prune @ /a/db", dir), "use that whole directory")
	}
	wantZnodes(t, addr, "/a", "db db/host db/password")

	inner := files{"db/.paddock-exclude": "password", "db/host": ""}
	top = directoryWith(t, inner)
	wantRun(t, addr, exitFailed, withPaths("export /a --dir @", top), "db: move the patterns")
	wantFiles(t, top, inner)
}

func TestExclusionsNeedARoot(t *testing.T) {
	addr := serverWith(t, "create -p /z/secrets/k rotated")
	try(t, addr, "/z/secrets=k=old", "import -f --exclude secrets -", exitFailed, "no root for the patterns")
	try(t, addr, "/z/secrets=k=old", "diff --exclude secrets -", 2, "no root for the patterns")
	try(t, addr, "", "get /z/secrets/k", exitOK, "rotated")
}

func TestExcludedChildrenKeepTheCounter(t *testing.T) {
	addr := serverWith(t, "create -p /q/queue\n"+strings.Repeat("create -s /q/queue/n-\n", 3))
	file := succeed(t, addr, "export", "/q")
	for target, pattern := range map[string]string{"/all": "queue/*", "/one": "queue/n-0000000000"} {
		try(t, addr, file, "import --exclude "+pattern+" - "+target, exitOK)
		try(t, addr, "", "create -s "+target+"/queue/n-", exitOK, "n-0000000003")
	}
}

func TestANamedAncestorStaysWhenItIsEmpty(t *testing.T) {
	addr := serverWith(t, "create -p /f/kept\ncreate /f/queue\ncreate -p /f/eu/jobs\ncreate /f/eu/old\n"+
		"create -p /f/topics/a\ncreate /f/old")
	dir := directoryWith(t, files{"kept": "", ".paddock-exclude": "queue/*\n**/jobs/n-*\ntopics/*/*\n*/password"})
	wantRun(t, addr, exitDifferent, withPaths("diff @ /f", dir), "2 surplus")
	succeed(t, addr, "import", "--prune", dir, "/f")
	wantZnodes(t, addr, "/f", "eu eu/jobs kept queue topics topics/a")
}

func TestDirectoryOfAServerIsRefused(t *testing.T) {
	addr := serverWith(t, "create -p /a/log.1 text")
	for _, content := range []files{{"data/version-2/snapshot.0.gz": "x"}, {"log.1": "ZKLG"}, {"b/snapshot.0": "ZKSN"}} {
		dir := directoryWith(t, content)
		wantRun(t, addr, exitFailed, withPaths("export /a -f --prune --dir @", dir), "a server's log or snapshot")
		wantFiles(t, dir, content)
	}
	succeed(t, addr, "export", "/a", "-f", "--dir", directoryWith(t, files{"log.1": "old"}))
}

func TestDirectoryDryRunWarnsThatTheImportNeedsConsent(t *testing.T) {
	addr := serverWith(t, "create -p /a/app.yaml")
	dir := directoryWith(t, files{"app.yml": ""})
	wantRun(t, addr, exitOK, withPaths("import -n -f --prune @ /a", dir), "unless they were renamed",
		"delete /a/app.yaml\n", "needs --yes")
	wantRun(t, addr, exitFailed, withPaths("import -f --prune @ /a", dir), "add --yes")
}

func TestDirectoryThatPruningCannotClean(t *testing.T) {
	addr := serverWith(t, "create -p /a/f\ncreate /a/secrets")
	for name, content := range map[string]files{"gone": {"gone/.gitkeep": ""}, "secrets": {"secrets": "old"}} {
		dir := directoryWith(t, content)
		wantRun(t, addr, exitFailed, withPaths("export /a -f --prune --exclude secrets --dir @", dir), "lacks "+name)
		wantFiles(t, dir, content)
		wantRun(t, addr, exitOK, withPaths("export /a -f --exclude secrets --dir @", dir), "lacks "+name)
	}
}

func TestDirectoryWarnsOnlyOfCountersInUse(t *testing.T) {
	addr := serverWith(t, "create -p /plain/x\ncreate /plain/.lock\ncreate /queue\ncreate -s /queue/x\n"+
		"create -p /mixed/x\ncreate -s /mixed/n-")
	for root, want := range map[string]bool{"/plain": false, "/queue": true, "/mixed": true} {
		_, stderr, status := paddock(t, "-server", addr, "export", root, "--exclude", "x*", "--dir", t.TempDir())
		if status != exitOK || strings.Contains(stderr, "numbers can repeat") != want {
			t.Errorf("%s: status %d: %s", root, status, stderr)
		}
	}
}
