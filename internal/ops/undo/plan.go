// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"paddock/internal/ops/progress"
	"paddock/internal/ops/subtree"
	"paddock/zk"
)

// Defaults of Options.
const (
	DefaultMaxRequest = 1_000_000 // just below the default of jute.maxbuffer
	DefaultMaxRaise   = 1_000_000 // writes about 100 MB of log for a counter
)

// Options shape a plan.
type Options struct {
	KeepNew    bool // a Target from At deletes nothing
	NoVersions bool
	NoCounters bool
	MaxRaise   int               // of one version or counter; 0 is the default
	MaxRequest int               // bytes in one transaction; 0 is the default
	Progress   progress.Reporter // may be nil

	// One of these guards a high counter against clients that share the session's login.
	Digest         string // "user:password" of the session
	ClientsStopped bool
}

// A Plan is the writes that bring a server to a Target.
type Plan struct {
	Options
	c        *zk.Client
	target   *Target
	jobs     []*job // parents first, then the deletions
	batches  [][]piece
	ids      identities
	warnings map[string][]string // the paths for each text
}

// A job is the writes to one znode.
type job struct {
	*wanted
	have subtree.Node // the server's state; zero if the znode is missing

	create, remove  bool
	newData, newACL bool // of an existing znode
	sets, aclSets   int
	behind          int      // how far the counter is below the wanted one
	newChildren     int      // each of them advances the counter
	skips           int      // sequence numbers to use up
	interimACL      []zk.ACL // holds until the last setACL
}

// The warnings of a plan.
const (
	warnDiffers   = "znodes that exist again with other data or another ACL stay as they are (restore --path overwrites them)"
	warnDenied    = "znodes that exist and that this session may not read stay as they are"
	warnEphemeral = "ephemeral znodes are in the way and stay as they are"
	warnHiddenACL = "ACLs may differ in a password, which only a session with the admin permission can see"
	warnUnknown   = "the files lack later changes, so sequence numbers given out since may repeat (the server's own files have them)"
	warnSlowCount = "sequence counters take several transactions to rise, and clients can get old numbers until then"
)

// NewPlan compares t with the server. It only reads.
func NewPlan(ctx context.Context, c *zk.Client, t *Target, opt Options) (*Plan, error) {
	if c.Chroot() != "" {
		return nil, errors.New("the files have full paths: name the server without a chroot")
	}
	opt.MaxRaise, opt.MaxRequest = cmp.Or(opt.MaxRaise, DefaultMaxRaise), cmp.Or(opt.MaxRequest, DefaultMaxRequest)
	opt.Progress = progress.Or(opt.Progress)
	p := &Plan{Options: opt, c: c, target: t, warnings: map[string][]string{}}
	defer p.Progress.Clear()
	for _, step := range []func(context.Context) error{p.read, p.identify, p.compare, p.findNew, p.schedule} {
		if err := step(ctx); err != nil {
			return nil, withRemedy(err)
		}
	}
	return p, nil
}

func (p *Plan) warn(text string, j *job) { p.warnings[text] = append(p.warnings[text], j.path) }

// read makes a job for each wanted znode, with the server's state.
func (p *Plan) read(ctx context.Context) error {
	if err := p.c.Sync(ctx, p.target.root); err != nil { // a follower may lag
		return err
	}
	for _, at := range slices.Sorted(maps.Keys(p.target.znodes)) {
		p.jobs = append(p.jobs, &job{wanted: p.target.znodes[at]})
	}
	p.Progress.Start("comparing", int64(len(p.jobs)), "znodes")
	return subtree.Each(len(p.jobs), func(i int) error {
		defer p.Progress.Add(1)
		j := p.jobs[i]
		err := subtree.Walk(ctx, p.c, j.path, subtree.Reading{Data: true, ACL: true, Levels: 1}, func(n *subtree.Node) error {
			j.have = *n
			return nil
		})
		switch {
		case errors.Is(err, zk.ErrNoNode):
			j.create = true
		case errors.Is(err, zk.ErrNoAuth) && !p.overwrites(j):
			j.have.Denied = err
		default:
			return err
		}
		return nil
	})
}

func (p *Plan) overwrites(j *job) bool { return p.target.overwrite && !j.parentOnly }

// compare decides on the writes of each job.
func (p *Plan) compare(context.Context) error {
	parents := map[string]*job{} // that can have children
	for _, j := range p.jobs {
		parent := parents[path.Dir(j.path)]
		switch {
		case parent == nil && j.path != "/":
			j.create = false
			continue
		case j.have.Stat.EphemeralOwner != 0:
			p.warn(warnEphemeral, j)
			continue
		case j.create:
			parent.newChildren++
			j.interimACL = j.acl
			p.raise(j, true, true)
		case j.have.Denied == nil:
			p.compareExisting(j)
		case !j.parentOnly:
			p.warn(warnDenied, j)
		}
		parents[j.path] = j
		if known := p.target.known; !p.NoCounters && !j.gone &&
			(j.create && parent.have.Stat.Pzxid > known || !j.parentOnly && j.have.Stat.Czxid > known) {
			p.warn(warnUnknown, j)
		}
		if most := max(j.sets, j.aclSets, j.behind); most > p.MaxRaise {
			return fmt.Errorf("%s needs %d writes to reach its version and %d to reach its sequence counter: "+
				"use --max-raise %d, --no-versions or --no-counters", j.path, max(j.sets, j.aclSets), j.behind, most)
		}
	}
	return nil
}

func (p *Plan) compareExisting(j *job) {
	sameData, sameACL := bytes.Equal(j.data, j.have.Data), slices.Equal(j.acl, j.have.ACL)
	hidden := !sameACL && slices.EqualFunc(j.acl, j.have.ACL, looksLike)
	recreated := j.czxid != j.have.Stat.Czxid
	j.interimACL = j.have.ACL
	if p.overwrites(j) {
		j.newData, j.newACL = !sameData, !sameACL && !hidden
		if hidden && (recreated || j.aversion != j.have.Stat.Aversion) {
			p.warn(warnHiddenACL, j)
		}
	} else {
		j.newACL = recreated && p.ids.unfinished(j.acl, j.have.ACL) // an earlier run stopped halfway
		if !j.parentOnly && !(sameData && (sameACL || hidden || j.newACL)) {
			p.warn(warnDiffers, j)
		}
	}
	if !j.parentOnly || recreated {
		p.raise(j, sameData || j.newData, sameACL || j.newACL)
	}
	if j.newData {
		j.sets = max(j.sets, 1)
	}
	if j.newACL {
		j.aclSets = max(j.aclSets, 1)
	}
}

// raise plans to advance the counter, and the versions of the data and the ACL if they are named.
func (p *Plan) raise(j *job, data, acl bool) {
	st := j.have.Stat
	if data && !p.NoVersions && j.version > st.Version {
		j.sets = int(j.version) - int(st.Version)
	}
	if acl && !p.NoVersions && j.aversion > st.Aversion {
		j.aclSets = int(j.aversion) - int(st.Aversion)
	}
	if !p.NoCounters {
		counter := uint32(st.Cversion+st.NumChildren) / 2 // docs/protocol/storage.md#stored-stat
		j.behind = max(0, int(j.counter)-int(counter))
	}
}

// findNew plans to delete the znodes that the target lacks. Ephemeral znodes stay, and so do their parents.
func (p *Plan) findNew(ctx context.Context) error {
	if !p.target.overwrite || p.KeepNew {
		return nil
	}
	p.Progress.Start("listing", 0, "znodes")
	var found []*subtree.Node
	err := subtree.Walk(ctx, p.c, p.target.root, subtree.Reading{}, func(n *subtree.Node) error {
		p.Progress.Add(1)
		if reserved(n.Path) {
			n.Children = nil
			return nil
		}
		if p.target.znodes[n.Path] == nil {
			found = append(found, n)
		}
		return n.Denied
	})
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return err
	}
	stays := map[string]bool{}
	for _, n := range slices.Backward(found) {
		if n.Stat.EphemeralOwner != 0 || stays[n.Path] {
			stays[path.Dir(n.Path)] = true
		} else {
			p.jobs = append(p.jobs, &job{wanted: &wanted{znode: znode{path: n.Path}}, have: *n, remove: true})
		}
	}
	return nil
}
