// SPDX-License-Identifier: Apache-2.0

package zkserver

import (
	"regexp"
	"strings"
	"testing"

	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/digestcheck"
)

var healthCheck = regexp.MustCompile(`(?i)leader|follower|standalone|observer`)

func TestWithoutModes(t *testing.T) {
	const details = `. For details, run "paddock status HOST:PORT"`
	for name, tc := range map[string]struct{ reason, want string }{
		"no quorum": {
			"it is not in sync with a leader (looking). " + diag.RemedyNoQuorum,
			"it is not in sync with a leading server (looking). " + diag.RemedyNoQuorum},
		"recovery": {
			"no quorum. Start those servers. Only if they are lost, stop each survivor, set standaloneEnabled=false",
			"no quorum. Start those servers" + details},
		"quorum port": {
			"server 3: it is the elected leader, but has not responded. " + diag.RemedyQuorumPort,
			"server 3: it is the elected leading server, but has not responded. " + diag.RemedyQuorumPort},
		"dial error": {
			"server 3: refused (leader 3: dial tcp 10.0.0.3:2888: refused)",
			"server 3: refused (leading server 3: dial tcp 10.0.0.3:2888: refused)"},
		"quorum security": {diag.RemedyQuorumSecurity, diag.RemedyQuorumSecurity},
		"list change": {
			diag.CauseListChange + ": [2 3] may elect their own leader. Give all servers the same lines",
			diag.CauseListChange + ": [2 3] may elect their own leading server. Give all servers the same lines"},
		"no known cause": {
			diag.RemedyUnknown,
			"If this persists, read the logs of this server and of the leading server"},
		"leaderServes": {"it leads, and leaderServes is off", "it leads" + details},
		"lineage": {
			"the data of a standalone server, or of a member that ran standalone up to zxid 0x5",
			"the data of a single-node server, or of a member that ran single-node up to zxid 0x5"},
		"bootstrap": {
			"it waits for a leader: only observers have ZOO_RESTORE_FROM",
			"it waits for a leading server: only observing servers have ZOO_RESTORE_FROM"},
		"hostname": {
			"no quorum; server 2: refused (zk2:3888); server 3: unknown host (lookup leader: no such host)",
			"no quorum; server 2: refused (zk2:3888)" + details},
		"hostname after an article": {"no quorum; cannot reach the leader.example.com", "no quorum" + details},
		"path":                      {"it has no data. Remove /srv/standalone/data", "it has no data" + details},
		"packet":                    {"no quorum; it sent NEWLEADER twice", "no quorum" + details},
		"first clause":              {"the certificate is valid for zk-follower-1", "the server is not available" + details},
	} {
		t.Run(name, func(t *testing.T) {
			if got := WithoutModes(tc.reason); got != tc.want || healthCheck.MatchString(got) {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}

func TestWithoutModesKeepsDigestMismatchesWhole(t *testing.T) {
	for _, status := range []digestcheck.Status{
		{Differs: true},
		{Differs: true, Led: true},
		{Differs: true, Outvoted: true},
		{Differs: true, BroughtAlong: true},
		digestcheck.Status{}.WithGapBefore(5),
	} {
		reason := status.Problem() + ". " + digestcheck.AdviceGap
		if got, want := WithoutModes(reason), strings.ReplaceAll(reason, "leader", "leading server"); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
