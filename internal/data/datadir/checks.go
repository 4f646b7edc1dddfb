// SPDX-License-Identifier: Apache-2.0

package datadir

import "strings"

// This file has the rules that need no configuration. So a container can apply them before it has
// written one, and a tool can apply them to a bare directory.

// CheckVolumes refuses a container that would pass over data. The Decision has no settings.
func CheckVolumes(f Facts) Decision {
	switch {
	case len(f.Container.Candidates) > 1:
		return f.twoVolumes()
	case f.unlisted():
		return f.unreadable()
	case f.passesOverSnapshots():
		return passedOver(SnapshotsElsewhere, "snapshots", f.Container.OtherSnapshots)
	case f.passesOverLogs():
		return passedOver(LogsElsewhere, "transaction logs", f.Container.OtherLogs)
	case f.Container.Anonymous == OnlyMountPoints && len(f.Data.Snapshots) == 0:
		return f.anonymousVolumes()
	case f.mayReplaceConfluent():
		return mayReplaceConfluent()
	}
	return Decision{}
}

// CheckLayout refuses files that do not lie where a reader would look for them. The Decision has no settings.
func CheckLayout(data, logs Place) Decision {
	f := Facts{Data: data, Logs: logs}
	switch {
	case f.unlisted():
		return f.unreadable()
	case f.lacksLogDisk():
		return f.logDiskMissing()
	case f.mixedUp():
		return f.mixedDirs()
	}
	return Decision{}
}

// CheckFixedList refuses a list of servers that differs from the members that the guard in myid names, because
// that list could form a second quorum. roles are the list's voters and observers, in the guard's form.
// The Decision has no settings.
func CheckFixedList(m MembersFacts, roles string) Decision {
	if roles == "" || m.Guard == "" || strings.HasSuffix(m.Guard, downgradeGuard(roles)) {
		return Decision{}
	}
	return guardedList(m)
}

// LacksLogs reports whether the latest transaction logs are lost or lie elsewhere. An operator may give them up.
func (f Facts) LacksLogs() bool {
	return !f.unlisted() && (f.lostLogVolume() || f.leavesLogsBehind() || f.lacksLogDisk())
}

// unlisted reports whether a directory cannot be read. The other rules would take its files for lost.
func (f Facts) unlisted() bool { return f.Data.Unlisted != nil || f.Logs.Unlisted != nil }

// mayReplaceConfluent reports whether an empty container may have taken the place of Confluent's, whose data
// was in anonymous volumes. That is no reason to refuse: a first start looks the same, and has to work.
func (f Facts) mayReplaceConfluent() bool { return f.Empty && f.Container.Anonymous == OnlyVariables }

func (f Facts) passesOverSnapshots() bool {
	return f.Container.OtherSnapshots.Dir != "" && len(f.Data.Snapshots) == 0
}

func (f Facts) passesOverLogs() bool {
	return f.Container.OtherLogs.Dir != "" && len(f.Logs.Logs) == 0
}

// lacksLogDisk reports whether there are snapshots, but no directory for logs. Its disk is probably
// not mounted, and holds everything written since the last snapshot.
func (f Facts) lacksLogDisk() bool {
	return f.Logs.Missing != nil && f.Data.HasSnapshot && !f.Data.HasLog
}

// lostLogVolume reports whether the last server had its logs in a directory that is gone. lacksLogDisk misses
// that if the new directory is in use, as that of the snapshots always is.
func (f Facts) lostLogVolume() bool {
	last := f.Container.LastStart
	onlySnapshots := len(f.Data.Snapshots) > 0 && len(f.Logs.Logs) == 0
	if last == nil || !onlySnapshots || f.Logs.Missing != nil {
		return false
	}
	if last.LogDir != "" {
		return !last.NeverLogged
	}
	// Apache's server leaves no note. But it leaves more than the one snapshot that somebody would put there.
	// A first start of paddock that has failed leaves no note either, but its lock file.
	ranApache := len(f.Data.Snapshots) > 1 || (!f.HasWrites() && !last.Paddock)
	return ranApache && last.UsualLogDir != ""
}

// leavesLogsBehind reports whether dataLogDir was changed or dropped, and the latest logs were not moved. An operator
// whose log disk has died changes that key too, so only logs that are still there count.
func (f Facts) leavesLogsBehind() bool {
	return f.Data.HasSnapshot && f.FormerLogs.NewestLog > f.Logs.NewestLog
}

// hasLogsTwice reports whether both directories have logs. They may be of two histories, and have the same names.
func (f Facts) hasLogsTwice() bool {
	return f.mixedUp() && len(f.Data.Logs) > 0 && len(f.Logs.Logs) > 0
}

// mixedUp reports whether logs are in the snapshot directory, or the reverse. The server would start without them.
func (f Facts) mixedUp() bool {
	separate := Files(f.Data.Dir) != Files(f.Logs.Dir)
	return separate && (len(f.Logs.Snapshots) > 0 || len(f.Data.Logs) > 0)
}
