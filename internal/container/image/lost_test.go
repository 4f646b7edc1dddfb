// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/datadir"
)

// withMounts returns the root of a container. A mount is DIR, DIR:TYPE or DIR:TYPE:SOURCE.
func withMounts(t *testing.T, mounts string) string {
	if runtime.GOOS == "windows" {
		t.Skip("the places are those of Linux")
	}
	root, table := t.TempDir(), ""
	for _, mount := range strings.Fields(mounts) {
		parts := strings.Split(mount+"::", ":")
		table += fmt.Sprintf("36 35 98:0 %s %s rw - %s none rw\n", cmp.Or(parts[2], "/"), parts[0], cmp.Or(parts[1], "ext4"))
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

// launch returns the refusal that comes before a server is created.
func launch(s *Setup, cfg *config.Config) error {
	if err := s.Check(cfg); err != nil {
		return err
	}
	return datadir.Decide(s.inspect(cfg), cfg.Start()).LaunchErr()
}

func TestLostLogs(t *testing.T) {
	const data, logs = "/var/lib/zookeeper/data", "/var/lib/zookeeper/log"
	// The note has the two directories of the last start. In other, a path has its files after a colon.
	for name, tc := range map[string]struct{ env, dir, snapshots, note, other, want string }{
		"Confluent's log volume":   {dir: data, snapshots: "0", note: data + " " + logs, want: "were in " + logs},
		"with a later snapshot":    {dir: data, snapshots: "5", note: data + " " + logs, want: "set ZOO_DATA_LOG_DIR=" + data + " and ZOO_ACCEPT_LOSS=logs-"},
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
		if err := launch(s, cfg); tc.want == "" && err != nil || tc.want != "" && !(errors.Is(err, datadir.ErrLost) && strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%s: got %v, want %q", name, err, tc.want)
		}
	}
}

func TestAcceptedLossCountsOnce(t *testing.T) {
	for name, lastLogDir := range map[string]string{"a new volume": "/datalog", "another directory": "/wal"} {
		root := withMounts(t, "/data")
		check := func(env string) (*Setup, error) {
			s, cfg := standalone(t, root, env)
			return s, launch(s, cfg)
		}
		serveAndLoseLogs := func(at time.Time) {
			put(t, root+"/data/version-2/snapshot.5", "")
			put(t, root+"/data/.paddock.server", fmt.Sprintf(`{"dataDir": "/data", "dataLogDir": %q}`, lastLogDir))
			err := errors.Join(os.Chtimes(root+"/data/.paddock.server", at, at), os.RemoveAll(root+"/datalog"))
			if err != nil {
				t.Fatal(err)
			}
			if lastLogDir != "/datalog" {
				put(t, root+"/datalog/version-2/.x", "")
			}
		}
		serveAndLoseLogs(time.Unix(1000, 0))
		_, err := check("ZOO_ACCEPT_LOSS=true")
		remedy := regexp.MustCompile(`ZOO_ACCEPT_LOSS=[\w-]+`).FindString(fmt.Sprint(err))
		if remedy == "" {
			t.Fatalf("%s: the refusal names no variable: %v", name, err)
		}
		if s, err := check(remedy); err != nil || len(s.Warnings) != 1 {
			t.Errorf("%s: with %s: %v, and the warnings %q", name, remedy, err, s.Warnings)
		}
		if _, err := check(""); err != nil {
			t.Errorf("%s: the next start: %v", name, err)
		}
		serveAndLoseLogs(time.Unix(2000, 0))
		if _, err := check(remedy); err == nil {
			t.Errorf("%s: %s accepts a second loss", name, remedy)
		}
	}
}

func TestFirstStartWarnsOfVolumesWithoutAName(t *testing.T) {
	const named = "::/docker/volumes/zk_data/_data"
	anonymous := "::/docker/volumes/" + strings.Repeat("5e", 32) + "/_data"
	for name, tc := range map[string]struct{ mounts, file, want string }{
		"only the data has a name":  {mounts: "/data" + named + " /datalog" + anonymous},
		"only the logs have a name": {mounts: "/data" + anonymous + " /datalog" + named, want: "lose the data in /data:"},
		"no name":                   {mounts: "/data" + anonymous + " /datalog" + anonymous, want: "lose the data in /data and /datalog:"},
		"both have names":           {mounts: "/data" + named + " /datalog" + named + " /logs" + anonymous},
		"an unused volume":          {mounts: "/bitnami" + named + " /data" + anonymous + " /datalog" + anonymous},
		"a second start":            {mounts: "/data" + named + " /datalog" + anonymous, file: "/data/version-2/snapshot.0"},
	} {
		root := withMounts(t, tc.mounts)
		put(t, root+cmp.Or(tc.file, "/other"), "")
		s, _ := standalone(t, root, "")
		err := s.checkVolumes()
		warnings := strings.Join(s.Warnings, "\n")
		if err != nil || (warnings == "") != (tc.want == "") || !strings.Contains(warnings, tc.want) {
			t.Errorf("%s: got %v and the warnings %q, want %q", name, err, warnings, tc.want)
		}
	}
}

func TestLogsStayOnTheOnlyLastingVolume(t *testing.T) {
	id := strings.Repeat("5e", 32)
	named, anonymous := "::/docker/volumes/zk/_data", "::/docker/volumes/"+id+"/_data"
	onlyData := "/data" + named + " /datalog" + anonymous
	ofContainerd := "/data /datalog::/containerd/io.containerd.grpc.v1.cri/containers/" + id + "/volumes/" + id
	const snapshot, log = "/data/version-2/snapshot.0 ", "/version-2/log.1"
	for name, tc := range map[string]struct {
		mounts, env, files, lastLogDir, want string
		refused                              bool
	}{
		"a first start":          {mounts: onlyData, want: "/data"},
		"the next container":     {mounts: onlyData, files: snapshot + "/data" + log, want: "/data"},
		"the next, before a log": {mounts: onlyData, files: snapshot, lastLogDir: "/data", want: "/data"},
		"a pod":                  {mounts: ofContainerd, want: "/data"},
		"no volume for logs":     {mounts: "/:overlay /data", want: "/data"},
		"a directory of its own": {mounts: onlyData, env: "ZOO_DATA_DIR=/data/zk2", want: "/data/zk2"},

		"both have names":  {mounts: "/data" + named + " /datalog" + named, want: "/datalog"},
		"neither has one":  {mounts: "/data" + anonymous + " /datalog" + anonymous, want: "/datalog"},
		"no volumes":       {mounts: "/:overlay", want: "/datalog"},
		"no container":     {mounts: "/ /data", want: "/datalog"},
		"data in memory":   {mounts: "/data:tmpfs /datalog" + anonymous, want: "/datalog"},
		"a variable":       {mounts: onlyData, env: "ZOO_DATA_LOG_DIR=/datalog", want: "/datalog"},
		"a key":            {mounts: onlyData, env: "ZOO_CFG_EXTRA=dataLogDir=/wal", want: "/wal"},
		"logs in /datalog": {mounts: onlyData, files: snapshot + "/datalog" + log, want: "/datalog"},
		"lost logs":        {mounts: onlyData, files: snapshot, lastLogDir: "/datalog", want: "/datalog", refused: true},
		"Apache's, lost":   {mounts: onlyData, files: snapshot, want: "/datalog", refused: true},
	} {
		root := withMounts(t, tc.mounts)
		for _, file := range strings.Fields(tc.files) {
			put(t, root+file, "")
		}
		if tc.lastLogDir != "" {
			put(t, root+"/data/.paddock.server", fmt.Sprintf(`{"dataDir": "/data", "dataLogDir": %q}`, tc.lastLogDir))
		}
		s, cfg := standalone(t, root, tc.env)
		err := errors.Join(s.checkVolumes(), launch(s, cfg))
		if cfg.DataLogDir != tc.want || (err != nil) != tc.refused {
			t.Errorf("%s: the logs go to %s, want %s; error %v", name, cfg.DataLogDir, tc.want, err)
		}
	}
}

// A restored volume, or one of Apache's image, has no note of an earlier start.
func TestLogsOfAnotherServerAreNotLostTwice(t *testing.T) {
	root := withMounts(t, "/data /datalog::/docker/volumes/"+strings.Repeat("5e", 32)+"/_data")
	put(t, root+"/data/version-2/snapshot.5", "")
	s, cfg := standalone(t, root, "ZOO_ACCEPT_LOSS=logs")
	if err := launch(s, cfg); err != nil || cfg.DataLogDir != "/data" {
		t.Errorf("the logs go to %s, with the error %v", cfg.DataLogDir, err)
	}
}

func TestLogsAreNotLostTwice(t *testing.T) {
	root := withMounts(t, "/data /datalog::/docker/volumes/"+strings.Repeat("5e", 32)+"/_data")
	put(t, root+"/data/version-2/snapshot.5", "")
	put(t, root+"/data/.paddock.server", `{"dataDir": "/data", "dataLogDir": "/datalog"}`)
	refusal := launch(standalone(t, root, ""))
	s, cfg := standalone(t, root, regexp.MustCompile(`ZOO_ACCEPT_LOSS=[\w-]+`).FindString(fmt.Sprint(refusal)))
	if err := launch(s, cfg); err != nil || cfg.DataLogDir != "/data" || len(s.Warnings) != 1 {
		t.Errorf("the logs go to %s, with the warnings %q and the error %v", cfg.DataLogDir, s.Warnings, err)
	}
}

func TestEnsembleInMemoryOwesNoRecord(t *testing.T) {
	for mounts, want := range map[string]bool{
		"/record /data":       true,
		"/record /data:tmpfs": false,
		"/data:ext4:/var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/data": false,
		"/data:ext4:/var/lib/kubelet/pods/1/volumes/kubernetes.io~csi/data":       true,
	} {
		s, cfg := standalone(t, withMounts(t, mounts), "")
		cfg.Ensemble = config.Ensemble{MayBootstrap: true, Members: &quorum.Config{Members: []quorum.Member{{ID: 1}, {ID: 2}, {ID: 3}}}}
		if got := s.OwesRecord(cfg); got != want {
			t.Errorf("%s: it owes a record: %v", mounts, got)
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
		put(t, root+"/datalog/version-2/.x", "")
		s, cfg := standalone(t, root, "")
		s.RecordServed(ended, cfg)
		if _, err := os.Stat(datadir.Served.Beside(s.confDir())); (err == nil) == tc.writable {
			t.Errorf("%s: the record beside zoo.cfg: %v", name, err)
		}
		if s, cfg = standalone(t, root, ""); launch(s, cfg) != nil || s.Bootstrapped() {
			t.Errorf("%s: the record changes a start with data", name)
		}
		if err := os.Remove(root + tc.file); err != nil {
			t.Fatal(err)
		}
		if err := launch(s, cfg); errors.Is(err, datadir.ErrLost) != tc.refused || tc.refused &&
			!strings.HasSuffix(err.Error(),
				"remove "+root+"/record/served, or remove the container together with the volume that has that file") {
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
