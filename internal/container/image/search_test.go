// SPDX-License-Identifier: Apache-2.0

package image

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/test/testutil"
)

func TestSearchOfVolumes(t *testing.T) {
	const (
		old    = "/opt/zookeeper-3.4.13/data"
		tree   = "/version-2/snapshot.5"
		log    = "/version-2/log.1"
		chart  = "ZOO_DATA_DIR=/bitnami/zookeeper/data ZOO_DATA_LOG_DIR=/bitnami/zookeeper/data"
		choice = "set ZOO_DATA_DIR=" + old + " if the files belong to this server, or ZOO_DATA_DIR=/data to start without them"
	)
	for name, tc := range map[string]struct{ env, mounts, files, want string }{
		"an unknown image":                {"", "/data " + old, old + tree + " " + old + log, choice},
		"they are this server's":          {"ZOO_DATA_DIR=" + old, "/data " + old, old + tree + " " + old + log, ""},
		"logs, after a member has waited": {"ZOO_DATA_DIR=" + old, "/data " + old, old + log + " /data/version-2/snapshot.0", ""},
		"they are another's":              {"ZOO_DATA_DIR=/data", "/data " + old, old + tree + " " + old + log, ""},
		"a young server of 3.4":           {"", old, old + log, choice},
		"only version-2":                  {"", old + "/version-2", old + tree, choice},
		"deep in a volume":                {"", "/mnt", "/mnt/a/b/c/d" + tree, "set ZOO_DATA_DIR=/mnt/a/b/c/d if"},
		"snapshots come first":            {"", "/mnt", "/mnt/a" + log + " /mnt/b" + tree, "set ZOO_DATA_DIR=/mnt/b if"},
		"and then their logs":             {"ZOO_DATA_DIR=/mnt/b", "/mnt", "/mnt/a" + log + " /mnt/b" + tree, "set ZOO_DATA_LOG_DIR=/mnt/a if"},
		"too deep":                        {"", "/data", "/data/zookeeper/data" + tree, "set ZOO_DATA_DIR=/data/zookeeper/data, or remove"},
		"too high":                        {"", "/var/lib/zookeeper", "/var/lib/zookeeper" + tree, "set ZOO_DATA_DIR=/var/lib/zookeeper,"},
		"a level down":                    {"", "/bitnami/zookeeper", "/bitnami/zookeeper/zookeeper/data" + tree, "=/bitnami/zookeeper/zookeeper/data,"},
		"a level up, with an id":          {"", "/bitnami", "/bitnami/data" + tree + " /bitnami/zookeeper/data/myid", "set ZOO_DATA_DIR=/bitnami/data,"},
		"below /datalog":                  {"", "/datalog", "/datalog/data" + tree, "set ZOO_DATA_DIR=/datalog/data,"},
		"logs too deep":                   {"", "/datalog", "/data" + tree + " /datalog/log" + log, "set ZOO_DATA_LOG_DIR=/datalog/log,"},
		"a manifest beside the data":      {"", old, old + tree + " " + old + "/backup.json", choice},
		"a claim of another chart":        {chart, "/bitnami/zookeeper", "/bitnami/zookeeper" + tree, "set ZOO_DATA_DIR=/bitnami/zookeeper,"},

		"servers share a volume":  {"ZOO_DATA_DIR=/data/2 ZOO_DATA_LOG_DIR=/data/2", "/data", "/data/1" + tree + " /data/1" + log, ""},
		"the chart's other mount": {chart, "/bitnami/zookeeper /old", "/old" + tree, ""},
		"a restore":               {"ZOO_RESTORE_FROM=/mnt/copy", "/mnt", "/mnt/copy" + tree, ""},
		"backups":                 {"", "/backup", "/backup/zk/000001/snapshot.5 /backup/zk/000001/backup.json", ""},
		"emptied as in Recover":   {"", "/data /datalog", "/data/myid /data/old/snapshot.5 /datalog/old/log.1", ""},
		"replaced data":           {"", "/data", "/data/.paddock.kept/1" + tree, ""},
		"a copy beside the data":  {"", "/mnt", "/data" + tree + " /datalog" + log + " /mnt" + tree, ""},
		"on no volume":            {"", "/", "/srv" + tree, ""},
		"a mounted file":          {"", "/etc/hosts", "/etc/hosts", ""},
	} {
		t.Run(name, func(t *testing.T) {
			root := withMounts(t, tc.mounts)
			for _, file := range strings.Fields(tc.files) {
				put(t, root+file, "")
			}
			s, cfg := standalone(t, root, tc.env)
			var warnings strings.Builder
			err := s.checkVolumes()
			if err == nil {
				facts := s.AwaitFacts(t.Context(), cfg, slog.New(slog.NewTextHandler(&warnings, nil)))
				err = datadir.Decide(facts, cfg.Start()).LaunchErr()
			}
			if (err == nil) != (tc.want == "") || !strings.Contains(fmt.Sprint(err), tc.want) || warnings.Len() > 0 {
				t.Errorf("got %v and the warnings %q, want %q", err, &warnings, tc.want)
			}
		})
	}
}

// A member that waits writes zoo.cfg. Its restart must not take that file for a choice.
func TestOwnConfigurationDismissesNoFiles(t *testing.T) {
	root := withMounts(t, "/old")
	put(t, root+"/old/version-2/snapshot.5", "")
	s, cfg := standalone(t, root, "")
	put(t, ConfigFile(s.Get), configuration(s.Get))
	for env, want := range map[string]string{"": "/old", "ZOO_DATA_DIR=/old": "/old", "ZOO_DATA_DIR=/data": ""} {
		again, _ := standalone(t, root, env+" ZOO_CONF_DIR="+s.confDir())
		if got := again.Examine(cfg).Stray.Dir; got != want {
			t.Errorf("with %q: found %q, want %q", env, got, want)
		}
	}
}

func TestSearchLeavesADeadMount(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		revived, began := make(chan struct{}), time.Now()
		defer close(revived)
		places, unfinished := searchAll([]string{"/dead", "/live"}, func(volume string, found func(datadir.Place)) bool {
			found(datadir.Place{Dir: volume})
			if volume == "/dead" {
				<-revived
				found(datadir.Place{Dir: "/late"})
			}
			return true
		})
		if len(places) != 2 || !slices.Equal(unfinished, []string{"/dead"}) || time.Since(began) != searchTime {
			t.Errorf("after %v: found %v, and left %v", time.Since(began), places, unfinished)
		}
	})
}

func TestSearchLeavesALargeVolume(t *testing.T) {
	defer func(usual int) { searchDirs = usual }(searchDirs)
	searchDirs = 20
	root := withMounts(t, "/mnt")
	put(t, root+"/mnt/zk/version-2/snapshot.5", "")
	for i := range searchDirs {
		if err := os.MkdirAll(fmt.Sprintf("%s/mnt/%d/%d", root, i%10, i), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	s, _ := standalone(t, root, "")
	var dirs []string
	finished := s.searchVolume("/mnt", func(p datadir.Place) { dirs = append(dirs, p.Dir) })
	if finished || !slices.Equal(dirs, []string{"/mnt/zk"}) {
		t.Errorf("found %v, and finished: %t", dirs, finished)
	}
}

func TestSearchFollowsALinkedVersion2(t *testing.T) {
	root := withMounts(t, "/mnt")
	put(t, root+"/mnt/files/snapshot.5", "")
	if err := os.Symlink("files", root+"/mnt/version-2"); err != nil {
		t.Skip(err)
	}
	s, cfg := standalone(t, root, "")
	if got := s.Examine(cfg).Stray.Dir; got != "/mnt" {
		t.Errorf("found %q", got)
	}
}
