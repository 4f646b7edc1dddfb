// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
)

const day = 24 * time.Hour

func TestMain(m *testing.M) {
	pieceSize = 1500
	debug.SetGCPercent(400) // each read of a file takes a large buffer, so the small heap would be collected all the time
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Fatalf("got %v, want something with %q", got, want)
	}
}

// memory is a store for one goroutine at a time.
type memory struct {
	data    map[string][]byte
	written map[string]time.Time
	class   string                        // of all objects
	classes map[string]string             // by folder; overrides class
	lax     bool                          // it ignores conditions
	before  func(call, name string) error // may be nil
}

func (m *memory) copyFrom(other *memory) {
	maps.Copy(m.data, other.data)
	maps.Copy(m.written, other.written)
}

func (m *memory) call(call, name string) error {
	if m.before == nil {
		return nil
	}
	return m.before(call, name)
}

func (m *memory) tag(name string) string {
	if m.data[name] == nil {
		return store.Absent
	}
	return fmt.Sprintf("%x", md5.Sum(m.data[name]))
}

func (m *memory) Path(name string) string { return path.Join("memory", name) }

func (m *memory) List(_ context.Context, folder string) (objects []store.Object, folders []string, err error) {
	err = m.call("list", folder)
	for _, name := range slices.Sorted(maps.Keys(m.data)) {
		if dir, base, _ := strings.Cut(name, "/"); dir == folder {
			objects = append(objects, store.Object{Name: base, Size: int64(len(m.data[name])), Tag: m.tag(name), Written: m.written[name], Class: cmp.Or(m.classes[strings.Split(name, "/")[0]], m.class)})
		} else if folder == "" {
			folders = append(folders, dir)
		}
	}
	return objects, slices.Compact(folders), err
}

func (m *memory) Get(_ context.Context, name string) (io.ReadCloser, string, error) {
	if err := m.call("get", name); err != nil || m.data[name] == nil {
		return nil, "", cmp.Or(err, fs.ErrNotExist)
	}
	return io.NopCloser(bytes.NewReader(m.data[name])), m.tag(name), nil
}

func (m *memory) Put(_ context.Context, name string, data []byte, replaces string) (string, error) {
	if err := m.call("put", name); err != nil {
		return "", err
	}
	if !m.lax && replaces != store.Any && replaces != m.tag(name) {
		return "", store.ErrChanged
	}
	m.data[name], m.written[name] = slices.Clone(data), time.Now()
	return m.tag(name), nil
}

func (m *memory) Delete(_ context.Context, name string) error {
	err := m.call("delete", name)
	if err == nil {
		delete(m.data, name)
	}
	return err
}

// A rig is a store, and the files of a server that a test replaces. Its time is virtual.
type rig struct {
	*testing.T
	store  store.Store
	memory *memory // nil for a directory
	opt    Options
}

func inMemory(t *testing.T, test func(*rig)) {
	testutil.VirtualTime(t, func(t *testing.T) {
		m := &memory{data: map[string][]byte{}, written: map[string]time.Time{}}
		test(newRig(t, m, m))
	})
}

func inBoth(t *testing.T, test func(*rig)) {
	t.Parallel()
	t.Run("objects", func(t *testing.T) { inMemory(t, test) })
	t.Run("directory", func(t *testing.T) {
		testutil.VirtualTime(t, func(t *testing.T) { test(newRig(t, store.Dir(filepath.Join(t.TempDir(), "new")), nil)) })
	})
}

func newRig(t *testing.T, s store.Store, m *memory) *rig {
	r := &rig{t, s, m, Options{Unattended: true, Options: backup.Options{KeepFor: 7 * day, FS: vfs.OS, Fast: true,
		Srvr: func() (words.Srvr, error) { return words.Srvr{}, errors.New("no answer") }}}}
	r.opt.Memory.Available = func() int64 { return 1 << 40 } // asking the system takes longer than a small backup
	r.serve(early)
	return r
}

// States of servers: a directory that Apache's server has written, and some of its files.
const (
	early  = "rolled-standalone snapshot.0 snapshot.d snapshot.1f log.1 log.f" // ends at 0x20
	middle = early + " log.21"                                                 // at 0x30
	late   = middle + " snapshot.2f log.31"                                    // at 0x43
	purged = "rolled-standalone snapshot.42 log.31 log.44"                     // from 0x42 to 0x52
	other  = "legacy-nodigest snapshot.0 log.1"                                // ends before 0x20
)

func (r *rig) serve(state string) {
	names := strings.Fields(state)
	r.opt.DataDir = r.TempDir()
	for _, name := range names[1:] {
		data, err := os.ReadFile(filepath.Join("../../../data/storage/testdata", names[0], "data/version-2", name))
		must(r.T, err)
		to := filepath.Join(r.opt.DataDir, name)
		must(r.T, errors.Join(os.WriteFile(to, data, 0o600), os.Chtimes(to, time.Now(), time.Now())))
	}
}

func (r *rig) try() (Report, error) { return Run(r.Context(), r.store, r.opt) }

// runAfter makes a run after a pause, and checks which chains there are then.
func (r *rig) runAfter(pause time.Duration, want string) Report {
	r.Helper()
	testutil.SkipTime(r.T, pause)
	report, err := r.try()
	must(r.T, err)
	r.wantChains(want)
	return report
}

func (r *rig) chains() []*chain {
	all, _, err := list(r.Context(), r.store)
	must(r.T, err)
	return all
}

func (r *rig) wantChains(want string) {
	r.Helper()
	var numbers []string
	for _, c := range r.chains() {
		numbers = append(numbers, fmt.Sprint(c.number))
	}
	if got := strings.Join(numbers, " "); got != want {
		r.Fatalf("the store has the chains %q, want %q", got, want)
	}
}

func (r *rig) source() *Source { return &Source{Name: r.store.Path(""), store: r.store} }

// restored returns the zxid of the tree that a restore to a moment builds.
func (r *rig) restored(at string) (string, error) {
	m := r.moment(at)
	files, err := r.source().Open(r.Context(), m, m)
	if err != nil {
		return "", err
	}
	state, err := files.Tree(r.Context(), m)
	if err != nil {
		return "", err
	}
	defer state.Close()
	return state.Zxid.String(), nil
}

func (r *rig) wantRestored(at string, want ...string) {
	r.Helper()
	if got, err := r.restored(at); !slices.Contains(want, got) {
		r.Fatalf("a restore to %s gives %q, %v; want %s", at, got, err, want)
	}
}

func (r *rig) moment(text string) (m past.Moment) {
	must(r.T, m.Set(text))
	return m
}

// spoil changes a byte of the first object of c with this prefix, or removes the object.
func (r *rig) spoil(c *chain, prefix string, remove bool) {
	names := slices.Sorted(maps.Keys(c.objects))
	name := names[slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, prefix) })]
	var b bytes.Buffer
	must(r.T, c.read(r.Context(), name, &b))
	b.Bytes()[100] ^= 1
	_, err := r.store.Put(r.Context(), c.key(name), b.Bytes(), store.Any)
	if must(r.T, err); remove {
		must(r.T, r.store.Delete(r.Context(), c.key(name)))
	}
}
