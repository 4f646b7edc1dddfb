// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"context"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/duration"
	"paddock/internal/sys/vfs"
)

// This file gathers the facts of a container for datadir.Decide.

// rooted lets tests put the places of a container below a directory. It is only for reading.
type rooted struct {
	vfs.FS
	root string
}

func (r rooted) Stat(name string) (vfs.Info, error)      { return r.FS.Stat(r.root + name) }
func (r rooted) ReadDir(name string) ([]vfs.Info, error) { return r.FS.ReadDir(r.root + name) }

func (r rooted) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	return r.FS.OpenFile(r.root+name, flag, perm)
}

func (s *Setup) disk() vfs.FS { return rooted{vfs.OS, s.root} }

// checkVolumes returns an error if the server would pass over data. It runs before zoo.cfg and myid are written,
// since those files would make the wrong directory look like the right one. It adds to Warnings.
func (s *Setup) checkVolumes() error {
	own := s.ownKeys()
	fromEnv := DataDir(s.Get)
	data := filepath.Clean(cmp.Or(own["dataDir"], fromEnv))
	logs := filepath.Clean(cmp.Or(own["dataLogDir"], s.vars["ZOO_DATA_LOG_DIR"]))
	facts := datadir.Inspect(s.disk(), data, logs)
	facts.Container.OtherSnapshots, facts.Container.OtherLogs = s.findOthers(data, logs)
	facts.Container.Anonymous = s.findAnonymous()
	d := datadir.CheckVolumes(facts)
	if d.Case == datadir.MayReplaceConfluent {
		s.Warnings = append(s.Warnings, d.Problem+". "+d.Remedy)
	}
	if len(facts.Data.Snapshots) == 0 && !s.losesLogs(data, logs) { // KeepLogs warns of that at every start
		s.warnOfAnonymousVolumes(data, logs)
	}
	return d.Err
}

// acceptLoss gives up lost logs if ZOO_ACCEPT_LOSS has the code that a refusal has named. It then adds to Warnings.
// A restore that has never served has no logs to lose, and needs no code.
func (s *Setup) acceptLoss(cfg *config.Config) error {
	facts := s.inspect(cfg)
	if !facts.LacksLogs() {
		return nil
	}
	if datadir.IsUnusedRestore(s.root + cfg.DataDir) {
		return datadir.GiveUpLogs(s.root+cfg.DataDir, s.root+cfg.DataLogDir)
	}
	if s.vars["ZOO_ACCEPT_LOSS"] != facts.Container.LastStart.Code {
		return nil
	}
	if err := datadir.GiveUpLogs(s.root+cfg.DataDir, s.root+cfg.DataLogDir); err != nil {
		return err
	}
	s.Warnings = append(s.Warnings, "ZOO_ACCEPT_LOSS: discarded the writes since the last snapshot. "+
		"Remove the variable: its value applies only to this loss")
	return nil
}

// LacksLogs reports whether the start will refuse the server of cfg because its latest logs are missing.
func (s *Setup) LacksLogs(cfg *config.Config) bool { return s.inspect(cfg).LacksLogs() }

// inspect returns the facts about the directories of cfg, and about the data that they have had.
func (s *Setup) inspect(cfg *config.Config) datadir.Facts {
	facts := datadir.Inspect(s.disk(), cfg.DataDir, cfg.DataLogDir)
	facts.Container = datadir.Container{Bootstrapped: s.Bootstrapped(), Served: s.servedRecords()}
	facts.Container.LastStart = datadir.InspectLastStart(s.disk(), cfg.DataDir)
	facts.Container.LastStart.UsualLogDir = s.noLogs
	facts.Container.LastStart.Code = s.lastStartCode(cfg.DataDir)
	return facts
}

// lastStartCode returns datadir.LastStart.Code. It is the time of the note that each successful start writes.
func (s *Setup) lastStartCode(dataDir string) string {
	note, err := os.Stat(s.root + datadir.ServerNotePath(dataDir))
	if err != nil {
		return "logs"
	}
	return "logs-" + note.ModTime().UTC().Format("20060102T150405")
}

// Existing returns what is needed to examine the container that has the environment env and the configuration
// file. It returns nil if that file is not a container's.
func Existing(env func(string) string, file string) *Setup {
	if env == nil || !config.SameFile(ConfigFile(env), file) {
		return nil
	}
	s := &Setup{vars: map[string]string{}, given: map[string]source{}}
	for _, name := range []string{"ZOO_CONF_DIR", "ZOO_CFG_EXTRA", "ZOO_FOUNDED_CONFIGMAP", "KUBERNETES_SERVICE_HOST", RestoreFrom} {
		s.vars[name] = env(name)
	}
	for _, setting := range settings {
		s.given[setting.key] = source{env(setting.variable), setting.variable}
	}
	return s
}

// Examine returns the facts that the container's next start would find. It changes nothing, and does not ask Kubernetes.
func (s *Setup) Examine(cfg *config.Config) datadir.Container {
	facts := s.inspect(cfg)
	facts.Container.OtherSnapshots, facts.Container.OtherLogs = s.findOthers(cfg.DataDir, cfg.DataLogDir)
	s.findStrays(&facts)
	return facts.Container
}

// AwaitFacts returns the facts for the decision of a start. If the server of cfg could help to begin an ensemble,
// AwaitFacts first makes sure that this could be recorded. A pod's rights may come after the pod, so it tries until ctx ends.
func (s *Setup) AwaitFacts(ctx context.Context, cfg *config.Config, log *slog.Logger) datadir.Facts {
	facts := s.inspect(cfg)
	if unfinished := s.findStrays(&facts); len(unfinished) > 0 {
		log.Warn("the search for existing ZooKeeper data skipped parts of volumes that are too large, "+
			"too slow or unreadable by this user. If the server's data is there, set ZOO_DATA_DIR",
			"volumes", unfinished)
	}
	hasRecord := facts.Container.Bootstrapped || facts.Container.Served != ""
	mayBootstrap := cfg.Distributed() && cfg.Ensemble.MayBootstrap && !hasRecord
	if !mayBootstrap || facts.HasWrites() || facts.LacksLogs() { // a start with data never depends on the API server
		return facts
	}
	said := ""
	for pause := pollEvery; ; pause = min(2*pause, maxProbePause) {
		facts.Container.Bootstrapped, facts.Container.Unrecordable = s.probeRecord(ctx)
		if facts.Container.Unrecordable == nil {
			return facts
		}
		if warning := datadir.RefuseUnrecordable(facts.Container.Unrecordable).Err.Error(); warning != said {
			said = warning
			log.Warn(warning)
		}
		if !duration.Sleep(ctx, pause) {
			return facts
		}
	}
}

const (
	pollEvery     = 200 * time.Millisecond
	maxProbePause = 3 * time.Second // a refused request costs the API server as much as any other
)
