// SPDX-License-Identifier: Apache-2.0

package datadir

// Decide says whether a server with the configuration c may start on directories with the facts f. It is
// a pure function. A start calls it once before the data is loaded, and once afterwards.
//
// Invariant: a server does not serve or vote without data that the facts show to exist or to have existed, unless
// the operator has followed the remedy. Whether a member's data fits its ensemble is a question for package lineage.
func Decide(f Facts, c Config) Decision {
	in := inputs{f, c}
	d := in.judge()
	if d.Action == Wait && in.besideStrayFiles() {
		d = in.awaitsBesideFiles()
	}
	d.BootstrapAllowed = in.bootstrapAllowed()
	d.AutocreateDB = in.autocreateDB()
	d.Members = in.members()
	d.MayBeFirstStart = d.MayBootstrap() && d.Action != Refuse && f.Unused()
	return d
}

type inputs struct {
	Facts
	cfg Config
}

func (in inputs) judge() Decision {
	if d := CheckVolumes(in.Facts); d.Action == Refuse {
		return d
	}
	switch {
	case in.cfg.Standalone && in.besideStrayFiles(): // a member can copy a leader's tree, see bootstrapAllowed
		return passedOver(StrayFiles, "ZooKeeper's files", in.Container.Stray)
	case in.lostLogVolume():
		return in.logVolumeLost()
	case in.leavesLogsBehind():
		return in.logsLeftBehind()
	case in.cfg.Standalone && in.lostData(): // a member can wait for data, see bootstrapAllowed
		return in.dataLost()
	case in.Container.Unrecordable != nil: // the ensemble would begin again after each loss
		return RefuseUnrecordable(in.Container.Unrecordable)
	case in.needsGuard():
		return in.myIDFixed()
	case in.lacksLogDisk():
		return in.logDiskMissing()
	case in.mixedUp():
		return in.mixedDirs()
	case in.dropsSubtrees():
		return in.subtreesDropped()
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
	case in.mayReplaceConfluent():
		return mayReplaceConfluent()
	}
	return Decision{Case: New, Action: StartEmpty}
}

// dropsSubtrees reports whether a lost setting would open znodes. An emptied member gets them back from its leader.
func (in inputs) dropsSubtrees() bool {
	return len(in.Subtrees) > 0 && !in.cfg.SetsSubtrees && !(in.cfg.Standalone && in.Empty)
}

func (in inputs) managedMember() bool { return !in.cfg.Standalone && in.members() != Fixed }

// stillAwaitsData reports whether a managed member has only the empty tree that it wrote when it began to wait.
func (in inputs) stillAwaitsData() bool {
	return in.managedMember() && !in.bootstrapAllowed() && !in.HasWrites() && !in.Joined
}

// bootstrapAllowed is members.found, unless a record overrules the key. Servers that have lost all volumes look like new
// ones, and would serve an empty tree. A longer list does not bring a standalone server's data back either.
func (in inputs) bootstrapAllowed() bool {
	return in.cfg.BootstrapAllowed && !in.Container.Bootstrapped && !in.lostData() && !in.besideStrayFiles()
}

// besideStrayFiles reports whether an empty tree would hide files that may be this server's. A standalone server that has
// run on this directory before was emptied on purpose. A member has also run there if it has only waited.
func (in inputs) besideStrayFiles() bool {
	emptied := in.cfg.Standalone && in.Container.LastStart != nil && in.Container.LastStart.Here
	return in.Container.Stray.Dir != "" && in.Unused() && !emptied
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
