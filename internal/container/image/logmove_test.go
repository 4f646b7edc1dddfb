// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/vfs"
)

var onlyDataIsNamed = "/data::/docker/volumes/zk/_data /datalog::/docker/volumes/" + strings.Repeat("5e", 32) + "/_data"

// migrated returns the root of a container whose earlier image has logged to /datalog.
func migrated(t *testing.T, mounts string) string {
	root := withMounts(t, mounts)
	put(t, root+"/data/version-2/snapshot.0", "")
	put(t, root+"/datalog/version-2/log.1", "writes")
	return root
}

// keepLogs calls KeepLogs as a start does. It returns the log directory in zoo.cfg, and what was logged.
func keepLogs(ctx context.Context, t *testing.T, root, env string) (logDir, logged string, err error) {
	s, cfg := standalone(t, root, env)
	s.wrote = true
	put(t, ConfigFile(s.Get), configuration(s.Get))
	cfg.Given = map[string]config.Given{"dataLogDir": {Origin: config.Origin{File: ConfigFile(s.Get)}}}
	var out strings.Builder
	err = s.KeepLogs(ctx, cfg, slog.New(slog.NewTextHandler(&out, nil)))
	keys, readErr := config.ReadKeys(ConfigFile(s.Get))
	if readErr != nil || keys["dataLogDir"] != cfg.DataLogDir {
		t.Errorf("zoo.cfg has %q and the server %q: %v", keys["dataLogDir"], cfg.DataLogDir, readErr)
	}
	return cfg.DataLogDir, out.String(), err
}

func TestKeepLogs(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	const warning = "would lose the data in /datalog"
	for name, tc := range map[string]struct {
		ctx                       context.Context
		mounts, env, want, logged string
	}{
		"a migrated container": {t.Context(), onlyDataIsNamed, "", "/data", "set ZOO_DATA_LOG_DIR=/data"},
		"a variable":           {t.Context(), onlyDataIsNamed, "ZOO_DATA_LOG_DIR=/datalog", "/datalog", warning},
		"a key":                {t.Context(), onlyDataIsNamed, "ZOO_CFG_EXTRA=dataLogDir=/datalog", "/datalog", warning},
		"the copy fails":       {ended, onlyDataIsNamed, "", "/datalog", warning},
		"version-2 lasts":      {t.Context(), onlyDataIsNamed + " /datalog/version-2", "", "/datalog", ""},
		"both volumes last":    {t.Context(), "/data /datalog", "", "/datalog", ""},
	} {
		root := migrated(t, tc.mounts)
		written := time.Unix(1000, 0)
		if err := os.Chtimes(root+"/datalog/version-2/log.1", written, written); err != nil {
			t.Fatal(err)
		}
		dir, logged, err := keepLogs(tc.ctx, t, root, tc.env)
		loggedRight := strings.Contains(logged, tc.logged) && (logged == "") == (tc.logged == "")
		if err != nil || dir != tc.want || !loggedRight {
			t.Errorf("%s: the logs go to %s, with the error %v and the log %q", name, dir, err, logged)
		}
		if log, err := os.Stat(root + tc.want + "/version-2/log.1"); err != nil || !log.ModTime().Equal(written) {
			t.Errorf("%s: the log is missing, or has another time: %v", name, err)
		}
		s, cfg := standalone(t, root, tc.env)
		if err := launch(s, cfg); err != nil || cfg.DataLogDir != tc.want || s.logMove().Interrupted() {
			t.Errorf("%s: the next container logs to %s, with the error %v", name, cfg.DataLogDir, err)
		}
	}
}

func TestKeepLogsSparesARunningServer(t *testing.T) {
	root := migrated(t, onlyDataIsNamed)
	unlock, err := dirlock.Lock(root + "/datalog")
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	if dir, _, err := keepLogs(t.Context(), t, root, ""); !errors.Is(err, dirlock.ErrInUse) || dir != "/datalog" {
		t.Errorf("the logs go to %s, with the error %v", dir, err)
	}
}

func TestStartResumesAMove(t *testing.T) {
	root := migrated(t, onlyDataIsNamed)
	for _, name := range []string{"log.1", "tmp-move.complete"} {
		put(t, root+"/data/version-2/"+name, "writes")
	}
	s, _ := standalone(t, root, "")
	if err := s.resumeMove(); err != nil || s.Get("ZOO_DATA_LOG_DIR") != "/data" || s.hasLogs("/datalog") {
		t.Errorf("the logs go to %s, with the error %v", s.Get("ZOO_DATA_LOG_DIR"), err)
	}
}

func TestUnusedRestoreIsNew(t *testing.T) {
	for name, tc := range map[string]struct{ mounts, since, want string }{
		"the only volume":             {onlyDataIsNamed, "", "/data"},
		"a new volume for the logs":   {"/data /datalog", "", "/datalog"},
		"paddock has served it":       {onlyDataIsNamed, ".paddock.server", ""},
		"a member has served it":      {onlyDataIsNamed, "version-2/currentEpoch", ""},
		"Apache has started on it":    {onlyDataIsNamed, "version-2/snapshot.5", ""},
		"a server has saved new data": {onlyDataIsNamed, "version-2/snapshot.9", ""},
	} {
		root := withMounts(t, tc.mounts)
		put(t, root+"/data/version-2/snapshot.5", "")
		err := datadir.BeginHistory(vfs.OS, root+"/data/version-2", lineage.Exact(lineage.Restored, 5, 1))
		if tc.since != "" {
			later := time.Now().Add(time.Hour)
			err = errors.Join(err, os.Chtimes(put(t, root+"/data/"+tc.since, ""), later, later))
		}
		if err != nil {
			t.Fatal(err)
		}
		s, cfg := standalone(t, root, "")
		err = launch(s, cfg)
		if refused := tc.want == ""; (err != nil) != refused || !refused && cfg.DataLogDir != tc.want {
			t.Errorf("%s: the logs go to %s, with the error %v", name, cfg.DataLogDir, err)
		}
	}
}
