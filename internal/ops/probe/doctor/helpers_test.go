// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

// Print is output.Doctor. That package imports this one, so print_test.go sets it from outside.
var Print func(w io.Writer, r *Report, asJSON bool) error

// disk is the real file system with a chosen size and speed, so that no result depends on the machine.
type disk struct {
	vfs.FS
	free  int64
	flush func() error
}

func goodDisk() disk { return disk{vfs.OS, 1 << 40, func() error { return nil }} }

func (d disk) Free(string) (int64, error) { return d.free, nil }
func (d disk) SyncDir(string) error       { return nil }

func (d disk) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return diskFile{f, d.flush}, nil
}

type diskFile struct {
	vfs.File
	flush func() error
}

func (f diskFile) Sync() error     { return nil }
func (f diskFile) Datasync() error { return f.flush() }

// clinic runs the doctor on a machine named zk1. The names zk1 to zk9 resolve, but no packet goes to them.
type clinic struct {
	t *testing.T
	Options
	machine
}

func newClinic(t *testing.T, skip ...string) *clinic {
	return &clinic{t, Options{Client: words.Client{Timeout: servertest.Patience}, Skip: skip}, machine{
		fs: goodDisk(), now: time.Now, memory: func() int64 { return 1 << 40 },
		dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
			if !strings.HasPrefix(addr, "127.0.0.1:") {
				return nil, errNoRoute
			}
			return testnet.NetDial(t)(ctx, network, addr)
		},
		lookup: func(_ context.Context, _, host string) ([]netip.Addr, error) {
			ip, err := netip.ParseAddr(strings.NewReplacer("zk", "192.0.2.", "debian", "127.0.1.1").Replace(host))
			if err != nil {
				return nil, err
			}
			return []netip.Addr{ip}, nil
		},
		reverse:    func(context.Context, string) ([]string, error) { return nil, nil },
		interfaces: func() ([]net.Addr, error) { return []net.Addr{&net.IPNet{IP: net.IPv4(192, 0, 2, 1)}}, nil },
	}}
}

var errNoRoute = errors.New("no route")

// offline returns a clinic without a network, for files whose ports the test does not own.
func offline(t *testing.T) *clinic {
	c := newClinic(t, "server", "peers")
	c.dial = func(context.Context, string, string) (net.Conn, error) { return nil, errNoRoute }
	return c
}

// run examines targets, which are files and addresses with commas between them.
func (c *clinic) run(ctx context.Context, targets string) (*Report, error) {
	opt := c.Options
	for target := range strings.SplitSeq(targets, ",") {
		if strings.HasSuffix(target, ".cfg") {
			opt.Files = append(opt.Files, target)
		} else {
			opt.Addrs = append(opt.Addrs, target)
		}
	}
	return examine(ctx, opt, c.machine)
}

// finds checks that the findings are exactly those of want, as patterns for "level check server: problem".
// It returns the text of the report.
func (c *clinic) finds(targets string, want ...string) string {
	c.t.Helper()
	r, err := c.run(c.t.Context(), targets)
	must(c.t, err)
	ok := len(r.Findings) == len(want)
	for i, f := range r.Findings {
		line := fmt.Sprintf("%s %s %s: %s", f.Level, f.Check, f.Server, f.Problem)
		ok = ok && f.Advice != "" && regexp.MustCompile("^"+want[i]).MatchString(line)
	}
	var text strings.Builder
	must(c.t, Print(&text, r, false))
	if !ok {
		c.t.Errorf("want the findings %q, got:\n%s", want, &text)
	}
	return text.String()
}

func has(t *testing.T, text, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("no match for %q in:\n%s", pattern, text)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// apachesWords makes the doctor treat paddock's clients and clock as it treats Apache's.
const apachesWords = "4lw.commands.whitelist=conf,cons,hash,mntr,wchc,wchs"

func options(settings ...string) servertest.Options {
	opt := servertest.Options{Settings: words.Pairs("preAllocSize=64\n"+strings.Join(settings, "\n"), "\n", "=")}
	opt.Hooks.FS = goodDisk()
	return opt
}

func files(e *servertest.Ensemble) string {
	var all []string
	for _, s := range e.Servers {
		all = append(all, s.ConfigFile())
	}
	return strings.Join(all, ",")
}

func connect(t *testing.T, addr string) *zk.Client {
	t.Helper()
	return servertest.Connect(t, addr, zk.WithSessionTimeout(servertest.Patience))
}

func create(t *testing.T, c *zk.Client, n int, prefix string, size int, flags zk.CreateFlags) {
	t.Helper()
	for i := range n {
		_, err := c.Create(t.Context(), fmt.Sprint(prefix, i), make([]byte, size), zk.OpenACL, flags)
		must(t, err)
	}
}

func write(t *testing.T, name, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(name), 0o755))
	must(t, os.WriteFile(name, []byte(text), 0o644))
}

func read(t testing.TB, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	must(t, err)
	return string(b)
}

// writeConfig writes dir/zoo.cfg for the data in dir. Spaces separate the further lines.
// It sets admin.operators, because the recorded trees have closed znodes below an open root.
func writeConfig(t *testing.T, dir, lines string) string {
	file := filepath.Join(dir, "zoo.cfg")
	write(t, file, "dataDir="+filepath.ToSlash(dir)+strings.ReplaceAll(" clientPort=2181 initLimit=5 syncLimit=2 "+lines+" admin.operatorsOnly=true", " ", "\n"))
	return file
}
