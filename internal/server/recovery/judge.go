// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/server/ensemble"
)

// A reply is what a server does about its mail.
type reply struct {
	step step
	text string // of an answer, a plan or an explanation
}

type step int

const (
	nothing step = iota
	answer       // with the reason for a refusal, or with "" when the recovery is done
	plan         // write the result of a dry run, or of a take-back
	take         // stop, and recover
	explain      // write why the recovery has not begun
)

// judge is the pure part of Serve. leaderless says that the server has not served for syncLimit. A start or
// an election takes less, and is no loss.
func judge(mail datadir.Mail, cfg *config.Config, h ensemble.Health, leaderless bool) reply {
	if mail.TakeBack {
		return judgeTakeBack(mail, h, leaderless)
	}
	if mail.Taken && h.Serving {
		return reply{step: answer}
	}
	if mail.Taken && h.Reason != nil && mail.Waits != h.Reason.Detailed() {
		return reply{explain, h.Reason.Detailed()}
	}
	if mail.Taken || !mail.Awaited {
		return reply{}
	}
	desired := cfg.Ensemble.DesiredMembers
	hasData := h.LineageStatus.Last > 0
	switch {
	case desired == nil || !cfg.Distributed():
		return reply{answer, "this server is not a member of an ensemble with members.managed"}
	case h.Mode != "looking":
		return reply{answer, `this server has a leader. To replace the data of a running ensemble, use "paddock restore --admin"`}
	case !desired.List.IsVoter(desired.Self):
		return reply{answer, "this server is not a voter in ZOO_SERVERS. Run the command on a voter"}
	case mail.Backup && hasData:
		return reply{answer, "this server has data. Run the command without --from, or wipe all servers first"}
	case !hasData && h.LineageStatus.HasData != 0:
		// Beside a backup that voter would never be elected, so the last copy would not serve.
		return reply{answer, fmt.Sprintf("this server has no data, but server %d does. "+
			"Run the command there, without --from. To discard that data and restore a backup, wipe all servers first",
			h.LineageStatus.HasData)}
	case !mail.Backup && !hasData:
		if !h.LineageStatus.Empty && !leaderless { // Last is also 0 as a search begins
			return reply{}
		}
		return reply{answer, "this server has no data. Run the command on a server with data, or add --from"}
	case h.LineageStatus.Outside != "" && h.LineageStatus.Unverified != "":
		return reply{answer, h.LineageStatus.Unverified}
	case h.LineageStatus.Outside != "":
		return reply{answer, "the other servers have a different lineage (cluster ID): " + h.LineageStatus.Outside + ". " + h.LineageStatus.Remedy}
	case h.LineageStatus.LeftOut != 0:
		return reply{answer, fmt.Sprintf("server %d has newer data, but is not a voter in ZOO_SERVERS. Add it there, or stop it to discard its writes", h.LineageStatus.LeftOut)}
	}
	leftOut := slices.DeleteFunc(h.Membership.Voters(), desired.List.IsVoter)
	mayReturn := func(id int64) bool { return !slices.Contains(mail.Gone, id) }
	switch {
	case slices.ContainsFunc(leftOut, mayReturn):
		ids, _ := json.Marshal(leftOut) // numbers cannot fail
		return reply{answer, fmt.Sprintf("ZOO_SERVERS omits the voters %s. If they are only stopped or partitioned, "+
			"their writes would be lost, and they could cause a split brain. Add them to ZOO_SERVERS and start them, "+
			"with empty volumes if necessary. Or confirm that their volumes are gone, and add --gone=%s",
			ids, bytes.Trim(ids, "[]"))}
	case mail.DryRun:
		data := fmt.Sprintf("the newest surviving data. This server's data ends at %s; writes that only the lost servers had are discarded", h.LineageStatus.Last)
		if mail.Backup {
			data = "the backup. Later writes are discarded"
		}
		if mail.Backup && h.LineageStatus.MayHaveData != 0 {
			data += ". It would first wait, since " + mayHaveData(h.LineageStatus.MayHaveData)
		}
		return reply{plan, fmt.Sprintf("would continue with the voters %v instead of %v, using %s",
			desired.List.Voters(), h.Membership.Voters(), data)}
	case mail.Backup && h.LineageStatus.MayHaveData != 0:
		why := mayHaveData(h.LineageStatus.MayHaveData)
		if mail.Waits != why {
			return reply{explain, why}
		}
	case leaderless:
		return reply{step: take}
	}
	return reply{}
}

func mayHaveData(sid int64) string {
	return fmt.Sprintf("server %d has not responded, and may have newer data than the backup. "+
		"Start it, or remove it from ZOO_SERVERS", sid)
}
