// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"

	"paddock/zk"
)

// complete turns the decision on a job into its write. If the znode was lost and is back, its versions and its counter
// must also reach those of the lost one.
func (p *Plan) complete(j *job) {
	if j.denied || j.aboveChroot || j.Delete || j.have == nil && !j.Create {
		return
	}
	have, base := cmp.Or(j.have, &znode{}), j.base(p.target.kinds.at(j.path))
	if base != nil && !have.isEphemeral() && (base.czxid != have.czxid || p.rollsBack(j)) {
		p.raise(j, have, base)
	}
	switch newValue := j.source != nil; {
	case j.Create:
	case j.newACL && base == nil:
		j.Replace(newValue, false)
		j.RevertACL(j.ACL)
	default:
		j.Replace(newValue, j.newACL)
	}
	if j.newACL && !p.unfinished(j.ACL, have.acl) && p.Rights.Allow(j.ACL, zk.PermAdmin) {
		j.Interim = j.ACL // a stop between two of its setACLs then leaves a state that the next plan recognizes
	}
}

// raise plans to advance the counter from have, and each version whose value or ACL is or will be the restored one.
func (p *Plan) raise(j *job, have, base *znode) {
	oldValue, oldACL := j.restored(p.target.kinds)
	valueIsBack := j.source != nil || sameValue(have, base) || sameValue(have, oldValue)
	aclIsBack := j.Create || j.newACL || sameACL(have, base) || sameACL(have, oldACL)
	if valueIsBack && !p.opt.NoVersions {
		j.Sets = max(0, int(base.version)-int(have.version))
	}
	if aclIsBack && !p.opt.NoVersions {
		j.ACLSets = max(0, int(base.aversion)-int(have.aversion))
	}
	if !p.opt.NoCounters {
		j.Behind = max(0, int(j.counter)-int(have.counter))
		p.warnIfUnknown(j)
	}
}

// warnIfUnknown warns if the files end before the path was last deleted or recreated.
func (p *Plan) warnIfUnknown(j *job) {
	end := p.target.known
	deletedUnseen := j.Create && j.parent.pzxid > end
	recreatedUnseen := !j.Create && j.have.czxid > end && (j.deleted != nil || p.rollsBack(j))
	if j.known != nil && (deletedUnseen || recreatedUnseen) {
		p.warn(warnUnknown, j.Path)
	}
}
