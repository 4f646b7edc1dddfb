// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/datadir"
)

// withMounts returns the root of a container. A mount is DIR or DIR:TYPE.
func withMounts(t *testing.T, mounts string) string {
	if runtime.GOOS == "windows" {
		t.Skip("the places are those of Linux")
	}
	root, table := t.TempDir(), ""
	for _, mount := range strings.Fields(mounts) {
		parts := strings.Split(mount+":ext4", ":")
		table += fmt.Sprintf("36 35 98:0 / %s rw - %s none rw\n", parts[0], parts[1])
	}
	put(t, root+"/proc/self/mountinfo", table)
	return root
}

// standalone returns the setup of a new container, and the directories of its server.
func standalone(t *testing.T, root, env string) (*Setup, *config.Config) {
	s, err := read(append([]string{"ZOO_CONF_DIR=" + t.TempDir()}, strings.Fields(env)...), root)
	if err != nil {
		t.Fatal(err)
	}
	keys := config.ParseKeys(configuration(s.Get))
	return s, &config.Config{DataDir: keys["dataDir"], DataLogDir: keys["dataLogDir"], Ensemble: config.Ensemble{Members: &quorum.Config{}}}
}

func TestLostLogs(t *testing.T) {
	const data, logs = "/var/lib/zookeeper/data", "/var/lib/zookeeper/log"
	// The note has the two directories of the last start. In other, a path has its files after a colon.
	for name, tc := range map[string]struct{ env, dir, snapshots, note, other, want string }{
		"Confluent's log volume":   {dir: data, snapshots: "0", note: data + " " + logs, want: "were in " + logs},
		"with a later snapshot":    {dir: data, snapshots: "5", note: data + " " + logs, want: "remove " + data + "/.paddock.server and set ZOO_DATA_LOG_DIR=" + data},
		"after Apache's server":    {dir: data, snapshots: "0", want: "snapshot, set ZOO_DATA_LOG_DIR=" + data},
		"bitnami's log volume":     {dir: "/bitnami/zookeeper/data", snapshots: "0", want: "were in /bitnami/zookeeper/dataLog"},
		"a volume at /data":        {dir: "/data/data", snapshots: "0 5", want: "set ZOO_DATA_LOG_DIR=/data/data"},
		"that has purged":          {dir: data, snapshots: "5 9", want: "were in " + logs},
		"a changed variable":       {env: "ZOO_DATA_LOG_DIR=/data", dir: "/data", snapshots: "0", note: "/data /datalog", want: "were in /datalog"},
		"logs at an unusual place": {env: "ZOO_DATA_LOG_DIR=/data", dir: "/data", snapshots: "0", note: "/data /wal", other: "/wal:log.1", want: "were in /wal"},
		"another used directory":   {dir: "/data", snapshots: "0", note: "/data /wal", other: "/datalog:.x", want: "were in /wal"},

		"as advised":            {env: "ZOO_DATA_LOG_DIR=" + data, dir: data, snapshots: "0"},
		"a failed first start":  {dir: data, snapshots: "0", other: data + ":../paddock.lock"},
		"a lone snapshot":       {dir: data, snapshots: "5"},
		"never a write":         {dir: data, snapshots: "0", note: data + " " + data},
		"nor at bitnami's":      {dir: "/bitnami/zookeeper/data", snapshots: "0", note: "/bitnami/zookeeper/data /bitnami/zookeeper/data"},
		"a leader's snapshot":   {dir: "/data", snapshots: "0 100000005", note: "/data /datalog", other: "/datalog:.x"},
		"no logs to take along": {env: "ZOO_DATA_LOG_DIR=/data", dir: "/data", snapshots: "5", note: "/data /datalog", other: "/datalog:.x"},
		"the logs were moved":   {env: "ZOO_DATA_LOG_DIR=/data", dir: "/data", snapshots: "0", note: "/data /datalog", other: "/data:log.1"},
		"another mount point":   {dir: "/data/data", snapshots: "0", note: data + " " + logs, other: "/data/log:.x"},
		"an emptied server":     {dir: data, note: data + " " + logs},
	} {
		root := withMounts(t, tc.dir)
		for _, zxid := range strings.Fields(tc.snapshots) {
			put(t, root+tc.dir+"/version-2/snapshot."+zxid, "")
		}
		if dataDir, logDir, ok := strings.Cut(tc.note, " "); ok {
			put(t, root+tc.dir+"/.paddock.server", fmt.Sprintf(`{"dataDir": %q, "dataLogDir": %q}`, dataDir, logDir))
		}
		if tc.other != "" {
			put(t, root+strings.Replace(tc.other, ":", "/version-2/", 1), "")
		}
		s, cfg := standalone(t, root, tc.env)
		if err := s.Check(cfg); tc.want == "" && err != nil || tc.want != "" && !(errors.Is(err, datadir.ErrLost) && strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%s: got %v, want %q", name, err, tc.want)
		}
	}
}

func TestStandaloneRecord(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, tc := range map[string]struct {
		mounts, file      string
		writable, refused bool
	}{
		"a log":                 {"/record /data", "/datalog/version-2/log.1", true, true},
		"a restored backup":     {"/:tmpfs /record /data", "/data/version-2/snapshot.5", true, true},
		"never a write":         {"/record /data", "/data/version-2/snapshot.0", true, false},
		"data in memory":        {"/record /data:tmpfs", "/datalog/version-2/log.1", true, false},
		"below such a one":      {"/:tmpfs /record", "/datalog/version-2/log.1", true, false},
		"the container's layer": {"/:overlay /record", "/datalog/version-2/log.1", true, false},
		"no place":              {"/record /data", "/datalog/version-2/log.1", false, false},
	} {
		root := withMounts(t, tc.mounts)
		if put(t, root+tc.file, ""); tc.writable {
			put(t, root+datadir.RecordDir+"other", "")
		}
		s, cfg := standalone(t, root, "")
		s.RecordServed(ended, cfg)
		if _, err := os.Stat(datadir.Served.Beside(s.confDir())); (err == nil) == tc.writable {
			t.Errorf("%s: the record beside zoo.cfg: %v", name, err)
		}
		if s, cfg = standalone(t, root, ""); s.Check(cfg) != nil || s.Bootstrapped() {
			t.Errorf("%s: the record changes a start with data", name)
		}
		if err := os.Remove(root + tc.file); err != nil {
			t.Fatal(err)
		}
		if err := s.Check(cfg); errors.Is(err, datadir.ErrLost) != tc.refused || tc.refused && !strings.HasSuffix(err.Error(), "remove "+root+"/record/served, or the container together with that volume") {
			t.Errorf("%s: without data: %v", name, err)
		}
	}
}

func TestAnonymousVolumes(t *testing.T) {
	const port, points = "ZOOKEEPER_CLIENT_PORT=2181", datadir.ConfluentData + " " + datadir.ConfluentLogs
	for name, tc := range map[string]struct{ env, mounts, dirs, want string }{
		"below a mount":          {port, datadir.ConfluentDir, points, "refusal"},
		"with other variables":   {"", datadir.ConfluentDir, points, "refusal"},
		"as advised":             {port + " ZOO_DATA_DIR=" + datadir.ConfluentData, datadir.ConfluentDir, points, ""},
		"they are passed on":     {port, datadir.ConfluentDir + " " + points, points, ""},
		"a new directory":        {port, datadir.ConfluentDir, "", ""},
		"a new volume":           {port, datadir.ConfluentDir, points + " " + datadir.NewVolumeMark, ""},
		"a second start":         {port, datadir.ConfluentDir, points + " " + datadir.ConfluentData + "/version-2", ""},
		"in a pod":               {port + " KUBERNETES_SERVICE_HOST=k", datadir.ConfluentDir, points, ""},
		"no mount":               {port, "/data", points, "warning"},
		"only TLS":               {"ZOOKEEPER_SECURE_CLIENT_PORT=2182", "/data", points, "warning"},
		"no mount, second start": {port, "/data", points + " /data/myid", ""},
		"a named directory":      {port + " ZOO_DATA_DIR=/data", "/data", points, ""},
		"a default start":        {"", "/data", points, ""},
	} {
		root := withMounts(t, tc.mounts)
		for _, dir := range strings.Fields(tc.dirs) {
			if err := os.MkdirAll(root+dir, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		s, _ := standalone(t, root, tc.env)
		err := s.checkVolumes()
		if errors.Is(err, datadir.ErrLost) != (tc.want == "refusal") || (len(s.Warnings) > 0) != (tc.want == "warning") {
			t.Errorf("%s: got %v and the warnings %q, want %q", name, err, s.Warnings, tc.want)
		}
	}
}
