// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"fmt"
	"log/slog"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// This file moves transaction logs from a volume that would be lost with the container.

// KeepLogs moves the logs from /datalog to the data directory if only that outlasts the container, and changes
// zoo.cfg and cfg to match. If it may not or cannot move them, it warns. Call it only for a start that is not refused.
func (s *Setup) KeepLogs(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
	if !s.losesLogs(cfg.DataDir, cfg.DataLogDir) {
		return nil
	}
	warning := fmt.Sprintf("removing this container, as \"docker compose down\" does, would lose the data in %s: "+
		"copy it to a named volume or a directory of the host, and mount that there", cfg.DataLogDir)
	if !s.choseDatalog(cfg) {
		log.Warn(warning)
		return nil
	}
	move := s.logMove()
	unlock, err := lockBoth(move)
	if err != nil {
		return err
	}
	defer unlock()
	// If this process is killed, the container's next start must choose the directory again.
	if err := userdir.Remove(ConfigFile(s.Get)); err != nil {
		return err
	}
	log.Info("moving the transaction logs to a volume that outlasts the container",
		"from", cfg.DataLogDir, "to", cfg.DataDir)
	copying := move
	copying.FS = vfs.Counted(ctx, move.FS, func(int64) {}) // SIGTERM ends the copy
	if cause := copying.Copy(); cause != nil {
		log.Warn("the transaction logs were not moved, so "+warning, "err", cause)
		if _, err := move.Resume(); err != nil {
			return err
		}
	} else {
		if err := move.Commit(); err != nil {
			return fmt.Errorf("moving the transaction logs: %w", err)
		}
		log.Warn(movedLogs(cfg.DataDir))
		s.vars["ZOO_DATA_LOG_DIR"], cfg.DataLogDir = cfg.DataDir, cfg.DataDir
		cfg.Given["dataLogDir"] = config.Given{Value: cfg.DataDir, Origin: cfg.Given["dataLogDir"].Origin}
	}
	return writeConfig(s.lasting, s.moreLines())
}

// choseDatalog reports whether the logs go to /datalog only because that is the image's default.
func (s *Setup) choseDatalog(cfg *config.Config) bool {
	fromThisStart := s.wrote && cfg.Given["dataLogDir"].Origin.File == ConfigFile(s.Get)
	isNamed := s.given["dataLogDir"].value != "" || s.extra()["dataLogDir"] != ""
	return fromThisStart && !isNamed && cfg.DataLogDir == defaultLogDir && cfg.DataDir == DataDir(s.Get)
}

// resumeMove ends a move of KeepLogs that was interrupted. It adds to Warnings.
func (s *Setup) resumeMove() error {
	move := s.logMove()
	if !move.Interrupted() {
		return nil
	}
	unlock, err := lockBoth(move)
	if err != nil {
		return err
	}
	defer unlock()
	moved, err := move.Resume()
	if err != nil {
		return fmt.Errorf("resuming the move of the transaction logs: %w", err)
	}
	if moved {
		s.Warnings = append(s.Warnings, movedLogs(DataDir(s.Get)))
		s.findLogDir()
	}
	return nil
}

func (s *Setup) logMove() datadir.LogMove {
	return datadir.LogMove{FS: vfs.OS, From: s.root + defaultLogDir, DataDir: s.root + DataDir(s.Get)}
}

func movedLogs(dataDir string) string {
	return fmt.Sprintf("the transaction logs are now in %s, because %s would be lost with the container. "+
		"To roll back to another image, set ZOO_DATA_LOG_DIR=%[1]s", dataDir, defaultLogDir)
}

// lockBoth keeps the move away from the files of a running server.
func lockBoth(move datadir.LogMove) (unlock func(), err error) {
	unlockData, err := dirlock.LockIfPossible(move.DataDir)
	if err != nil {
		return nil, err
	}
	unlockLogs, err := dirlock.LockIfPossible(move.From)
	if err != nil {
		unlockData()
		return nil, err
	}
	return func() { unlockLogs(); unlockData() }, nil
}
