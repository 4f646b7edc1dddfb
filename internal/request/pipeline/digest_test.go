// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/proto"
)

func newComparison(log *strings.Builder) *DigestChecker {
	m := new(DigestChecker)
	m.init(&Options{Digest: true, Logger: slog.New(slog.NewTextHandler(log, nil))}, new(atomic.Int64))
	m.SetRefuseOnMismatch(true)
	return m
}

func predicted(z proto.Zxid, digest uint64) *proto.Txn {
	d := proto.TxnDigest{Version: proto.DigestVersion, Tree: digest}
	return &proto.Txn{Zxid: z, Type: proto.OpCreate, Digest: d}
}

// The tree goes wrong before a failed request, which has no digest.
func TestFailedRequestCarriesTheComparisonOn(t *testing.T) {
	m := newComparison(new(strings.Builder))
	m.applied(7, predicted(1, 7))
	m.applied(8, &proto.Txn{Zxid: 2, Type: proto.OpError})
	m.publish(2)
	if got := m.result(0); got != (DigestResult{Zxid: 2}) {
		t.Errorf("the comparison is %+v", got)
	}
	if got := m.publishedTree; got != (Digest{2, 7}) {
		t.Errorf("the proof is %+v, which no follower has compared", got)
	}
}

func TestComparisonOfTransactions(t *testing.T) {
	const right, wrong = 7, 8
	for _, tc := range []struct {
		name              string
		fuzzy             bool
		digests           []uint64
		mismatches, lines int
		shut              bool
	}{
		{name: "equal", digests: []uint64{right, right}},
		{name: "a lasting difference", digests: []uint64{right, wrong, wrong}, mismatches: 2, lines: 1, shut: true},
		{name: "two differences that end", digests: []uint64{wrong, right, wrong, right}, mismatches: 2, lines: 2},
		{name: "a fuzzy tree", fuzzy: true, digests: []uint64{wrong, wrong}, shut: true},
		{name: "exact again", fuzzy: true, digests: []uint64{wrong, right, wrong}, mismatches: 1, lines: 1, shut: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var log strings.Builder
			m := newComparison(&log)
			m.reset(Digest{}, 0, tc.fuzzy)
			for i, got := range tc.digests {
				m.applied(got, predicted(proto.Zxid(i+1), right))
			}
			mismatches, lines := int(m.mismatches.Load()), strings.Count(log.String(), "\n")
			if mismatches != tc.mismatches || lines != tc.lines || m.RefusesClients() != tc.shut {
				t.Errorf("%d mismatches, %d lines, shut %t", mismatches, lines, m.RefusesClients())
			}
		})
	}
}

func TestComparisonWhenARoleBegins(t *testing.T) {
	const epoch = 1 << 32
	for _, tc := range []struct {
		name  string
		next  role
		tree  Digest
		shows proto.Zxid
		want  DigestResult
	}{
		{"the leader's tree", new(learner), Digest{5, 7}, 5, DigestResult{1, 5, false}},
		{"another tree", new(learner), Digest{5, 8}, 5, DigestResult{1, 5, true}},
		{"another zxid", new(learner), Digest{4, 8}, 4, DigestResult{1, -1, false}},
		{"a fuzzy tree", new(learner), Digest{5, 8}, 6, DigestResult{1, -1, false}},
		{"a leader", new(leader), Digest{5, 8}, 5, DigestResult{1, 5, false}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			leaders, m := newComparison(new(strings.Builder)), newComparison(new(strings.Builder))
			leaders.reset(Digest{5, 7}, 5, false)
			m.reset(tc.tree, tc.shows, false)
			m.Expect(leaders.EncodedDigest())
			m.beginRole(tc.next, tc.shows)
			if got := m.result(epoch); got != tc.want || m.RefusesClients() != tc.want.Differs {
				t.Errorf("the comparison is %+v, shut %t", got, m.RefusesClients())
			}
		})
	}
}

// The learner has applied one transaction more than the leader had when it sent its proof.
func TestProofHoldsAcrossFailedRequests(t *testing.T) {
	const epoch = 1 << 32
	for name, tc := range map[string]struct {
		tree uint64
		next proto.OpCode
		want DigestResult
	}{
		"the leader's tree":       {7, proto.OpError, DigestResult{1, 6, false}},
		"another tree":            {8, proto.OpError, DigestResult{1, 6, true}},
		"a tree that has changed": {8, proto.OpCreate, DigestResult{1, -1, false}},
	} {
		leaders, m := newComparison(new(strings.Builder)), newComparison(new(strings.Builder))
		leaders.reset(Digest{5, 7}, 5, false)
		m.reset(Digest{5, tc.tree}, 5, false)
		m.applied(tc.tree, &proto.Txn{Zxid: 6, Type: tc.next})
		m.Expect(leaders.EncodedDigest())
		m.beginRole(new(learner), 5)
		if got := m.result(epoch); got != tc.want {
			t.Errorf("%s: the comparison is %+v", name, got)
		}
	}
}
