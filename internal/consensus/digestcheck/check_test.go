// SPDX-License-Identifier: Apache-2.0

package digestcheck

import (
	"encoding/json"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
)

const patience = 10 * time.Second

// What a voter can say of the leader of epoch 5. The difference is at zxid 7.
var (
	silent    = Status{}
	agreeing  = Status{Epoch: 5, Zxid: 7}
	objecting = Status{Epoch: 5, Zxid: 7, Differs: true}
	newcomer  = Status{Epoch: 5, Zxid: 7, Differs: true, BroughtAlong: true}
	deposed   = Status{Epoch: 5, Zxid: 7, Differs: true, Led: true}
	loser     = Status{Epoch: 5, Zxid: 7, Differs: true, Outvoted: true}
)

// newCheck returns the check of server 1, which has the first status and has heard the others at time 0.
func newCheck(looking bool, voters ...Status) (*Check, *quorum.Config) {
	remotes := make([]Remote, len(voters)+1)
	c := New(Options{Self: 1, Tick: time.Second, Patience: patience, Remote: func(sid int64) *Remote { return &remotes[sid] }}, voters[0], true)
	members := &quorum.Config{}
	for i, s := range voters {
		sid := int64(i + 1)
		members.Members = append(members.Members, quorum.Member{ID: sid})
		if sid != 1 && s != silent {
			c.Heard(0, sid, s, looking)
		}
	}
	return c, members
}

func serving(c *Check, members *quorum.Config, leader int64, now time.Duration) Action {
	s := c.Status()
	c.Compared(0, Comparison{s.Epoch, s.Zxid, s.Differs}, true)
	action, _ := c.Decide(Situation{Now: now, Members: members, Serving: true, Epoch: 5, Leader: leader, MayStepDown: leader == c.opt.Self})
	return action
}

// Server 2 leads.
func TestWhoCopies(t *testing.T) {
	for name, tc := range map[string]struct {
		voters        []Status
		atOnce, later bool
	}{
		"a quorum agrees":                   {[]Status{objecting, agreeing, agreeing}, true, true},
		"one against one":                   {[]Status{objecting, agreeing, silent}, false, false},
		"one against one, of two voters":    {[]Status{objecting, agreeing}, false, false},
		"two against two, of four voters":   {[]Status{objecting, agreeing, agreeing, objecting}, true, true},
		"an agreement from before":          {[]Status{objecting, agreeing, {Epoch: 5, Zxid: 6}}, false, false},
		"an agreement with another leader":  {[]Status{objecting, agreeing, {Epoch: 4, Zxid: 9}}, false, false},
		"the leader is not in the quorum":   {[]Status{objecting, silent, agreeing, agreeing, agreeing}, false, false},
		"three brought along":               {[]Status{newcomer, agreeing, newcomer}, true, true},
		"2, 2, 1 brought along":             {[]Status{newcomer, agreeing, agreeing, newcomer, newcomer}, true, true},
		"brought along, of two voters":      {[]Status{newcomer, agreeing}, true, true},
		"brought along, a voter is down":    {[]Status{newcomer, agreeing, silent}, false, true},
		"an objector, which then goes down": {[]Status{newcomer, agreeing, objecting}, false, true},
		"all others have been deposed":      {[]Status{deposed, agreeing, deposed}, true, true},
		"the second difference":             {[]Status{{Epoch: 5, Zxid: 7, Differs: true, Copied: true}, agreeing, agreeing}, false, false},
	} {
		for now, want := range map[time.Duration]bool{0: tc.atOnce, patience: tc.later} {
			c, members := newCheck(false, tc.voters...)
			if got := serving(c, members, 2, now); (got == Resync) != want {
				t.Errorf("%s: after %v the action is %d", name, now, got)
			}
		}
	}
}

func TestVotersCopyInTurn(t *testing.T) {
	c, members := newCheck(false, agreeing, newcomer, newcomer)
	c.opt.Self = 3
	c.status = newcomer
	c.Heard(0, 1, agreeing, false)
	if got := serving(c, members, 1, 0); got == Resync {
		t.Error("server 3 leaves together with server 2")
	}
	c.Heard(0, 2, agreeing, false)
	if got := serving(c, members, 1, 0); got != Resync || !c.WantsTreeOf(1) || c.WantsTreeOf(2) {
		t.Errorf("after server 2 the action is %d", got)
	}
}

func TestWhenALeaderStepsDown(t *testing.T) {
	later := Status{Epoch: 5, Zxid: 8, Differs: true}
	for name, tc := range map[string]struct {
		voters []Status
		now    time.Duration
		want   bool
	}{
		"a quorum objects":                  {[]Status{agreeing, objecting, objecting}, 0, true},
		"a quorum differs, and one objects": {[]Status{agreeing, objecting, newcomer}, 0, true},
		"one objects":                       {[]Status{agreeing, objecting, silent}, 0, false},
		"nobody objects":                    {[]Status{agreeing, newcomer, deposed}, 0, false},
		"old reports":                       {[]Status{agreeing, objecting, objecting}, patience, false},
		"it has not compared that far":      {[]Status{agreeing, later, later}, 0, false},
		"its predictions fit nobody":        {[]Status{objecting, objecting, objecting}, 0, false},
		"the same after some time":          {[]Status{objecting, objecting, objecting}, patience - 1, true},
		"its predictions fit all others":    {[]Status{objecting, agreeing, agreeing}, 0, true},
	} {
		c, members := newCheck(false, tc.voters...)
		c.comparedAt = -1
		if got := serving(c, members, 1, tc.now); (got == StepDown) != tc.want {
			t.Errorf("%s: the action is %d", name, got)
		}
	}
}

func TestWhoStandsForLeader(t *testing.T) {
	for name, tc := range map[string]struct {
		voters        []Status
		atOnce, later bool
	}{
		"sound":                           {[]Status{{Copied: true}, silent, silent}, true, true},
		"the others may be sound":         {[]Status{objecting, agreeing, silent}, false, false},
		"it has deposed the leader":       {[]Status{objecting, deposed, silent}, true, true},
		"differences from two leaders":    {[]Status{objecting, {Epoch: 4, Differs: true}, silent}, false, true},
		"deposed":                         {[]Status{deposed, objecting, objecting}, false, false},
		"deposed, and agrees with a pair": {[]Status{{Epoch: 5, Led: true}, agreeing, objecting}, false, false},
		"deposed like another":            {[]Status{deposed, deposed, objecting}, false, true},
		"outvoted":                        {[]Status{loser, deposed, silent}, false, false},
		"every quorum needs it":           {[]Status{loser, agreeing}, false, true},
		"needed, but nobody else is up":   {[]Status{objecting, silent}, false, false},
	} {
		for now, want := range map[time.Duration]bool{0: tc.atOnce, patience: tc.later} {
			c, members := newCheck(true, tc.voters...)
			c.Decide(Situation{Now: now, Members: members, Looking: true})
			if c.MayLead() != want {
				t.Errorf("%s: after %v, it may lead: %v", name, now, c.MayLead())
			}
		}
	}
}

func TestWhatIsBroughtAlong(t *testing.T) {
	agrees := Comparison{Epoch: 5, Zxid: 6}
	unknown := Comparison{Epoch: 5, Zxid: -1}
	for name, tc := range map[string]struct {
		native bool
		saved  Status
		before []Comparison
		want   bool
	}{
		"from another program":       {false, Status{}, nil, true},
		"nothing was compared":       {false, Status{}, []Comparison{unknown}, true},
		"it has agreed since":        {false, Status{}, []Comparison{agrees}, false},
		"a restart":                  {true, Status{}, nil, false},
		"a restart before the copy":  {true, Status{BroughtAlong: true}, nil, true},
		"a note, but it then agreed": {true, Status{BroughtAlong: true}, []Comparison{agrees}, false},
	} {
		for _, enforced := range []bool{false, true} {
			c := New(Options{}, tc.saved, tc.native)
			for _, got := range tc.before {
				c.Compared(0, got, enforced)
			}
			c.Compared(0, Comparison{5, 7, true}, enforced)
			if s := c.Status(); s.BroughtAlong != tc.want || s.Differs != enforced || s.NeedsNote() != (tc.want || enforced) {
				t.Errorf("%s, enforced %v: %+v", name, enforced, s)
			}
		}
	}
}

// Server 1 is in doubt. Servers 2 and 3 are sound, or down.
func TestCandidacyBesideAnEmptyVoter(t *testing.T) {
	for name, tc := range map[string]struct {
		own                          Status
		secondIsEmpty, thirdIsBehind bool
		want                         Action
	}{
		"nobody else can be elected":         {newcomer, true, true, Stand},
		"the tree has gone wrong in service": {loser, true, true, Wait},
		"the third may have as much":         {newcomer, true, false, Wait},
		"the others can elect their own":     {newcomer, false, true, Wait},
	} {
		c, members := newCheck(true, tc.own, agreeing, silent)
		c.HeardOlderData(2, tc.secondIsEmpty)
		if tc.thirdIsBehind {
			c.HeardOlderData(3, false)
		}
		got, _ := c.Decide(Situation{Now: patience, Members: members, Looking: true})
		if got != tc.want {
			t.Errorf("%s: action %d, want %d", name, got, tc.want)
		}
	}
}

// A defect that spoils every copy must not cause one copy after another.
func TestCopiesEnd(t *testing.T) {
	c, members := newCheck(false, newcomer, agreeing, agreeing)
	copies := 0
	for ; copies < 5 && serving(c, members, 2, 0) == Resync; copies++ {
		c.LeftRole()
		c.SavedTree()
		c.Compared(0, Comparison{5, 7, true}, true)
	}
	if copies != 2 || !c.Status().Out() {
		t.Errorf("%d copies, and then %+v", copies, c.Status())
	}
}

func TestDeposedLeaderIsClearedByAQuorum(t *testing.T) {
	c, members := newCheck(false, Status{Epoch: 5, Zxid: 7, Led: true}, agreeing, objecting, objecting, silent)
	if got := serving(c, members, 2, 0); got != Tell || c.MayLead() {
		t.Errorf("with a pair: action %d, %+v", got, c.Status())
	}
	c.Heard(0, 5, agreeing, false)
	if got := serving(c, members, 2, 0); got != Tell || !c.MayLead() {
		t.Errorf("with a quorum: action %d, %+v", got, c.Status())
	}
	if got := serving(c, members, 2, 0); got != Wait || !c.Idle(patience) {
		t.Errorf("afterwards: action %d", got)
	}
}

// This format is in stored notes, and in the votes that the previous release sends and reads.
func TestEarlierFormat(t *testing.T) {
	const at = `{"epoch":5,"zxid":7`
	for text, want := range map[string]Status{
		at + `}`:                                agreeing,
		at + `,"differs":true}`:                 objecting,
		at + `,"differs":true,"led":true}`:      deposed,
		at + `,"differs":true,"outvoted":true}`: loser,
		at + `,"copied":true}`:                  {Epoch: 5, Zxid: 7, Copied: true},
	} {
		var got Status
		if err := json.Unmarshal([]byte(text), &got); err != nil || got != want {
			t.Errorf("%s is read as %+v, %v", text, got, err)
		}
		if written, _ := json.Marshal(want); string(written) != text {
			t.Errorf("%s is written as %s", text, written)
		}
	}
	var excused Status
	if err := json.Unmarshal([]byte(at+`,"differs":true,"excused":true}`), &excused); err != nil || excused != objecting {
		t.Errorf("an excused server is read as %+v, %v", excused, err)
	}
}
