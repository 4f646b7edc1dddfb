// SPDX-License-Identifier: Apache-2.0

package locks

import (
	"regexp"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"paddock/internal/ops/znodes/subtree"
)

// solrCandidate matches SESSION-NAME-n_SEQUENCE. Solr elects its overseer and the leader of each shard so.
// The session is decimal, and may be negative.
var solrCandidate = regexp.MustCompile(`^-?\d+-(.+)-n_\d{10}$`)

// hadoopLock is the one ephemeral znode for which the NameNodes or the ResourceManagers of Hadoop compete.
const hadoopLock = "ActiveStandbyElectorLock"

// solrLine returns the candidates among names, in the order of their arrival.
func solrLine(names []string) []string {
	return byArrival(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !solrCandidate.MatchString(name) }))
}

func (r reader) solrElection(dir string, names []string) (*Lock, error) {
	line := solrLine(names)
	l := &Lock{Path: dir, Kind: "election", Layout: solr}
	id := func(name string, _ []byte) string { return solrCandidate.FindStringSubmatch(name)[1] }
	if err := r.fill(l, group{dir, line[:1], id}, group{dir, line[1:], id}); err != nil {
		return nil, err
	}
	return l, r.markUnwaited(l, dir)
}

// hadoopElection has no waiters, because a standby only watches the lock.
func (r reader) hadoopElection(dir string) (*Lock, error) {
	l := &Lock{Path: dir, Kind: "election", Layout: hadoop}
	err := r.fill(l, group{dir, []string{hadoopLock}, hadoopID}, group{})
	l.heldFromCreation()
	return l, err
}

// hadoopID reads the lock's data, a message of Protocol Buffers. Its field 2 is the id of the NameNode or of the
// ResourceManager, and a NameNode has its host in field 3. Other programs that use Hadoop's elector write what they like.
func hadoopID(_ string, data []byte) string {
	texts := map[protowire.Number]string{}
	for rest := data; len(rest) > 0; {
		number, kind, size := protowire.ConsumeField(rest)
		if size < 0 {
			clear(texts)
			break
		}
		if kind == protowire.BytesType {
			texts[number], _ = protowire.ConsumeString(rest[protowire.SizeTag(number):])
		}
		rest = rest[size:]
	}
	switch {
	case texts[2] != "" && texts[3] != "":
		return texts[2] + " on " + texts[3]
	case texts[2] == "" && subtree.IsText(data):
		return string(data)
	}
	return texts[2]
}
