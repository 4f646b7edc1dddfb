// SPDX-License-Identifier: Apache-2.0

package lineage

import (
	"fmt"
	"time"
)

// ForkedFrom reports whether c's server left the other server's ensemble and has written since: after
// a recovery, with a shortened server list, or standalone.
func (c Card) ForkedFrom(other Card) bool {
	if other.Blank() || c.sameID(other) || c.ReplacedBy != nil {
		return false
	}
	continues := other.ID != "" && c.Origin.Continues == other.ID
	hasWritten := c.Zxid > c.Origin.At && c.Zxid.Counter() != 0 // an epoch's first transaction has the counter 1
	return (continues || c.Replaces(other)) && hasWritten
}

// MayBeNewer reports whether c's last write may be more recent than the other server's. Zxids cannot order
// two forks, so it compares timestamps. Clocks can be wrong: never use the result to discard data.
//
// The result is true if either time is unknown. In particular, a server that is serving sends no time.
func (c Card) MayBeNewer(other Card) bool {
	return !c.Last.Logged() || !other.Last.Logged() || c.Last.Time > other.Last.Time
}

// ExplainFailback describes why a stale server waits for a survivor, and the steps to keep the data of either.
// Both servers report this text, so that their advice agrees.
func ExplainFailback(staleID int64, stale Card, survivorID int64, survivor Card) (text string, steps []string) {
	text = fmt.Sprintf("server %d continued without server %d, so an operator must choose which data to keep; %s; %s",
		survivorID, staleID, describeSide(survivorID, survivor), describeSide(staleID, stale))
	return text, []string{
		"Each side may have writes that the other lacks, so first back up both with " + BackupCommand + ".",
		fmt.Sprintf("To keep the data of server %[1]d, stop server %[2]d and all servers that have the same data, "+
			"move their version-2 directories away, and keep server %[1]d running as a voter. "+
			"That is the normal choice if clients have used server %[1]d since an outage, "+
			"and loses the writes that never reached it. %[3]s", survivorID, staleID, AdviceAddServers),
		fmt.Sprintf("To keep the data of server %[2]d, stop server %[1]d and all servers that have the same data, "+
			"and move their version-2 directories away; then restart the remaining servers, "+
			"and start the wiped ones last, with the full server list. "+
			"That loses every write that server %[1]d has accepted since the two diverged.", survivorID, staleID),
	}
}

func describeSide(sid int64, c Card) string {
	lastWrite := "last wrote at an unknown time"
	switch {
	case c.Last.Logged():
		lastWrite = "last wrote at " + time.UnixMilli(c.Last.Time).UTC().Format(time.RFC3339)
	case c.Serving:
		lastWrite = "was accepting writes when last seen"
	}
	if c.ID == "" {
		return fmt.Sprintf("server %d %s (zxid %s)", sid, lastWrite, c.Zxid)
	}
	return fmt.Sprintf("server %d %s (zxid %s, lineage %s)", sid, lastWrite, c.Zxid, c.ID)
}
