// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/wordstest"
)

// apachesAnswers returns the recorded answers of a leader of Apache's 3.9.5, by word.
func apachesAnswers(t testing.TB) map[string]string {
	return words.Pairs(read(t, "testdata/leader.txt"), "\n> ", "\n")
}

// answering returns a clinic in which only zk2:2181 exists, and gives these answers.
func answering(t *testing.T, answers map[string]string) *clinic {
	c := newClinic(t, "clock")
	c.dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != "zk2:2181" {
			return nil, errNoRoute
		}
		return wordstest.Dial(func(_, word string) string { return answers[word] })(ctx, network, addr)
	}
	return c
}

func TestAnswersOfApache(t *testing.T) {
	answering(t, apachesAnswers(t)).finds("zk2:2181")
	for _, tt := range []struct{ name, word, old, new, want string }{
		{"no server", "srvr", "Mode", "HTTP", "error server .* not a client port"},
		{"large proposal", "srvr", "48/103", "48/1000000", "note maxbuffer .* 95% of the default jute.maxbuffer"},
		{"wildcard", "conf", "127.0.0.2", "0.0.0.0", "warning addresses .* own line server.2"},
		{"slow", "mntr", "sum_fsynctime\t330", "sum_fsynctime\t81400", "warning disk .* 407 flushes took 200 ms"},
		{"recently slow", "mntr", "sum_fsynctime\t330", "sum_fsynctime\t330\nzk_fsynctime{quantile=\"0.5\"}\t700.0", "warning disk .* recent flushes took 700 ms"},
		{"files", "mntr", "\t67", "\t19000", "warning connections .* 19000 open files"},
		{"follower lost", "mntr", "followers\t2", "followers\t1", "error peers .* 2 of the 3"},
		{"mismatch", "mntr", "mismatches_count\t0", "mismatches_count\t4", "error digests .* after 4 transactions"},
		{"refused certificate", "mntr", "\n", "\nzk_paddock_quorum_certificate_self_test\t2\n", "error certificates .* will refuse"},
		{"too many to list", "wchs", "1 paths\nTotal watches:1", "300000 paths\nTotal watches:300000", "warning watches .* 300000 paths"},
		{"IPv6", "cons", "\n", strings.Repeat("\n /[0:0:0:0:0:0:0:1]:5[1](sid=0x1)\n", 50), `warning connections .* \[::1\] may leak`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			answers := apachesAnswers(t)
			answers[tt.word] = strings.Replace(answers[tt.word], tt.old, tt.new, 1)
			answering(t, answers).finds("zk2:2181", tt.want)
		})
	}
}

func TestChecksThatNeedAServingServerAreListed(t *testing.T) {
	c := answering(t, map[string]string{"srvr": "This ZooKeeper instance is not currently serving requests\n"})
	has(t, c.finds("zk2:2181", "error server"), `not checked \[myid, .*digests, .*watches, .* need the server to be serving`)
}

// A leader that has proposed more than the default limit has a higher one.
func TestRaisedMaxBufferOfApache(t *testing.T) {
	answers := apachesAnswers(t)
	answers["srvr"] = strings.Replace(answers["srvr"], "48/103", "48/3000000", 1)
	answers["mntr"] += "\nzk_max_client_response_size\t3000000"
	has(t, answering(t, answers).finds("zk2:2181"), `not checked .*\[maxbuffer\] .* seems to be raised`)
}

func TestClientsInDiag(t *testing.T) {
	for _, tt := range []struct {
		name, facts string
		clients     int
		want        string
	}{
		{"cache", `"watches":99999,"watched_missing":999`, 1, ""},
		{"large cache", `"watches":100000`, 1, "note watches .* it has 100000"},
		{"leak", `"watches":1000,"watched_missing":1000`, 1, "warning watches .* seems to leak"},
		{"busy host", `"last_xid":1`, 499, ""},
		{"leaking host", `"last_xid":1`, 500, "warning connections .* 192.0.2.9 may leak connections: it has 500$"},
		// These two were recorded with the libraries.
		{"go-zookeeper", `"last_xid":1,"old_handshake":true`, 1, "note library"},
		{"C", `"last_xid":1798181069,"watches":900,"watched_missing":900,"watched_bytes":900900`, 1, "warning library"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			clients := strings.Repeat(fmt.Sprintf(`,{"address":"192.0.2.9:1",%s}`, tt.facts), tt.clients)
			c := answering(t, map[string]string{
				"srvr": "Zookeeper version: 3.9.5-paddock-0\nZxid: 0x0\nMode: standalone\n", "diag": `{"clients":[` + clients[1:] + "]}"})
			c.finds("zk2:2181", slices.Collect(strings.Lines(tt.want))...)
			if r, _ := c.run(t.Context(), "zk2:2181"); r.Healthy() == strings.HasPrefix(tt.want, warning) {
				t.Errorf("Healthy is %v", r.Healthy())
			}
		})
	}
}

func TestOtherMembersAtTheSamePort(t *testing.T) {
	leader := apachesAnswers(t)
	leader["conf"] = strings.ReplaceAll(leader["conf"], "127.0.0.", "zk")
	follower := maps.Clone(leader)
	follower["srvr"] = strings.Replace(leader["srvr"], "leader", "follower", 1)
	follower["conf"] = strings.Replace(leader["conf"], "serverId=2", "serverId=3", 1)
	c := answering(t, leader)
	toLeader, toFollower := c.dial, answering(t, follower).dial
	c.dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr == "zk3:2181" {
			return toFollower(ctx, network, "zk2:2181")
		}
		return toLeader(ctx, network, addr)
	}
	has(t, c.finds("zk2:2181"), `(?s)examined zk3:2181: follower.*no information about server.1, server.4:`)

	follower["hash"] += "1" // neither is in a majority, so both are suspect
	c.finds("zk2:2181", "error digests zk2:2181: .* at zxid 0x100000180", "error digests zk3:2181")
}

func FuzzAnswers(f *testing.F) {
	for word, text := range apachesAnswers(f) {
		f.Add(word, text)
	}
	f.Add("srvr", "Zxid: 0x1\nMode: \x1b[2J")
	f.Add("diag", `{"jute_maxbuffer":1,"members":"server.1=a:1:2","clients":[{"address":"","old_handshake":true}]}`)
	f.Fuzz(func(t *testing.T, word, text string) {
		answers := apachesAnswers(t)
		answers["srvr"] = strings.Replace(answers["srvr"], "-", "-paddock-", 1)
		answers["wchs"] += "000"
		answers[word] = text
		r, err := answering(t, answers).run(t.Context(), "zk2:2181")
		must(t, err)
		var out strings.Builder
		if must(t, Print(&out, r, false)); strings.Contains(out.String(), "\x1b") {
			t.Errorf("an escape sequence in %q", out.String())
		}
	})
}
