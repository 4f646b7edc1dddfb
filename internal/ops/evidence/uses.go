// SPDX-License-Identifier: Apache-2.0

package evidence

// A Use is what a command is about to do with files and a server.
type Use int

// The uses.
const (
	// ReadDefault reads the default of --from. The first server that a user has tried leaves that directory behind.
	ReadDefault Use = iota
	// WriteBack writes what named files have to the server, as undo and restore do. Another ensemble's may be meant.
	WriteBack
	// ShowHistory shows files in the console. The person at the page has not named them.
	ShowHistory
	// Stream sends the changes in files to a program, which no warning would reach.
	Stream
	// AskForEnd lets the server say up to where its files are committed, for a backup.
	AskForEnd
	// ExtendBackup adds the server's data to a chain that ExtendChain has accepted, or to archives.
	ExtendBackup
	// ExtendChain adds to a chain. A restored copy must not add its data to the chains of the original.
	ExtendChain
	// JoinHistory takes a chain for the continuation of an earlier one, though no log joins the two.
	JoinHistory
	// ReplaceHistory lets the chains of another history expire with those of the server.
	ReplaceHistory
	// LeadBeside reports a leader as ready beside another one.
	LeadBeside
)

// An Action is what a command does about a Finding.
type Action int

// The actions.
const (
	Refuse Action = iota
	Warn          // go on, and print Finding.Err
	Wait          // try again, since the member may catch up
	Accept
)

// actions has a column for each Relation.
var actions = [...][Foreign + 1]Action{
	//               Unproven, Same, Ahead, Related, Replaced, Diverged, Foreign
	ReadDefault:    {Refuse, Accept, Refuse, Refuse, Refuse, Refuse, Refuse},
	WriteBack:      {Warn, Accept, Warn, Accept, Accept, Warn, Warn},
	ShowHistory:    {Warn, Accept, Warn, Accept, Accept, Warn, Refuse},
	Stream:         {Refuse, Accept, Refuse, Accept, Accept, Refuse, Refuse},
	AskForEnd:      {Accept, Accept, Accept, Accept, Accept, Refuse, Refuse},
	ExtendBackup:   {Accept, Accept, Wait, Accept, Accept, Refuse, Refuse},
	ExtendChain:    {Refuse, Accept, Wait, Refuse, Refuse, Refuse, Refuse},
	JoinHistory:    {Refuse, Accept, Refuse, Accept, Refuse, Refuse, Refuse},
	ReplaceHistory: {Accept, Refuse, Refuse, Refuse, Refuse, Refuse, Refuse},
	LeadBeside:     {Accept, Refuse, Refuse, Refuse, Refuse, Refuse, Accept},
}

// For returns what a command does about f.
func (f Finding) For(u Use) Action { return actions[u][f.Relation] }
