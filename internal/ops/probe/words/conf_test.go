// SPDX-License-Identifier: Apache-2.0

package words

import (
	"fmt"
	"testing"
	"time"

	"paddock/internal/test/wordstest"
)

func TestConf(t *testing.T) {
	const member = "serverId=2\nquorumPort=2888\n"
	for name, tc := range map[string]struct {
		response, want string
		fails          bool
	}{
		"standalone":    {"maxClientCnxns=60\nserverId=0\nacl.subtrees=/a,/b\n", "0 false 0 60 [/a /b]", false},
		"member":        {member + "membership: \nserver.2=b:2888:3888:participant\nversion=0", "2 true 1 0 []", false},
		"ZooKeeper 3.4": {member, "2 true 0 0 []", false},
		"malformed":     {member + "membership: \nserver.2=b", "2 true 0 0 []", true},
		"not allowed":   {"conf" + notAllowed, " false 0 0 []", true},
	} {
		c := Client{Timeout: time.Minute, Dial: wordstest.Dial(func(_, _ string) string { return tc.response })}
		conf, err := c.Conf(t.Context(), "a:1")
		members := 0
		if conf.Membership != nil {
			members = len(conf.Membership.Members)
		}
		got := fmt.Sprintf("%s %t %d %d %v", conf.ServerID, conf.IsMember, members, conf.MaxClientCnxns, conf.Subtrees)
		if got != tc.want || (err != nil) != tc.fails {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, tc.want)
		}
	}
}
