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
	"sync"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/progress"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// Options shape a plan.
type Options struct {
	KeepNew    bool // a Target from At deletes nothing
	NoVersions bool
	NoCounters bool
	MaxRaise   int               // of one version or counter; 0 is the default
	MaxRequest int               // bytes in one transaction; 0 follows MaxBuffer
	MaxBuffer  int               // the server's jute.maxbuffer; 0 if unknown
	Progress   progress.Reporter // may be nil
	NoFlags    bool              // the caller has no command line, so errors must not tell it to add a flag
	Old        bool              // as in subtree.Rights
	Merge      bool              // take a change out of a value that was changed again; needs a preview
	Preview    bool              // also note a high number of writes, and ACLs that may refuse the writes

	// One of these guards a high counter against clients that share the session's login.
	Digests        []string // "user:password" of the session's logins
	ClientsStopped bool
}

// A Plan is the writes that bring a server to a Target.
type Plan struct {
	subtree.Plan
	Notes []string // what else to know before applying the plan

	opt      Options
	target   *Target
	jobs     []*job              // parents first
	warnings map[string][]string // the paths for each text
	running  tallies             // see Running
}

// A job is a wanted znode, and the write that brings it about.
type job struct {
	*wanted
	subtree.Write
	have subtree.Node // the server's state; zero if the znode is missing
}

// The warnings of a plan.
const (
	warnDiffers      = "znodes that exist again with other data or another ACL stay as they are (paddock restore --path overwrites them)"
	warnChangedAgain = "values that were changed again stay as they are"
	warnACLChanged   = "ACLs that were changed again stay as they are"
	warnEphemeralACL = "later changes to the ACLs of ephemeral znodes are not rolled back (paddock undo --acls reverts them)"
	warnSystemACL    = "later ACL changes in /zookeeper are not rolled back (paddock undo --acls reverts them)"
	warnMerged       = "values that were changed again are only partly reverted, to keep those later changes"
	warnDenied       = "znodes that exist and that this session may not read stay as they are"
	warnEphemeral    = "znodes are not restored where an ephemeral znode now has the same path"
	warnHiddenACL    = "current ACLs may differ from the earlier ones in a password hash, " +
		"which only a session with the admin permission can see"
	warnUnknown = "the source lacks the latest transactions, " +
		"so recent sequence numbers may repeat (use the server's own data directory to avoid this)"
	warnReopened  = subtree.WarnReopened + " (setAcl closes them again)"
	warnSlowCount = "restoring sequence counters takes several transactions, " +
		"and clients can get duplicate sequence numbers until it finishes"
)

// NewPlan compares t with the server. It only reads.
func NewPlan(ctx context.Context, c *zk.Client, t *Target, opt Options) (*Plan, error) {
	if c.Chroot() != t.chroot {
		return nil, errors.New("the data files use full znode paths: specify the server without a chroot")
	}
	opt.MaxRaise, opt.Progress = cmp.Or(opt.MaxRaise, subtree.DefaultMaxRaise), progress.Or(opt.Progress)
	p := &Plan{opt: opt, target: t, warnings: map[string][]string{}, running: tallies{}}
	p.Plan = subtree.Plan{Client: c, Rights: subtree.Rights{Digests: opt.Digests, Old: opt.Old},
		CountTransactions: true, Resumable: true, Guard: p.guardCounter}
	defer opt.Progress.Clear()
	for _, step := range []func(context.Context) error{p.read, p.identify, p.compare, p.compareACLs, p.survey} {
		if err := step(ctx); err != nil {
			return nil, p.withRemedy(err)
		}
	}
	if err := p.schedule(ctx); err != nil {
		return nil, err
	}
	if err := p.checkEdits(); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *Plan) warn(text, path string) { p.warnings[text] = append(p.warnings[text], path) }

func (p *Plan) notef(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

// Moments returns the first and the last change that the plan undoes, or twice the moment that it restores.
func (p *Plan) Moments() (from, to past.Point) { return p.target.from, p.target.to }

// Warnings says where the result falls short of the target, and which znodes it opens.
func (p *Plan) Warnings() (texts []string) {
	texts = slices.Clone(p.target.warnings)
	for _, text := range slices.Sorted(maps.Keys(p.warnings)) {
		paths := p.warnings[text]
		if text += ": " + paths[0]; len(paths) > 1 {
			text += fmt.Sprintf(" and %d more", len(paths)-1)
		}
		texts = append(texts, text)
	}
	return texts
}

// read makes a job for each wanted znode, with the server's state.
func (p *Plan) read(ctx context.Context) error {
	if err := p.Client.Sync(ctx, p.target.root); err != nil { // a follower may lag
		return err
	}
	for _, at := range slices.Sorted(maps.Keys(p.target.znodes)) {
		z := p.target.znodes[at]
		j := &job{wanted: z, Write: subtree.Write{Path: at, Data: z.data, ACL: z.acl, Owner: z.owner}}
		p.jobs, p.Writes = append(p.jobs, j), append(p.Writes, &j.Write)
		if err := p.target.memory.Check(); err != nil {
			return err
		}
	}
	var guarding sync.Mutex
	p.opt.Progress.Start("comparing", int64(len(p.jobs)), "znodes")
	return subtree.Each(len(p.jobs), func(i int) error {
		defer p.opt.Progress.Add(1)
		j := p.jobs[i]
		reading := subtree.Reading{Data: !j.aclOnly, ACL: true, Levels: 1}
		err := subtree.Walk(ctx, p.Client, j.path, reading, func(n *subtree.Node) error {
			j.have, j.Seen = *n, n.Versions()
			guarding.Lock()
			defer guarding.Unlock()
			return p.target.memory.Check()
		})
		switch {
		case errors.Is(err, zk.ErrNoNode) && j.path == "/":
			return fmt.Errorf("the chroot %s is gone: name the server without it", p.target.chroot)
		case errors.Is(err, zk.ErrNoNode):
			j.Create = true
		case errors.Is(err, zk.ErrNoAuth) && !p.overwrites(j) && j.aclEdit == nil:
			j.have.Denied = err
			return p.failIfHidden(ctx, j)
		default:
			return err
		}
		return nil
	})
}

// failIfHidden fails if the server's refusal to read a znode does not prove that the znode exists.
// It probes a sibling that never exists: NoAuth then means that acl.subtrees hides the path.
func (p *Plan) failIfHidden(ctx context.Context, j *job) error {
	if j.parentOnly || j.aclOnly {
		return nil
	}
	_, _, err := p.Client.Exists(ctx, subtree.Join(path.Dir(j.path), subtree.ScratchName))
	if errors.Is(err, zk.ErrNoAuth) {
		return fmt.Errorf("cannot tell whether %s exists, because acl.subtrees hides it from this session: %w",
			j.path, j.have.Denied)
	}
	return err
}

// identify asks for the session's identities if an ACL is not open, or may be left from an earlier run.
func (p *Plan) identify(ctx context.Context) error {
	if slices.ContainsFunc(p.jobs, func(j *job) bool { return !p.Rights.Allow(j.acl, zk.PermAll) || extends(j.have.ACL, noCreate(j.acl)) }) {
		return p.Identify(ctx)
	}
	return nil
}

func (p *Plan) overwrites(j *job) bool { return p.target.overwrite && !j.parentOnly }

// compare decides on the writes of each job.
func (p *Plan) compare(context.Context) error {
	parents := map[string]*job{} // that can have children
	for _, j := range p.jobs {
		parent := parents[path.Dir(j.path)]
		switch {
		case j.aclOnly, parent == nil && j.path != "/":
			j.Create = false
			continue
		case j.have.Stat.EphemeralOwner != 0:
			p.warn(warnEphemeral, j.path)
			continue
		case j.valueOnly && j.Create:
			return fmt.Errorf("%s was deleted after the last transaction in these files, "+
				"so its value cannot be reverted (the server's own files include the deletion)", j.path)
		case j.valueOnly && j.have.Denied == nil:
			p.compareValue(j)
			parents[j.path] = j
			continue
		case j.Create:
			p.raise(j, true, true)
		case j.have.Denied == nil:
			p.compareExisting(j)
		case !j.parentOnly:
			p.warn(warnDenied, j.path)
		}
		parents[j.path] = j
		if known := p.target.known; !p.opt.NoCounters && !j.gone &&
			(j.Create && parent.have.Stat.Pzxid > known || !j.parentOnly && j.have.Stat.Czxid > known) {
			p.warn(warnUnknown, j.path)
		}
	}
	return nil
}

func (p *Plan) compareExisting(j *job) {
	sameData, sameACL := bytes.Equal(j.data, j.have.Data), slices.Equal(j.acl, j.have.ACL)
	hidden := !sameACL && slices.Equal(acl.Redact(j.acl), j.have.ACL)
	recreated := j.czxid != j.have.Stat.Czxid
	j.Interim = j.have.ACL
	var newData, newACL bool
	if p.overwrites(j) {
		newData, newACL = !sameData, !sameACL && !hidden
		if hidden && (recreated || j.aversion != j.have.Stat.Aversion) {
			p.warn(warnHiddenACL, j.path)
		}
		if newACL && subtree.Reopens(j.have.ACL, j.acl) {
			p.warn(warnReopened, j.path)
		}
	} else {
		newACL = recreated && p.unfinished(j.acl, j.have.ACL) // an earlier run stopped halfway
		newData = j.takesBack()
		if !j.parentOnly && !((sameData || newData) && (sameACL || hidden || newACL || j.aclEdit != nil)) {
			p.warn(warnDiffers, j.path)
		}
	}
	if !j.parentOnly || recreated {
		p.raise(j, sameData || newData, sameACL || newACL)
	}
	j.Replace(newData, newACL)
}

// raise plans to advance the counter, and the versions of the data and the ACL if they are named.
func (p *Plan) raise(j *job, data, list bool) {
	st := j.have.Stat
	if data && !p.opt.NoVersions && j.version > st.Version {
		j.Sets = int(j.version) - int(st.Version)
	}
	if list && !p.opt.NoVersions && j.aversion > st.Aversion {
		j.ACLSets = int(j.aversion) - int(st.Aversion)
	}
	if !p.opt.NoCounters {
		j.Behind = max(0, int(j.counter)-int(subtree.Counter(st)))
	}
}
