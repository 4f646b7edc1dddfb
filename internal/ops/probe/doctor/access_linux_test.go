// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
)

func TestRootSeesWhatTheServerCannotAccess(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	ca := certtest.NewCA(t)
	keys := ca.Keys("ssl.", ca.Issue("own", certtest.Hosts("zk1")))
	for path, tc := range map[string]struct{ finding, advice string }{
		"zoo.cfg":                {"config .* cannot access", "chown 65534 @/zoo.cfg\n"},
		"paddock.lock":           {"config .* cannot access", "chown 65534 @/paddock.lock\n"},
		"version-2/notes":        {"server .* does not respond", "systemctl start paddock"},
		"myid":                   {"config .* cannot access", "chown 65534 @/myid\n"},
		"tls/key":                {"certificates .* cannot access", "chown 65534 @/tls/key\n"},
		"tls":                    {"certificates .* cannot access", "setfacl -m u:65534:rX @/tls\n"},
		"log":                    {"config .* cannot write its log", "Set log.file"},
		"version-2/currentEpoch": {"disk .* cannot read currentEpoch", "chown -RH 65534 @/version-2\n"},
		"txlog":                  {"disk .* cannot access", "chown -RH 65534 @/txlog\n"},
	} {
		t.Run(path, func(t *testing.T) {
			dir := t.TempDir()
			must(t, os.Chmod(filepath.Dir(dir), 0o755))
			for _, name := range []string{"paddock.lock", "version-2/notes", "myid", "log/old", "txlog/other", "version-2/currentEpoch"} {
				write(t, filepath.Join(dir, name), "0")
			}
			write(t, dir+"/tls/key", read(t, keys["ssl.keyStore.location"]))
			const lines = "dataLogDir=@/txlog log.toFile=true log.file=@/log/new secureClientPort=2281 ssl.clientAuth=none ssl.keyStore.location=@/tls/key"
			file := writeConfig(t, dir, strings.ReplaceAll(lines, "@", dir))
			must(t, filepath.WalkDir(dir, func(name string, _ os.DirEntry, _ error) error { return os.Chown(name, 65534, 65534) }))
			must(t, os.Chown(filepath.Join(dir, path), 0, 0))
			must(t, os.Chmod(filepath.Join(dir, path), 0o700))
			c := offline(t)
			c.Skip = nil
			has(t, c.finds(file, "error "+tc.finding), strings.ReplaceAll(tc.advice, "@", dir))
		})
	}
}

// An empty version-2 on the mount point could hide that the logs are missing.
// This test must not be parallel: it changes the user of the process.
func TestAdviceForUnmountedLogDisk(t *testing.T) {
	s := servertest.Start(t, options())
	create(t, connect(t, s.Addr()), 1, "/n", 1, 0)
	s.Stop()
	dir := t.TempDir()
	write(t, dir+"/version-2/snapshot.0", read(t, s.DataDir+"/version-2/snapshot.0"))
	must(t, os.Mkdir(dir+"/mount", 0o555))
	file := writeConfig(t, dir, "dataLogDir="+dir+"/mount")
	if os.Geteuid() == 0 {
		must(t, os.Chmod(filepath.Dir(dir), 0o755))
		must(t, syscall.Seteuid(65534))
		defer func() { must(t, syscall.Seteuid(0)) }()
	}
	r, err := offline(t).run(t.Context(), file)
	must(t, err)
	if len(r.Findings) == 0 || !strings.Contains(r.Findings[0].Advice, "mount") || strings.Contains(r.Findings[0].Advice, "mkdir") {
		t.Errorf("got %+v, want advice to mount the disk and create nothing", r.Findings)
	}
}
