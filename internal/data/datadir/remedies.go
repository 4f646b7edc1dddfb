// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
)

// This file has the words for each case of Decide. Scripts and the manual rely on them.

// refusal returns a refusal whose message is the problem, the joint and the remedy.
func refusal(c Case, problem error, joint, remedy string) Decision {
	return Decision{Case: c, Action: Refuse, Problem: problem.Error(), Remedy: remedy, Err: fmt.Errorf("%w%s%s", problem, joint, remedy)}
}

func (f Facts) twoVolumes() Decision {
	problem := fmt.Errorf("%w: %s each have data", ErrVolumes, strings.Join(f.Container.Candidates, " and "))
	return refusal(TwoVolumes, problem, "; ", "set ZOO_DATA_DIR to the correct directory")
}

func passedOver(c Case, what string, other Elsewhere) Decision {
	problem := fmt.Errorf("%w: %s has %s", ErrVolumes, other.Dir, what)
	return refusal(c, problem, "; ", other.remedy())
}

func (e Elsewhere) remedy() string {
	if e.Dismissal == "" {
		return fmt.Sprintf("set %s=%s, or remove or unmount the files if they are not wanted", e.Setting, e.Dir)
	}
	return fmt.Sprintf("set %s=%s if the files belong to this server, or %s to start without them", e.Setting, e.Dir, e.Dismissal)
}

func (f Facts) awaitsBesideFiles() Decision {
	stray := f.Container.Stray
	return Decision{Case: AwaitsBesideFiles, Action: Wait,
		Problem: "this server has no data, and will not bootstrap a new ensemble while " + stray.Dir + " contains ZooKeeper data files",
		Remedy:  "It will sync from a leader. If there is none, " + stray.remedy()}
}

const findAnonymous = `find them with "docker volume ls -f dangling=true", and mount them at ` + ConfluentData + " and " + ConfluentLogs

func (f Facts) anonymousVolumes() Decision {
	problem := fmt.Errorf("%w: the mount at %s contains only the empty mount points of the Confluent image's anonymous volumes", ErrLost, ConfluentDir)
	return refusal(AnonymousVolumes, problem, "; ", findAnonymous+"; to start with an empty tree, set ZOO_DATA_DIR="+f.Data.Dir)
}

func mayReplaceConfluent() Decision {
	return Decision{Case: MayReplaceConfluent, Action: StartEmpty, Problem: "this server has no data",
		Remedy: "If it replaces a Confluent container, the data is on that container's anonymous volumes: " + findAnonymous}
}

func guardedList(m MembersFacts) Decision {
	return refusal(GuardedList, errors.New("server "+m.Guard), ". ",
		"A static server list must have the same voters and observers as the ensemble's current membership, "+
			"or it risks a split brain")
}

func (f Facts) subtreesDropped() Decision {
	problem := fmt.Errorf("refusing to start because applications would no longer be isolated: "+
		"the last server on %s had acl.subtrees, and the configuration lacks it", f.Data.Dir)
	return refusal(SubtreesDropped, problem, "; ",
		"to turn isolation off, set acl.subtrees= with an empty value; to keep it, set acl.subtrees="+
			strings.Join(f.Subtrees, ","))
}

func (f Facts) logVolumeLost() Decision {
	was := f.Container.LastStart.LogDir
	giveUp := "set ZOO_DATA_LOG_DIR=" + f.Logs.Dir
	if was == "" {
		was = f.Container.LastStart.UsualLogDir + " or another directory"
	} else {
		giveUp += " and " + f.acceptLoss()
	}
	problem := fmt.Errorf("%w: %s has snapshots, but the transaction logs were in %s", ErrLost, f.Data.Dir, was)
	return refusal(LogVolumeLost, problem, "; ", "mount their volume there, "+
		"and point dataLogDir (ZOO_DATA_LOG_DIR) to it; to start without the writes since the last snapshot, "+giveUp)
}

func (f Facts) logsLeftBehind() Decision {
	if f.hasLogsTwice() {
		return f.mixedDirs()
	}
	problem := fmt.Errorf("%w: the last start had dataLogDir=%s, which has later logs than %s", ErrVolumes, f.FormerLogs.Dir, f.Logs.Dir)
	giveUp := "remove " + ServerNotePath(f.Data.Dir)
	if f.Container.LastStart != nil {
		giveUp = "set " + f.acceptLoss()
	}
	move := "move its logs to " + Files(f.Logs.Dir)
	if len(f.Logs.Logs) > 0 { // a move could overwrite them, or mix two histories
		move = "set the logs in " + Files(f.Logs.Dir) + " aside and put its logs in their place"
	}
	remedy := "set that dataLogDir again, or " + move + "; to start without their writes, " + giveUp
	return refusal(LogsLeftBehind, problem, "; ", remedy)
}

// acceptLoss returns the setting that gives up lost logs. A container may have no shell, and exits before one could start.
func (f Facts) acceptLoss() string { return "ZOO_ACCEPT_LOSS=" + f.Container.LastStart.Code }

func (f Facts) dataLost() Decision {
	problem := fmt.Errorf("%w: %s and %s contain no transactions", ErrLost, f.Data.Dir, f.Logs.Dir)
	return refusal(LostData, problem, "; ", fmt.Sprintf("mount the original volumes, "+
		"or run paddock restore --from BACKUP --to %s,%s; to start over with an empty tree, remove %s", f.Data.Dir, f.Logs.Dir, f.Container.Served))
}

// RefuseUnrecordable is the decision for a new server that cannot write the record Founded, for the given cause.
func RefuseUnrecordable(cause error) Decision {
	d := refusal(Unrecordable, errors.New("this server has no data, and cannot write the bootstrap marker for a new ensemble"), ": ",
		"fix the following error, or disable bootstrapping with members.found=false if the ensemble already exists")
	d.Err = fmt.Errorf("%w: %w", d.Err, cause)
	return d
}

func (f Facts) myIDFixed() Decision {
	return Decision{Case: MyIDFixed, Action: Refuse, Problem: "managed membership requires a writable myid file",
		Remedy: "set ZOO_MY_ID instead of mounting it", Err: f.MyIDFixed}
}

func (f Facts) logDiskMissing() Decision {
	problem := fmt.Errorf("%w, though there are snapshots in %s: is the disk of dataLogDir mounted?", f.Logs.Missing, Files(f.Data.Dir))
	giveUp := "create that directory"
	if f.Container.LastStart != nil {
		giveUp = "set " + f.acceptLoss()
	}
	d := refusal(LogDiskMissing, problem, " (nothing was changed; ", "to start without the writes since the last snapshot, "+giveUp)
	d.Err = fmt.Errorf("%w)", d.Err)
	d.serverReports = f.Container.LastStart == nil // only a container's remedy needs no directory
	return d
}

func (f Facts) unreadable() Decision {
	problem := cmp.Or(f.Logs.Unlisted, f.Data.Unlisted)
	return refusal(Unreadable, problem, "; ", "give the server's user permission to list that directory")
}

func (f Facts) mixedDirs() Decision {
	misplaced := func(name, what string, from, to Place) Decision {
		problem := fmt.Errorf("%w: %s is a %s", ErrMixedDirs, filepath.Join(Files(from.Dir), name), what)
		remedy := "move such files to " + Files(to.Dir) + ", or point dataDir and dataLogDir to the directories that contain them"
		d := refusal(MixedDirs, problem, "; ", remedy)
		d.serverReports = true
		return d
	}
	switch {
	case f.hasLogsTwice():
		return f.logsTwice()
	case len(f.Logs.Snapshots) > 0:
		return misplaced(f.Logs.Snapshots[0], "snapshot", f.Logs, f.Data)
	}
	return misplaced(f.Data.Logs[0], "log", f.Data, f.Logs)
}

// logsTwice refuses before a container's server is created, or the zoo.cfg of that start would win over the variable.
func (f Facts) logsTwice() Decision {
	setting := "dataLogDir"
	if f.Container.LastStart != nil {
		setting = "dataLogDir (ZOO_DATA_LOG_DIR)"
	}
	problem := fmt.Errorf("%w: both %s and %s have logs, which may belong to different histories",
		ErrMixedDirs, Files(f.Data.Dir), Files(f.Logs.Dir))
	d := refusal(MixedDirs, problem, "; ", fmt.Sprintf("do not merge them, but choose one: point %s to %s, "+
		"or keep %s and set aside the logs in %s, together with the snapshots that were written since the first of them",
		setting, f.Data.Dir, f.Logs.Dir, Files(f.Data.Dir)))
	d.serverReports = f.Container.LastStart == nil
	return d
}

func (f Facts) emptyNotAllowed() Decision {
	d := refusal(EmptyNotAllowed, fmt.Errorf("%s is empty and db.autocreate=false", Files(f.Logs.Dir)), ": ",
		"create an empty file "+InitializePath(f.Logs.Dir)+" if this is meant to be a new database, or start once with db.autocreate=true")
	d.serverReports = true
	return d
}

func (f Facts) awaitsLeader() Decision {
	return Decision{Case: AwaitsLeader, Action: Wait, Problem: "this server has no data, so it does not vote until it has synced from a leader",
		Remedy: "If a recovery needs its vote, keep the survivors running, create the file initialize and restart " +
			"this server. If all servers are empty, restore a backup. To start with an empty tree, " +
			"start them once with db.autocreate=true, or create the file initialize on each and restart them",
		File: InitializePath(f.Logs.Dir)}
}

// awaitsData has the words for the doctor. The running server tells what it has heard from the other members.
func awaitsData() Decision {
	return Decision{Case: AwaitsData, Action: Wait, Problem: "this server has no data, and is not allowed to bootstrap a new ensemble",
		Remedy: "It will sync from a leader. If all servers are empty, restore a backup"}
}

func (f Facts) servedByOthers() Decision {
	return Decision{Case: ServedByOthers, Action: Start, Problem: f.Members.Outdated()}
}

// Outdated explains why the members file does not count if ServedByOthers is set.
func (m MembersFacts) Outdated() string {
	return m.Path + ": Apache ZooKeeper or an older paddock has used this data since this file was written, " +
		"so the membership is taken from the server.N lines"
}
