// SPDX-License-Identifier: Apache-2.0

package datadir

import "strings"

// Decide says whether a server with the configuration c may start on directories with the facts f. It is
// a pure function.
//
// Invariant: a server does not serve or vote without data that the facts show to exist or to have existed, unless
// the operator has followed the remedy. Whether a member's data fits its ensemble is a question for package lineage.
func Decide(f Facts, c Config) Decision {
	in := inputs{f, c}
	d := in.judge()
	d.BootstrapAllowed = in.bootstrapAllowed()
	d.AutocreateDB = in.autocreateDB()
	d.Members = in.members()
	return d
}

type inputs struct {
	Facts
	cfg Config
}

func (in inputs) judge() Decision {
	switch {
	case len(in.Container.Candidates) > 1:
		return in.twoVolumes()
	case in.Data.Unlisted != nil || in.Logs.Unlisted != nil: // the cases below would take its files for lost
		return in.unreadable()
	case in.passesOverSnapshots():
		return passedOver(SnapshotsElsewhere, "snapshots", in.Container.OtherSnapshots)
	case in.passesOverLogs():
		return passedOver(LogsElsewhere, "transaction logs", in.Container.OtherLogs)
	case in.Container.Anonymous == OnlyMountPoints && len(in.Data.Snapshots) == 0:
		return in.anonymousVolumes()
	case in.listDiffersFromGuard():
		return in.guardedList()
	case in.lostLogVolume():
		return in.logVolumeLost()
	case in.leavesLogsBehind():
		return in.logsLeftBehind()
	case in.cfg.Standalone && in.lostData(): // a member can wait for data, see bootstrapAllowed
		return in.dataLost()
	case in.Container.Unrecordable != nil: // the ensemble would begin again after each loss
		return in.unrecordable()
	case in.needsGuard():
		return in.myIDFixed()
	case in.lacksLogDisk():
		return in.logDiskMissing()
	case in.mixedUp():
		return in.mixedDirs()
	case in.Empty:
		return in.judgeEmpty()
	case in.cfg.Managed && in.Members.ServedByOthers: // the members may have changed, and the old ones be a quorum of their own
		return in.servedByOthers()
	case in.stillAwaitsData():
		return awaitsData()
	}
	return Decision{Case: HasData, Action: Start}
}

func (in inputs) judgeEmpty() Decision {
	mayBegin := in.autocreateDB() || in.Initialize
	switch {
	case in.cfg.Standalone && !mayBegin:
		return in.emptyNotAllowed()
	case in.managedMember() && !(mayBegin && in.bootstrapAllowed()):
		return awaitsData()
	case !mayBegin:
		return in.awaitsLeader()
	case in.Container.Anonymous == OnlyVariables: // a first start looks the same, and has to work
		return mayReplaceConfluent()
	}
	return Decision{Case: New, Action: StartEmpty}
}

func (in inputs) managedMember() bool { return !in.cfg.Standalone && in.members() != Fixed }

// stillAwaitsData reports whether a managed member has only the empty tree that it wrote when it began to wait.
func (in inputs) stillAwaitsData() bool {
	return in.managedMember() && !in.bootstrapAllowed() && !in.HasWrites() && !in.Joined
}

// bootstrapAllowed is members.found, unless a record overrules the key. Servers that have lost all volumes look like new
// ones, and would serve an empty tree. A longer list does not bring a standalone server's data back either.
func (in inputs) bootstrapAllowed() bool {
	return in.cfg.BootstrapAllowed && !in.Container.Bootstrapped && !in.lostData()
}

func (in inputs) lostData() bool { return in.Container.Served != "" && !in.HasWrites() }

// autocreateDB is db.autocreate. A server with a fixed list has no other way to wait for its data.
func (in inputs) autocreateDB() bool {
	return in.cfg.AutocreateDB && (in.bootstrapAllowed() || in.members() != Fixed)
}

func (in inputs) members() Members {
	switch {
	case !in.cfg.Managed:
		return Fixed
	case in.MyIDFixed == nil:
		return Managed
	case !in.cfg.Reconfig:
		return Unguarded
	}
	return Fixed // a client's reconfig would stop a managed server
}

// needsGuard reports whether the members are managed and may change, though myid cannot get a downgrade guard.
// Once they have changed, the server cannot fall back to its list.
func (in inputs) needsGuard() bool {
	return in.cfg.Managed && in.members() == Fixed && in.cfg.Reconfigured
}

// listDiffersFromGuard reports whether a fixed list could form a second quorum beside the members on the volume.
func (in inputs) listDiffersFromGuard() bool {
	if in.cfg.FixedRoles == "" || in.Members.Guard == "" {
		return false
	}
	return !strings.HasSuffix(in.Members.Guard, downgradeGuard(in.cfg.FixedRoles))
}

func (in inputs) passesOverSnapshots() bool {
	return in.Container.OtherSnapshots.Dir != "" && len(in.Data.Snapshots) == 0
}

func (in inputs) passesOverLogs() bool {
	return in.Container.OtherLogs.Dir != "" && len(in.Logs.Logs) == 0
}

// lacksLogDisk reports whether there are snapshots, but no directory for logs. Its disk is probably
// not mounted, and holds everything written since the last snapshot.
func (in inputs) lacksLogDisk() bool {
	return in.Logs.Missing != nil && in.Data.HasSnapshot && !in.Data.HasLog
}

// lostLogVolume reports whether the last server had its logs in a directory that is gone. lacksLogDisk misses
// that if the new directory is in use, as that of the snapshots always is.
func (in inputs) lostLogVolume() bool {
	last := in.Container.LastStart
	onlySnapshots := len(in.Data.Snapshots) > 0 && len(in.Logs.Logs) == 0
	if last == nil || !onlySnapshots || in.Logs.Missing != nil {
		return false
	}
	if last.LogDir != "" {
		return !last.NeverLogged
	}
	// Apache's server leaves no note. But it leaves more than the one snapshot that somebody would put there.
	// A first start of paddock that has failed leaves no note either, but its lock file.
	ranApache := len(in.Data.Snapshots) > 1 || (!in.HasWrites() && !last.Paddock)
	return ranApache && last.UsualLogDir != ""
}

// leavesLogsBehind reports whether dataLogDir was changed or dropped, and the latest logs were not moved. An operator
// whose log disk has died changes that key too, so only logs that are still there count.
func (in inputs) leavesLogsBehind() bool {
	return in.Data.HasSnapshot && in.FormerLogs.NewestLog > in.Logs.NewestLog
}

// mixedUp reports whether logs are in the snapshot directory, or the reverse. The server would start without them.
func (in inputs) mixedUp() bool {
	separate := Files(in.Data.Dir) != Files(in.Logs.Dir)
	return separate && (len(in.Logs.Snapshots) > 0 || len(in.Data.Logs) > 0)
}
