// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// CheckSuperseded returns an error if the main file has gone back to a server list that a reconfig has replaced, and
// this server could vote in a second quorum with it. served is the membership that its data has last served with.
//
// The dynamic files are the evidence. A list that they do not have is an operator's edit, or belongs to another
// ensemble that was given a copy of the data. Both work in Apache ZooKeeper.
func (c *Config) CheckSuperseded(served *quorum.Config) error {
	e := &c.Ensemble
	usesOwnList := e.ReconfigEnabled && e.DesiredMembers == nil && e.Members.Version == 0
	if !usesOwnList || !e.Members.IsVoter(e.ServerID) || !e.Members.CanSplitFrom(served) {
		return nil
	}
	hadList, successor := false, ""
	for _, file := range dynamicFiles(c.ConfigFile) {
		members := readMembers(file)
		switch {
		case members == nil:
		case members.SameQuorums(e.Members):
			hadList = true
		case hadList && members.SameQuorums(served) && madeByReconfig(file):
			successor = file
		}
	}
	if successor == "" {
		return nil
	}
	remedy := fmt.Sprintf("Replace the list with dynamicConfigFile=%s. "+
		"If a quorum of the current voters is gone for good, see paddock server recover --help", successor)
	if _, isMember := served.Member(e.ServerID); !isMember {
		remedy = "To add this server again, list the current members, and this server as an observer"
	}
	return fmt.Errorf("%s has a server list that reconfig has replaced: its voters %v could form a second quorum "+
		"beside the current voters %v, and lose acknowledged writes. %s",
		c.MembersSource(), e.Members.Voters(), served.Voters(), remedy)
}

// madeByReconfig reports whether a dynamic file has the version of a transaction. An edited list gets that of a
// new epoch, and its operator may edit it back.
func madeByReconfig(file string) bool { return proto.Zxid(dynamicVersion(file)).Counter() != 0 }

// dynamicFiles returns the absolute paths of the committed dynamic files of a main file, oldest first.
func dynamicFiles(main string) (files []string) {
	main, err := filepath.Abs(main)
	if err != nil {
		return nil
	}
	entries, _ := os.ReadDir(filepath.Dir(main)) // a directory that cannot be listed gives no evidence
	for _, entry := range entries {
		file := filepath.Join(filepath.Dir(main), entry.Name())
		if strings.HasPrefix(file, main+".dynamic.") && dynamicVersion(file) > 0 {
			files = append(files, file)
		}
	}
	slices.SortFunc(files, func(a, b string) int { return cmp.Compare(dynamicVersion(a), dynamicVersion(b)) })
	return files
}

// readMembers returns the membership in a dynamic file, or nil if the file is invalid.
func readMembers(file string) *quorum.Config {
	var found findings
	members, err := quorum.Parse(found.readMembersText(file))
	if err != nil || len(found.problems) > 0 {
		return nil
	}
	return members
}
