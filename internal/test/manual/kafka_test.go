// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
)

// These are the cases that the drill with real brokers, TestApplicationRecovery, does not bring about.
func TestKafkaTopicsFromLogs(t *testing.T) {
	type replica struct {
		partition  int
		id, epochs string
		offset     int
	}
	first := replica{0, "A", "1\n3 0", 20}
	for name, c := range map[string]struct {
		second replica
		want   string
		fails  bool
	}{
		"a longer log":     {replica{0, "A", "1\n3 0", 100}, `"leader_epoch":1003,"leader":2,"isr":[2]`, false},
		"a newer epoch":    {replica{0, "A", "2\n3 0\n10 5", 6}, `"leader_epoch":1010,"leader":2`, false},
		"an empty replica": {replica{0, "A", "0", 0}, `"leader":1`, false},
		"a crash":          {first, "did not shut down cleanly", false},
		"another topic ID": {replica{0, "B", "0", 0}, ".my-topic.v1 was recreated", true},
		"no topic ID":      {replica{0, "", "0", 0}, "found no topic ID", true},
		"a missing broker": {replica{2, "A", "0", 0}, "no directory has .my-topic.v1-1", true},
	} {
		t.Run(name, func(t *testing.T) {
			args := []string{"-c", read(t, "deploy/kafka/topics-from-logs.sh"), "script", "/"}
			for i, r := range []replica{first, c.second} {
				dir, log := t.TempDir(), fmt.Sprint(".my-topic.v1-", r.partition)
				must(t, os.CopyFS(dir, fstest.MapFS{
					"meta.properties":                  {Data: fmt.Appendf(nil, "broker.id=%d\n", i+1)},
					"recovery-point-offset-checkpoint": {Data: fmt.Appendf(nil, "0\n1\n.my-topic.v1 %d %d\n", r.partition, r.offset)},
					log + "/partition.metadata":        {Data: []byte("version: 0\ntopic_id: " + r.id)},
					log + "/leader-epoch-checkpoint":   {Data: []byte("0\n" + r.epochs + "\n")},
					log + ".1f-delete/0.log":           {},
				}))
				args = append(args, dir)
			}
			out, err := exec.Command("bash", args...).CombinedOutput()
			if (err != nil) != c.fails || !strings.Contains(string(out), c.want) {
				t.Errorf("error %v and output\n%swant %q", err, out, c.want)
			}
		})
	}
}
