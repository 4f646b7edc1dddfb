// SPDX-License-Identifier: Apache-2.0

package words

import (
	"testing"
	"time"

	"paddock/internal/test/wordstest"
)

func TestIdentify(t *testing.T) {
	srvr := func(version, mode string) string {
		return "Zookeeper version: " + version + ", built on 2026-01-01\nZxid: 0x1\nMode: " + mode + "\n"
	}
	const notServing = "This ZooKeeper instance is not currently serving requests\n"
	for name, tc := range map[string]struct{ srvr, lnge, conf, want string }{
		"paddock":              {srvr("3.9.5-paddock-0.10.0", "leader"), "Server: 2\n", "", "2/paddock/0.10.0"},
		"standalone":           {srvr("3.9.5-paddock-0.9.0", "standalone"), "Server: 0\n", "", "/paddock/0.9.0"},
		"paddock, not serving": {notServing, "Server: 2\n", "", "2/paddock/"},
		"Apache":               {srvr("3.9.5-293c895a", "leader"), "", "", "/zookeeper/3.9.5"},
		"Apache with conf":     {srvr("3.4.14-4c25d480", "leader"), "", "serverId=3\n", "3/zookeeper/3.4.14"},
		"Apache, not serving":  {notServing, "", notServing, "//"},
	} {
		responses := map[string]string{"srvr": tc.srvr, "lnge": tc.lnge, "conf": tc.conf}
		c := Client{Timeout: time.Minute, Dial: wordstest.Dial(func(_, word string) string { return responses[word] })}
		all := c.Status(t.Context(), []string{"a:1"})
		c.Identify(t.Context(), all)
		if got := all[0].ID + "/" + all[0].Product + "/" + all[0].Version; got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
