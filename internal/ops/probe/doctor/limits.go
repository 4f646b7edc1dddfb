// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"maps"
	"slices"

	"paddock/internal/config"
)

const adviceRules = "Give all members the same limits, because a client may connect to any of them. paddock admin settings shows the limits in force."

// rules returns the fingerprints of the server's rules by their keys. A running server knows best.
func (s *server) rules() (byKey map[string]string, known bool) {
	byKey = map[string]string{}
	switch {
	case s.diag != nil:
		for _, r := range s.diag.Limits {
			byKey[config.LimitPrefix+r.Name] = r.Fingerprint
		}
	case s.isApache():
	case s.cfg != nil && !s.up:
		for _, r := range s.cfg.Limits {
			byKey[config.LimitPrefix+r.Name] = r.Fingerprint()
		}
	default:
		return nil, false
	}
	return byKey, true
}

func (s *server) isApache() bool { return s.Mode != "" && !s.Paddock }

// checkRules reports the rules that the next start would change, and those whose subtree does not exist.
func (e *exam) checkRules(s *server) {
	if s.diag == nil {
		return
	}
	saved := map[string]string{}
	if s.cfg != nil {
		for _, r := range s.cfg.Limits {
			saved[r.Name] = r.Fingerprint()
		}
	}
	for _, r := range s.diag.Limits {
		if r.Temporary && saved[r.Name] != r.Fingerprint {
			e.find(note, "limits", s,
				"%s%s was set at runtime, and will be lost when the server restarts", config.LimitPrefix, r.Name).
				advise("Put the limit into zoo.cfg if it should stay.")
		}
		if r.NoZnode {
			e.find(note, "limits", s, "%s%s limits nothing, because its znode does not exist", config.LimitPrefix, r.Name).
				advise("Specify the full path of the subtree, including any client chroot.")
		}
	}
}

// compareRules reports each rule of another member that s lacks, and each that an earlier member has otherwise.
func (e *exam) compareRules(s *server, members []*server) {
	own, known := s.rules()
	if !known {
		return
	}
	reported := map[string]bool{}
	for i, other := range members {
		theirs, _ := other.rules()
		for _, key := range slices.Sorted(maps.Keys(theirs)) {
			switch {
			case reported[key] || own[key] == theirs[key]:
				continue
			case s.isApache():
				e.find(warning, "limits", s, "Apache's server does not apply %s, which %s has", key, other).
					advise("Its clients are not limited. Take it out of their connect strings, or replace it with paddock.")
			case own[key] == "":
				e.find(warning, "limits", s, "it lacks %s, which %s has", key, other).advise(adviceRules)
			case i < slices.Index(members, s):
				e.find(warning, "limits", s, "its %s differs from that of %s", key, other).advise(adviceRules)
			}
			reported[key] = true
		}
	}
}
