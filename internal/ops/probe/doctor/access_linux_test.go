// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"os"
	"os/exec"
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
		"zoo.cfg":                {"config .* cannot access", "setfacl -P -m u:65534:r @/zoo.cfg\n"},
		"paddock.lock":           {"config .* cannot access", "chown -hR 65534 @/paddock.lock\n"},
		"version-2/notes":        {"server .* does not respond", "systemctl start paddock"},
		"myid":                   {"config .* cannot access", "chown -hR 65534 @/myid\n"},
		"tls/key":                {"certificates .* cannot access", "setfacl -P -m u:65534:r @/tls/key\n"},
		"tls":                    {"certificates .* cannot access", "@/tls belongs to user 0 and has mode 0700"},
		"log":                    {"config .* cannot write its log", "Set log.file"},
		"version-2/currentEpoch": {"disk .* cannot read currentEpoch", "chown -hR 65534 @/version-2\n"},
		"txlog":                  {"disk .* cannot access", "@/txlog belongs to user 0 and has mode 0700"},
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

// This test must not be parallel either.
func TestCommandsSpareLinksAndSharedDirectories(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const root, nobody = 0, 65534
	const owned = "chown 65534 home/data; "
	const linkedLog = owned + "mkdir -p archive/log; chown 65534 archive/log; chmod 700 archive; " +
		"ln -s $PWD/archive/log live; echo dataLogDir=$PWD/live >>zoo.cfg"
	const groupWritable = "chown 1234:4321 home/data; chmod 775 home/data; "
	const uncertain = "Check which user runs the server.* read and write the data directories"
	for name, tc := range map[string]struct {
		caller      int
		setup, want string
	}{
		"link": {root, owned + "mkdir etc; ln -s ../../etc home/data/version-2",
			"version-2 resolves to @/etc, which belongs to user 0 and has mode 0755"},
		"link above": {root, owned + "mkdir home/data/version-2; mv home real; ln -s real home",
			"resolves to @/real/data/version-2, which belongs to user 0"},
		"shared":           {nobody, "mkdir home/data/mysql", "@/home/data belongs to user 0 and has mode 0755"},
		"shared with data": {nobody, "mkdir home/data/mysql home/data/version-2", "run: chown -hR 65534 @/home/data/version-2\n"},
		"exclusive": {nobody, "mkdir home/data/version-2; touch home/data/zookeeper_server.pid",
			"start it. As root, run: chown -hR 65534 @/home/data\n"},
		"another user's logs": {root,
			owned + "install -d -o 1234 logs logs/version-2; echo dataLogDir=$PWD/logs >>zoo.cfg",
			"If no other program keeps files in @/logs, then as root, run: chown -hR 65534 @/logs\n"},
		"written through the group": {root,
			groupWritable + "install -d -o 4321 -g 4321 home/data/version-2", uncertain},
		"only version-2 is the server's": {nobody, owned + "install -d -o 4321 home/data/version-2", uncertain},
		"only the lock is the server's": {root,
			groupWritable + "install -o 4321 -m 600 /dev/null home/data/paddock.lock", uncertain},
		"only the logs are the server's": {root,
			groupWritable + "install -d -o 4321 logs/version-2; echo dataLogDir=$PWD/logs >>zoo.cfg", uncertain},
		"root shares it with a group": {nobody, "install -d -g 4321 -m 775 home/data/version-2", uncertain},
		"caller owns version-2": {nobody,
			"chown 1234 home/data; chmod 777 home/data; install -d -o 65534 home/data/version-2", "Start each"},
		"wrong mode":       {nobody, "mkdir -m 500 home/data/version-2; chown -R 65534 home/data", "user 65534 and has mode 0500"},
		"another user's":   {nobody, "install -d -o 1234 home/data/version-2 home/data/mysql", "belongs to user 1234"},
		"missing":          {nobody, "rmdir home/data", "run: mkdir -p @/home/data && chown -h 65534 @/home/data\n"},
		"closed parent":    {nobody, owned + "chmod 700 home", "@/home belongs to user 0 and has mode 0700"},
		"above a target":   {nobody, linkedLog, "@/archive belongs to user 0 and has mode 0700"},
		"the same as root": {root, linkedLog, "@/archive belongs to user 0 and has mode 0700"},
		"unknown user":     {root, ":", "Start each .* @/home/data belongs to user 0 and has mode 0755"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			write(t, dir+"/zoo.cfg", "clientPort=2181\nadmin.operatorsOnly=true\ndataDir="+dir+"/home/data\n")
			setup := exec.Command("sh", "-ec", "umask 022; chmod 755 . ..; mkdir -p home/data; "+tc.setup)
			setup.Dir = dir
			must(t, setup.Run())
			must(t, syscall.Seteuid(tc.caller))
			defer func() { must(t, syscall.Seteuid(root)) }()
			c := offline(t)
			c.Skip = nil
			text := c.finds(dir+"/zoo.cfg", "error")
			has(t, text, strings.ReplaceAll(tc.want, "@", dir))
			if got, want := strings.Count(text, "run: "), strings.Count(tc.want, "run: "); got != want {
				t.Errorf("got %d commands, want %d:\n%s", got, want, text)
			}
		})
	}
}
