// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paddock/internal/ops/probe/doctor"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/top"
	"paddock/internal/ops/probe/words"
	"paddock/internal/web/console/api"
)

type overview struct {
	Time    time.Time `json:"time"`
	Members []member  `json:"members"`
	Health  health    `json:"health"`
	Notes   []string  `json:"notes"`
	Admin   bool      `json:"admin"` // the console knows admin servers

	roster roster
	survey members.Survey
}

type member struct {
	ID   string `json:"id,omitempty"`
	Host string `json:"host,omitempty"`
	top.Vitals
	Paddock bool `json:"paddock"`
}

func (o *Operator) ensemble(c *api.Call) error {
	s := o.of(c.Ensemble)
	v, err := s.overview.get(c.Context(), freshFigures, s.takeOverview)
	if err != nil {
		return err
	}
	return c.JSON(v)
}

func (s *state) takeOverview(ctx context.Context) (overview, error) {
	f, vitals := s.poll(ctx, s.overview.value) // get holds its mutex
	if f.err != nil {
		return overview{}, f.err
	}
	r := f.roster
	v := overview{Time: time.Now().UTC(), Notes: []string{}, Admin: len(s.Admin) > 0, roster: r, survey: f.survey}
	if r.note != "" {
		v.Notes = append(v.Notes, r.note)
	}
	var refusing []string
	for _, m := range r.List {
		own := top.NoVitals(words.Status{State: words.Unknown, Reason: noAddress})
		if i := slices.IndexFunc(vitals, func(v top.Vitals) bool { return v.Addr == m.Addr }); i >= 0 {
			own = vitals[i]
		}
		row := member{m.ID, m.Host, own, own.Srvr.Paddock}
		if r.isBalanced() {
			row.Vitals = behindBalancer(own.Status)
		}
		v.Members = append(v.Members, row)
		if own.NoMntr {
			refusing = append(refusing, m.Addr)
		}
	}
	if refusing != nil {
		v.Notes = append(v.Notes, "To see latency and flush time, add mntr to 4lw.commands.whitelist of "+strings.Join(refusing, ", ")+".")
	}
	s.points.add(v)
	s.judge(ctx, &v)
	return v, nil
}

const noAddress = "the console does not know its client address: name it in --server"

// judge adds the verdict to v, with its states and the members that the console cannot see.
func (s *state) judge(ctx context.Context, v *overview) {
	rows := make([]words.Status, len(v.Members))
	for i, m := range v.Members {
		rows[i] = m.Status
		rows[i].ID = m.ID
	}
	verdict := v.survey.Judge(ctx, s.Words(), rows)
	for i, row := range verdict.Rows {
		if i == len(v.Members) {
			row.Addr, row.Reason = "", noAddress
			v.Members = append(v.Members, member{Vitals: top.NoVitals(row)})
		}
		v.Members[i].ID, v.Members[i].Status = row.ID, row
	}
	v.Health = healthOf(verdict, v.roster.given)
}

// behindBalancer keeps only whether the address is served, because each response may be another server's.
func behindBalancer(s words.Status) top.Vitals {
	reason := "the address leads to several servers, as a load balancer does"
	if s.Addr == "" {
		reason = "it cannot be reached directly, and the console's address leads to several servers"
	}
	if s.State == words.Down {
		reason = s.Reason
	}
	return top.NoVitals(words.Status{Addr: s.Addr, State: s.State, Reason: reason})
}

// kinds reports whether any member has said that it is paddock, and whether any has said that it is Apache's server.
func (s *state) kinds(ctx context.Context) (paddock, apache bool) {
	v, _ := s.overview.get(ctx, freshMembers, s.takeOverview) // after a failure it has no members
	for _, m := range v.Members {
		paddock = paddock || m.Paddock
		apache = apache || !m.Paddock && m.Version != ""
	}
	return paddock, apache
}

type report struct {
	Time time.Time `json:"time"`
	*doctor.Report
	Config string `json:"config,omitempty"` // the zoo.cfg of --from, for the command that examines the files

	states string // of the members, before the examination
}

// states sums up what the doctor's advice depends on.
func (v overview) states() (text string) {
	for _, m := range v.Members {
		text += fmt.Sprintln(m.Addr, m.State, m.Mode)
	}
	return text
}

// doctor gives the doctor no files, even with --from: their findings are not for every client,
// and their checks load the server's disk.
func (o *Operator) doctor(c *api.Call) error {
	s := o.of(c.Ensemble)
	now, err := s.overview.get(c.Context(), freshFigures, s.takeOverview)
	if err != nil {
		return err
	}
	examine := func(ctx context.Context) (report, error) {
		r, err := s.members(ctx)
		if err != nil {
			return report{}, err
		}
		found, err := doctor.Examine(ctx, doctor.Options{Addrs: r.Addrs(), Client: s.Words()})
		return report{time.Now().UTC(), found, s.configFile(), now.states()}, err
	}
	v, err := s.report.get(c.Context(), freshDoctor, examine)
	if err == nil && v.states != now.states() { // its advice would contradict the list of members
		v, err = s.report.get(c.Context(), 0, examine)
	}
	if err != nil {
		return err
	}
	if !c.HasFiles {
		v.Config = ""
	}
	return c.JSON(v)
}

// configFile returns the absolute path of the zoo.cfg that --from names, or "".
func (s *state) configFile() string {
	if filepath.Ext(s.From) != ".cfg" {
		return ""
	}
	file, _ := filepath.Abs(s.From)
	return file
}
