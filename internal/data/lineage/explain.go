// SPDX-License-Identifier: Apache-2.0

package lineage

import (
	"fmt"
	"strings"
)

// UsualConfig stands for zoo.cfg in advice. Any client can read that advice, so it has no path of the host.
const UsualConfig = "/etc/zookeeper/zoo.cfg"

// BackupCommand saves all data of a server, even one that is stopped or has no quorum.
const BackupCommand = `"paddock backup --from ` + UsualConfig + ` --uncommitted /var/backups/paddock-conflict"`

// AdviceAddServers says how to add empty servers without a split brain (docs/operate/ensembles.md#add-servers-safely).
const AdviceAddServers = "Add the wiped servers one at a time. " +
	"If the running voters do not list them, they could form a second quorum. In that case, " +
	"start each one with the voters' server list plus itself, and wait until it is ready; " +
	"then add it to the other lists and do a rolling restart, or use reconfig."

// ForContainer returns advice with a backup command that works in the image, which has no /var/backups.
// config is the path of the container's zoo.cfg, quoted for a shell.
func ForContainer(advice, config string) string {
	backup := `"paddock backup --from ` + config + ` --uncommitted -", redirected to a file outside the container`
	return strings.ReplaceAll(advice, BackupCommand, backup)
}

// String describes the data for an operator.
func (c Card) String() string {
	switch {
	case c.Seed():
		return fmt.Sprintf("%s, which has never been used by an ensemble", c.Origin)
	case c.SoleVoter:
		return fmt.Sprintf("lineage %s with writes up to zxid %s that were acknowledged by a single-voter ensemble", c.ID, c.Zxid)
	case c.Doubted && c.Settled:
		return fmt.Sprintf("a tree up to zxid %s that its lineage file (%s) does not describe", c.Zxid, c.ID)
	case c.ID == "" && c.Blank():
		return "no data"
	case c.ID == "":
		return fmt.Sprintf("an ensemble's data up to zxid %s", c.Zxid)
	}
	return fmt.Sprintf("lineage %s up to zxid %s, initialized from %s", c.ID, c.Zxid, c.Origin)
}

// String describes the origin for an operator.
func (o Origin) String() string {
	switch o.Kind {
	case Empty:
		return "an empty tree"
	case Restored:
		if o.Time == "" {
			return fmt.Sprintf("data restored from a backup as of zxid %s", o.At)
		}
		return fmt.Sprintf("data restored from a backup as of %s (zxid %s)", o.Time, o.At)
	case Single:
		return fmt.Sprintf("the data of a standalone server up to zxid %s", o.Zxid)
	case Alone:
		return fmt.Sprintf("the data of a former member that ran standalone up to zxid %s", o.Zxid)
	case Copied:
		return fmt.Sprintf("files that were copied or truncated at zxid %s", o.Zxid)
	case Recovered:
		return fmt.Sprintf("a forced recovery at zxid %s", o.At)
	case Minority:
		return fmt.Sprintf("a minority that continued with an edited server list after zxid %s", o.At)
	}
	return "the data of an earlier server"
}

// Conflict names the histories of this server and of another.
func Conflict(own Card, otherName string, other Card) string {
	return fmt.Sprintf("this server has %s; %s has %s", own, otherName, other)
}

// RemedySteps says how to end a conflict in favour of either history, the less harmful way first.
// outvoted says that the other history is the one in service.
func RemedySteps(own Card, otherName string, other Card, outvoted bool) (steps []string) {
	theirs := fmt.Sprintf("To keep the data of %s, stop this server, move its version-2 directories away and start it again with the full server list.", otherName)
	ours := fmt.Sprintf("To keep this server's data, stop %s and every server with the same data, "+
		"move their version-2 directories away, and keep this one running. %s", otherName, AdviceAddServers)
	yields := own.spare()
	if own.spare() == other.spare() {
		yields = outvoted
	}
	switch {
	case !own.spare() && !other.spare():
		// A foreign member and one that new servers have outnumbered see the same cards.
		steps = append(steps, "Both data sets have served clients, so first back up both with "+BackupCommand+", and determine which one the clients need.")
	case !own.Blank() && !other.Blank():
		steps = append(steps, "Copied or restored files can be the newer data, so first back up both with "+BackupCommand+".")
	}
	if yields {
		return append(steps, theirs, ours)
	}
	return append(steps, ours, theirs)
}

// Explain says why a successor has fenced a server whose data is own, and what ends that.
// inContainer says that the server runs in a container, in which no command finds it stopped.
func (r Replacement) Explain(own Card, inContainer bool) (text string, steps []string) {
	takeBack := `stop the recovered servers and this one, and run "paddock server recover ` +
		UsualConfig + ` --take-back" on this server`
	join := "stop this server and move its version-2 directories away. " + AdviceAddServers
	if inContainer {
		join = "remove this container and its data volumes. See docs/recovery/containers.md#fail-back-containers."
		takeBack = `stop the recovered servers, and run "paddock container recover --take-back" in this container`
	}
	text = fmt.Sprintf("a recovery has replaced this server's ensemble; this server has %s; "+
		"the recovery started lineage (cluster ID) %s after zxid %s, as reported by server %d",
		own, r.ID, r.At, r.Server)
	return text, []string{
		"This server may have writes that the recovered ensemble lacks, so first save them with " + BackupCommand + ".",
		"If the recovery was a rehearsal or a mistake, " + takeBack + ". That keeps this server's data, and loses every write since the recovery.",
		"Otherwise join the recovered ensemble: " + join,
	}
}

// ExplainHearsay is like Explain, for a server that knows of the successor only from another replaced server.
func (r Replacement) ExplainHearsay(otherName string, own Card) (text, step string) {
	text = fmt.Sprintf("%s reports that a recovery replaced the ensemble that both servers belong to; "+
		"this server has %s; the recovery started lineage (cluster ID) %s after zxid %s",
		otherName, own, r.ID, r.At)
	return text, fmt.Sprintf("Stop this server, or restore its connectivity to server %d of the recovered ensemble. Keep its files.", r.Server)
}

// spare reports whether the data has no writes of its own.
func (c Card) spare() bool {
	isRestore := c.Seed() && c.Origin.Kind == Restored
	return c.Blank() || isRestore || c.IsCopy()
}

// Evidence says what a comparison has found, as the end of a sentence that names a conflict.
func (r Relation) Evidence() string {
	switch r {
	case Diverged, Foreign:
		return "; their logs have different transactions with the same zxid"
	case Unproven:
		return "; no common transaction was found"
	}
	return ""
}
