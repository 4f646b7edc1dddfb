// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"strconv"
	"strings"
	"sync"

	"paddock/internal/server/ensemble"
)

// notServing is the answer to most words while there is no leader.
const notServing = "This ZooKeeper instance is not currently serving requests\n"

const readOnly = "read-only"

func (a *Admin) health() ensemble.Health {
	if a.src.Ensemble == nil {
		return ensemble.Health{}
	}
	return a.src.Ensemble()
}

// frozen returns a copy that sees a fixed state of the ensemble, so that one answer is
// consistent.
func (a *Admin) frozen() *Admin {
	now := *a
	if a.src.Ensemble != nil {
		now.src.Ensemble = sync.OnceValue(a.src.Ensemble) // on demand, because it waits for the tree
	}
	return &now
}

// mode returns the server's mode, or "" while it is not serving. As in Apache ZooKeeper,
// leaderServes=no hides a leader only on the client port.
func (a *Admin) mode() string {
	if a.src.Ensemble == nil {
		return "standalone"
	}
	switch h := a.src.Ensemble(); {
	case h.Serving && h.Mode == "leader" && !a.src.Config.LeaderServes && a.onClientPort:
		return ""
	case h.Serving:
		return h.Mode
	case h.ReadOnly:
		return readOnly
	}
	return ""
}

// staysOut reports whether the server has another history than its ensemble.
func (a *Admin) staysOut() bool { return a.health().LineageStatus.Outside != "" }

// isLearner reports whether another server leads.
func (a *Admin) isLearner() bool {
	m := a.mode()
	return m == "follower" || m == "observer" || m == readOnly
}

// access is the answer to isro.
type access struct{ word }

func (s access) fields() Object { return Object{{"read_only", s.word == "ro"}} }

func (a *Admin) writable() answer {
	switch a.mode() {
	case "":
		return access{"null"}
	case readOnly:
		return access{"ro"}
	}
	return access{"rw"}
}

func (a *Admin) proposals() *sizes {
	h := a.health()
	switch {
	case !h.Serving || h.Mode != "leader":
		return nil
	case h.MaxProposalBytes == 0:
		return &sizes{-1, -1, -1}
	}
	return &sizes{h.LastProposalBytes, h.MinProposalBytes, h.MaxProposalBytes}
}

func (a *Admin) serverID() int64 { return a.health().Sid }

// peerState returns the lines of mntr that describe the peer's role.
func (a *Admin) peerState() metrics {
	h := a.health()
	if !h.Serving {
		return nil
	}
	m := metrics{{"peer_state", h.PeerState}}
	if h.Mode == "observer" {
		m = append(m, pair{"observer_master_id", h.Master})
	}
	return m
}

// ensembleSettings is an ensemble member's answer to conf.
type ensembleSettings struct {
	settings
	Membership string // no newline at its end
}

func (s ensembleSettings) appendText(b []byte) []byte {
	b = s.pairs.appendText(b)
	if s.Membership == "" {
		return b
	}
	return append(append(b, "membership: \n"...), s.Membership...)
}

func (a *Admin) ensembleSettings() []pair {
	e, h := &a.src.Config.Ensemble, a.health()
	var election, quorum []string
	for _, addr := range h.Own.Addrs {
		election = append(election, strconv.Itoa(addr.ElectionPort))
		quorum = append(quorum, strconv.Itoa(addr.QuorumPort))
	}
	return []pair{
		{"initLimit", e.InitLimit},
		{"syncLimit", e.SyncLimit},
		{"electionAlg", e.ElectionAlg},
		{"electionPort", strings.Join(election, "|")},
		{"quorumPort", strings.Join(quorum, "|")},
		{"peerType", oneIf(h.Observer)},
	}
}

// membership returns the text of the committed membership, or "" on a read-only server.
func (a *Admin) membership() string {
	if h := a.health(); h.Serving {
		return h.Membership.String()
	}
	return ""
}
