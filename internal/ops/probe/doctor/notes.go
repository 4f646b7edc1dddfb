// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"net/netip"
	"slices"
	"strings"

	"paddock/internal/consensus/quorum"
)

// noteSettings points out valid settings whose effects surprise people who come from Apache's server.
func (e *exam) noteSettings(s *server) {
	cfg := s.cfg
	given := func(key string) bool {
		_, ok := cfg.Given[key]
		return ok
	}
	if len(cfg.IgnoredJVMFlags) > 0 {
		e.find(note, "config", s, "ignored JVM flags: %s", strings.Join(cfg.IgnoredJVMFlags, " ")).advise("paddock has no JVM. Check that you do not depend on them.")
	}
	if cfg.Admin.Enabled && !given("admin.operatorsOnly") {
		e.find(note, "config", s, "admin.operatorsOnly is not set, so only ACLs protect the admin commands").
			advise("Set admin.operatorsOnly=true, and list the logins that scripts and the console use in admin.operators.")
	}
	if cfg.PurgeInterval > 0 && given("autopurge.snapRetainCount") && !given("autopurge.history") {
		e.find(note, "config", s, "autopurge.snapRetainCount limits undo and history to the last %d snapshots", cfg.SnapRetainCount).
			advise("Under load, that may be only minutes. Add autopurge.history=24h to keep a day.")
	}
	own, isMember := cfg.Ensemble.Members.Member(cfg.Ensemble.ServerID)
	onLoopback := given("clientPortAddress") && slices.ContainsFunc(e.resolve(cfg.ClientPortAddress), netip.Addr.IsLoopback)
	if onLoopback && isMember && cfg.Secure.Addr == "" && e.reach(s, own) == quorum.Network {
		e.find(note, "addresses", s, "clientPortAddress=%s refuses clients on other hosts", cfg.ClientPortAddress).
			advise("Remove the key, unless all clients run on this host or come through a local proxy.")
	}
}
