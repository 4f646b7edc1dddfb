// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/config/limit"
	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/watch"
	"paddock/internal/observe/usage"
	"paddock/internal/request/pipeline"
)

func (a *Admin) diagnostics() answer {
	d := diag.Diagnostics{MaxBuffer: a.src.Config.JuteMaxBuffer, Replaced: a.replaced(), History: a.src.Reach(), Repairs: a.src.Repairs()}
	if h := a.health(); h.Membership != nil {
		d.ID, d.Members = h.Sid, h.Membership.String()
		if !a.diskHangs(a.src.Config.DataDir) {
			d.AcceptedEpoch, _ = a.src.AcceptedEpoch() // 0 stands for unknown
		}
		d.Outside, d.Remedy = h.LineageStatus.Outside, h.LineageStatus.Remedy
		d.Unverified = h.LineageStatus.Unverified != ""
		d.Rival = h.LineageStatus.Rival
		d.RecoveryWaits = h.LineageStatus.RecoveryWaits
		d.DigestStatus = h.DigestStatus
		if h.Reason != nil {
			d.LastResort = h.Reason.LastResort
		}
		if h.Serving {
			d.Role, d.Epoch = h.Mode, h.Epoch
			d.ComparedAt, d.Differed = a.src.Pipeline.DigestChecker().Last()
		}
	}
	if a.hasTree() {
		t := a.src.Pipeline.Tree()
		v := t.View(0)
		if d.Zxid = v.Zxid(); t.Shows() <= d.Zxid { // a fuzzy tree matches no other
			d.Digest = v.Digest()
		}
		v.Close()
		d.Clients = a.clientFacts()
	}
	if s := a.health().LineageStatus; s.Lineage != nil && (a.hasTree() || s.Last != 0) {
		card := s.Lineage.Card(max(d.Zxid, s.Last), d.AcceptedEpoch)
		d.Lineage = &card
	}
	for _, h := range a.sessionHosts(1, a.allows("diag", true)) {
		d.MostSessions = diag.HostFacts{Addr: h.Addr, Sessions: h.Sessions}
	}
	d.Refused = a.src.Pipeline.Refusals()
	for kind, r := range d.Refused {
		if !a.allows("diag", true) && a.src.Config.Secure.Addr != "" { // as in sessionHosts
			r.Addr = usage.Hidden
			d.Refused[kind] = r
		}
	}
	d.Memory = new(a.src.Pipeline.MemoryStatus())
	d.MostGrown = a.mostGrown(a.allows("diag", true))
	d.Limits = a.ruleFacts()
	d.Changeable = a.src.InForce().ChangeableValues()
	d.Time = time.Now()
	return jsonLine(d)
}

func (a *Admin) ruleFacts() (list []diag.RuleFacts) {
	cfg := a.src.InForce()
	for _, r := range cfg.Limits {
		list = append(list, diag.RuleFacts{
			Name:        r.Name,
			Fingerprint: r.Fingerprint(),
			Temporary:   cfg.ChangedSinceStart(config.LimitPrefix + r.Name),
			NoZnode:     r.Who.Scheme == limit.Path && a.src.Pipeline.LooksMistyped(r),
		})
	}
	return list
}

// lineage answers lnge, by which paddock status tells two leaders of one ensemble from those of two.
func (a *Admin) lineage() answer {
	h := a.health()
	var id string
	var predecessors []string
	if l := h.LineageStatus.Lineage; l != nil {
		id = l.ID
		predecessors = l.Predecessors()
	}
	isSuccessor := len(predecessors) > 0 // the id of Apache's data is "", which the list does not show
	text := fmt.Sprintf("Server: %d\nMode: %s\nLineage: %s\nPredecessors: %s\nStarted: %s\nSuccessor: %t\n",
		h.Sid, a.mode(), id, strings.Join(predecessors, " "), a.Started(), isSuccessor)
	if rival := h.LineageStatus.Rival; rival != "" {
		text += "Second ensemble: " + rival + ". " + zab.RivalRemedy + "\n"
	}
	risks := a.restartRisks()
	if warnings := append(a.warnings(), risks...); len(warnings) > 0 {
		text += "Warning: " + strings.Join(warnings, "; ") + "\n"
	}
	if len(risks) > 0 {
		text += "Restart is unsafe: true\n"
	}
	if h.Membership != nil {
		text += "Members: " + h.Membership.Outline() + "\n"
	}
	if url := a.adminURL.Load(); url != nil && a.local {
		text += "Admin: " + *url + "\n"
	}
	return word(text + a.reasonLines())
}

// warnings returns the failures that affect neither readiness nor a restart. None contains a newline.
func (a *Admin) warnings() (list []string) {
	if kinds := a.src.Pipeline.MemoryStatus().Refusing; len(kinds) > 0 {
		list = append(list, "memory.dataLimit is reached, so it rejects requests that need more memory for "+
			strings.Join(kinds, ", "))
	}
	return list
}

func jsonLine(v any) word {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // these types, and every usage.Value, have a form in JSON
	}
	return word(append(text, '\n'))
}

func (a *Admin) clientFacts() (list []diag.ClientFacts) {
	var clients []*pipeline.Client
	a.src.Connections(func(c *pipeline.Client) { clients = append(clients, c) })
	index := map[watch.Watcher]int{}
	for _, c := range clients {
		if c.Session() != nil {
			index[c] = len(list)
			list = append(list, diag.ClientFacts{Addr: c.Peer, LastXid: c.Stats().LastXid, OldHandshake: c.OldHandshake()})
		}
	}
	a.src.Pipeline.Watches().All(func(path string, w watch.Watcher, n int) {
		i, ok := index[w]
		if !ok {
			return
		}
		list[i].Watches += n
		list[i].WatchedBytes += n * len(path)
		v := a.src.Pipeline.Tree().View(0) // one for each path, so that no write waits long
		defer v.Close()
		if v.Find(path) == 0 {
			list[i].WatchedMissing += n
		}
	})
	return list
}
