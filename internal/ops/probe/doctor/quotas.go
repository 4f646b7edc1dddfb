// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/proto"
)

// checkQuotas reports the hard quotas that refuse nothing while this server leads.
func (e *exam) checkQuotas(s *server, v tree.View) {
	if s.enforcesQuotas() {
		return
	}
	if paths := hardQuotas(v); len(paths) > 0 {
		e.find(note, "limits", s, "enforceQuota is off, so hard quotas refuse no writes in %s", somePaths(paths)).
			advise("enforceQuota=true activates all hard quotas at once, so first compare each with its usage: " +
				"ls -R /zookeeper/quota lists them, and listquota PATH shows both. Then set it on every member.")
	}
}

// enforcesQuotas prefers the running server's value to that of its zoo.cfg.
func (s *server) enforcesQuotas() bool {
	if s.diag != nil {
		if value, ok := s.diag.Changeable["enforceQuota"]; ok {
			return value == "true"
		}
	}
	return s.cfg.EnforceQuota
}

// hardQuotas returns the paths of the subtrees that have a hard limit.
func hardQuotas(v tree.View) (paths []string) {
	root := v.Find(proto.QuotaPath)
	if root == 0 {
		return nil
	}
	for todo := slices.Collect(v.EachChild(root)); len(todo) > 0; todo = todo[1:] {
		path := strings.TrimPrefix(v.Path(todo[0]), proto.QuotaPath)
		q, ok, err := v.Quota(path)
		if ok && err == nil && q.Path == path && max(q.Limits.CountHard, q.Limits.BytesHard) >= 0 {
			paths = append(paths, path)
		}
		todo = slices.AppendSeq(todo, v.EachChild(todo[0]))
	}
	return paths
}
