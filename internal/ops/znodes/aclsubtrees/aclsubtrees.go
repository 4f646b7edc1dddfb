// SPDX-License-Identifier: Apache-2.0

// Package aclsubtrees finds the value of acl.subtrees for all tools. It never guesses: if no source tells, the list
// is unknown, and a tool must refuse what would depend on it.
package aclsubtrees

import (
	"context"
	"errors"
	"io/fs"
	"strings"

	"paddock/internal/config"
	"paddock/internal/consensus/quorum"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// A List is a value of acl.subtrees. The zero value is known to be empty.
type List struct {
	Subtrees *acl.Subtrees // nil if the list is empty or unknown
	Patterns []string      // also nil if the server has told only hashes
	Unknown  bool
}

func listOf(patterns []string) List {
	return List{Subtrees: acl.NewSubtrees(patterns), Patterns: patterns}
}

// MayHave reports whether a full path is listed, or the list is unknown.
func (l List) MayHave(path string) bool { return l.Unknown || l.Subtrees.IsListed(path) }

// Sources are what a tool can ask, in the order of their precedence. Any may be missing.
type Sources struct {
	Session *zk.Client

	// Apache ZooKeeper and paddock up to 0.13.0 tell only through four-letter words.
	IsForeign func() bool              // whether srvr proves that the server is not paddock
	Conf      func() ([]string, error) // the value in the response to conf

	Flag   Flag
	Config *config.Config           // a server's zoo.cfg
	Record func() ([]string, error) // in a server's files or a backup; fs.ErrNotExist if they have none
}

// Find returns the list of the first source that tells it.
func Find(ctx context.Context, from Sources) List {
	if from.Session != nil {
		if sealed, err := from.Session.SealedSubtrees(ctx); err == nil {
			return List{Subtrees: acl.Unseal(sealed)}
		}
	}
	if from.IsForeign != nil && from.IsForeign() {
		return List{}
	}
	if from.Conf != nil {
		if patterns, err := from.Conf(); err == nil {
			return listOf(patterns)
		}
	}
	switch {
	case from.Flag == none:
		return List{}
	case from.Flag != "":
		return listOf(quorum.SplitList(string(from.Flag)))
	case from.Config != nil && from.Config.SetsSubtrees():
		return listOf(from.Config.ACLSubtrees)
	}
	if from.Record != nil {
		if patterns, err := from.Record(); !errors.Is(err, fs.ErrNotExist) {
			list := listOf(patterns)
			list.Unknown = err != nil
			return list
		}
	}
	return List{Unknown: from.Config == nil}
}

// A Flag is the value of --acl-subtrees, or "" if that is not given.
type Flag string

const none Flag = "none"

// The name and the usage text of the flag.
const (
	FlagName  = "acl-subtrees"
	FlagUsage = "the servers' acl.subtrees as a `LIST`, or none; needed only if a message asks for it"
)

func (*Flag) Type() string     { return "string" }
func (f *Flag) String() string { return string(*f) }

func (f *Flag) Set(text string) error {
	if Flag(text) != none {
		if strings.Trim(text, ", ") == "" {
			return errors.New("must be comma-separated paths, or none")
		}
		if reason := config.CheckSubtrees(text); reason != "" {
			return errors.New(reason)
		}
	}
	*f = Flag(text)
	return nil
}
