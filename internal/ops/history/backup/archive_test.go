// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/progress"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

func receive(t *testing.T, archive []byte) (*past.Files, error) {
	return past.Receive(t.Context(), "stdin", bytes.NewReader(archive), progress.None)
}

// digestAt returns the digest of the tree that files have at a moment.
func digestAt(t *testing.T, files *past.Files, at past.Moment) (uint64, error) {
	s, err := files.Tree(t.Context(), at)
	if err != nil {
		return 0, err
	}
	defer s.Close()
	return s.Summary().Digest, nil
}

func wantTree(t *testing.T, files *past.Files, source string, at past.Moment) {
	t.Helper()
	got, err1 := digestAt(t, files, at)
	want, err2 := digestAt(t, &past.Files{DataDir: source}, at)
	if must(t, errors.Join(err1, err2)); got != want {
		t.Errorf("%s has the digest %x at %q, want %x", files, got, at, want)
	}
}

// archives returns three of rolled-standalone that continue each other, and the server's files.
func archives(t *testing.T) (all [3][]byte, source string) {
	source = recorded(t, "rolled-standalone")
	var after *proto.Zxid
	for i, dir := range []string{early(t), recorded(t, "rolled-standalone", "log.44", "log.53", "log.5e", "snapshot.51", "snapshot.5c"), source} {
		var b bytes.Buffer
		r, err := ToStream(t.Context(), ofDir(dir), &b, after)
		if err != nil || r.Full != (i == 0) {
			t.Fatalf("%+v, %v", r, err)
		}
		all[i], after = b.Bytes(), &r.Last
	}
	return all, source
}

func gzipped(b []byte) []byte {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	w.Write(b)
	w.Close()
	return packed.Bytes()
}

func TestArchivesAsSources(t *testing.T) {
	t.Parallel()
	a, source := archives(t)
	dir := t.TempDir()
	for name, content := range map[string][]byte{"1": a[0], "2.gz": gzipped(a[1]), "3": a[2], "all": slices.Concat(a[:]...),
		"all.gz": slices.Concat(gzipped(a[0]), gzipped(a[1]), gzipped(a[2]))} {
		must(t, os.WriteFile(filepath.Join(dir, name), content, private))
	}
	for _, names := range []string{"@all", "@all.gz", "@1,@2.gz,@3", "@3,@1,@2.gz"} {
		files, err := past.Open(strings.ReplaceAll(names, "@", dir+string(filepath.Separator)))
		must(t, err)
		files.Warn = func(text string) { t.Error(text) }
		wantTree(t, files, source, past.Moment{})

		// An archive can become a directory.
		opt, to := ofDir(""), t.TempDir()
		must(t, opt.From(t.Context(), files))
		backUp(t, opt, to)
		wantState(t, to, source, storage.Latest)
	}
	_, err := ToStream(t.Context(), ofDir(source), io.Discard, new(proto.Zxid(0x1000)))
	wantError(t, err, "ends at 0x1000")
}

func TestArchiveIsLeftOut(t *testing.T) {
	a, source := archives(t)
	files, err := receive(t, slices.Concat(a[0], a[2]))
	must(t, err)
	_, err = digestAt(t, files, past.Moment{})
	wantError(t, err, "the archive that ends at 0x43 is missing")
	wantTree(t, files, source, past.AtZxid(0x20))

	files, err = receive(t, slices.Concat(a[1], a[2]))
	must(t, err)
	_, err = digestAt(t, files, past.Moment{})
	wantError(t, err, "the archive that ends at 0x20 is missing")
}

func TestArchiveBreaksOff(t *testing.T) {
	t.Parallel()
	a, source := archives(t)
	stream, named := slices.Concat(a[0], a[1]), false
	for n := 0; n < len(stream); n += 256 {
		files, err := receive(t, stream[:n])
		if err == nil {
			_, err = digestAt(t, files, past.Moment{})
		}
		if (err == nil) != (n == len(a[0])) {
			t.Fatalf("the first %d bytes: %v", n, err)
		}
		if err != nil && strings.Contains(err.Error(), "log.31 is cut short") {
			wantTree(t, files, source, past.AtZxid(0x30))
			named = true
		}
	}
	packed := slices.Concat(gzipped(a[0]), gzipped(a[1]))
	files, err := receive(t, packed[:len(packed)-2])
	must(t, err)
	if _, err = digestAt(t, files, past.Moment{}); err == nil || !named {
		t.Errorf("with gzip: %v; a file was named: %t", err, named)
	}
}

func oneEntry(name string, kind byte) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	w.WriteHeader(&tar.Header{Name: name, Typeflag: kind})
	w.Close()
	return b.Bytes()
}

func TestOddArchives(t *testing.T) {
	refuses := func(archive []byte, text string) {
		t.Helper()
		_, err := receive(t, archive)
		wantError(t, err, text)
	}
	for _, name := range []string{"../log.1", "/log.1", "log.1/x", `log.1\x`, "log.1\n", "log.", "myid", "log.01", "log.fffffffffffffffff"} {
		refuses(oneEntry(name, tar.TypeReg), "not a file of a backup")
	}
	refuses(oneEntry("log.1", tar.TypeSymlink), "not a file of a backup")
	refuses(bytes.Repeat(oneEntry("log.1", tar.TypeReg), 2), "two archives have log.1")
	refuses(bytes.Repeat([]byte("BZh9"), 200), "neither a tar archive nor a snapshot")
	refuses([]byte("ZKSN\x00\x00"), "the snapshot: corrupt")
}

func FuzzReceive(f *testing.F) {
	for _, name := range []string{"log.1", "snapshot.2.gz", "backup.1.json", "../log.1"} {
		f.Add(oneEntry(name, tar.TypeReg))
	}
	f.Fuzz(func(t *testing.T, archive []byte) {
		if files, err := receive(t, archive); err == nil {
			files.Verify(t.Context())
		}
	})
}

func TestSnapshotOfTheAdminServerAsSource(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		for _, method := range []string{"", "gz", "snappy"} {
			opt := settings()
			opt.Settings["snapshot.compression.method"] = method
			s, name := servertest.Start(t, opt), filepath.Join(t.TempDir(), "snapshot.bin")
			last := create(t, s, "/kept")
			f, _, _, err := s.Local().Backup()
			must(t, err)
			content, err := io.ReadAll(f)
			must(t, errors.Join(err, f.Close(), os.WriteFile(name, content, private)))
			files, err := past.Open(name)
			must(t, err)
			wantTree(t, files, s.DataDir, past.AtZxid(last))
			_, err = past.Open(f.Name())
			wantError(t, err, "name its directory")
		}
	})
}
