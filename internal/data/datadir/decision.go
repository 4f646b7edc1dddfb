// SPDX-License-Identifier: Apache-2.0

package datadir

import "errors"

// Config is the part of a server's configuration that Decide needs.
type Config struct {
	Standalone       bool
	AutocreateDB     bool // db.autocreate
	BootstrapAllowed bool // members.found
	Reconfig         bool // reconfigEnabled
	SetsSubtrees     bool // acl.subtrees is given, if only as an empty list

	Managed      bool // the server keeps its members in the members file
	Reconfigured bool // a reconfig has been committed or proposed
}

// A Decision says whether a server may start, and with which settings.
type Decision struct {
	Case   Case
	Action Action

	// Problem and Remedy are for the operator. Both are "" if there is nothing to tell.
	Problem, Remedy string
	File            string // that the Remedy asks to create
	Err             error  // of a refusal; it has the Problem and the Remedy

	// These take the place of the settings in Config.
	BootstrapAllowed, AutocreateDB bool
	Members                        Members

	// MayBeFirstStart says that the server has no sign of earlier data, and could begin with an empty tree. A
	// member that has lost its disk may have no sign either: only the other members can tell.
	MayBeFirstStart bool

	serverReports bool // see LaunchErr
}

// MayBootstrap reports whether a managed member may help to begin a new ensemble.
func (d Decision) MayBootstrap() bool { return d.BootstrapAllowed && d.Action != Wait }

// LaunchErr returns the refusal that must come before the server is created, or nil. The server reports the
// others itself. A recovery may still mend them, and most of their remedies need the directories that it creates.
func (d Decision) LaunchErr() error {
	if d.serverReports {
		return nil
	}
	return d.Err
}

// Action is what a server does.
type Action string

// The actions.
const (
	Start      Action = "start"       // with its data. A member's lineage then decides which leaders it may join.
	StartEmpty Action = "start empty" // with an empty tree. A member copies the data of its ensemble, if that has any.
	Wait       Action = "wait"        // without a vote, for the data of another member or of a backup
	Refuse     Action = "refuse"
)

// Case names the state of a server's directories.
type Case string

// The cases, refusals first.
const (
	TwoVolumes          Case = "two volumes have data"
	SnapshotsElsewhere  Case = "snapshots elsewhere"
	LogsElsewhere       Case = "logs elsewhere"
	StrayFiles          Case = "files at a path of no image"
	AnonymousVolumes    Case = "anonymous volumes left behind"
	GuardedList         Case = "fixed list against a downgrade guard"
	LogVolumeLost       Case = "log volume lost"
	LogsLeftBehind      Case = "logs left behind"
	LostData            Case = "data lost"
	Unrecordable        Case = "founding cannot be recorded"
	MyIDFixed           Case = "myid cannot be replaced"
	LogDiskMissing      Case = "log disk missing"
	Unreadable          Case = "unreadable"
	MixedDirs           Case = "directories mixed up"
	SubtreesDropped     Case = "acl.subtrees dropped"
	EmptyNotAllowed     Case = "empty, and may not begin"
	AwaitsLeader        Case = "empty, awaits a leader"
	AwaitsData          Case = "empty, awaits data"
	AwaitsBesideFiles   Case = "empty, awaits data beside other files"
	MayReplaceConfluent Case = "empty, may replace Confluent's image"
	New                 Case = "empty"
	ServedByOthers      Case = "served by another program since"
	HasData             Case = "has data"
)

// Members says how a server keeps its members.
type Members string

// The ways to keep the members.
const (
	Fixed   Members = "fixed" // by the configuration, or by clients' reconfigs
	Managed Members = "managed"
	// Unguarded is Managed without a downgrade guard. So the members must stay those of the list.
	Unguarded Members = "unguarded"
)

// The kinds of refusal that callers tell apart.
var (
	// ErrVolumes marks the errors about data that the server would pass over.
	ErrVolumes = errors.New("refusing to start because existing data would be ignored")
	// ErrLost marks the errors about data that the server has had, and that is nowhere to be seen.
	ErrLost = errors.New("refusing to start because previous data is missing")
	// ErrMixedDirs says that snapshots lie in the log directory, or logs in the snapshot directory.
	ErrMixedDirs = errors.New("dataDir and dataLogDir are mixed up")
)
