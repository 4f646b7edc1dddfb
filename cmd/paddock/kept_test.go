// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/zk"
)

// A restore goes to the wrong moment. The command in a follower's log undoes it.
func TestLoggedCommandBringsReplacedDataBack(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Command: paddock("server").Args,
		Settings: steady(map[string]string{"admin.enableServer": "true", "admin.rateLimiterIntervalInMS": "0", "preAllocSize": "64"})})
	var admins []string
	for _, s := range e.Servers {
		s.Settings["admin.serverPort"] = fmt.Sprint(testport.Free(t))
		s.Settings["dataLogDir"] = filepath.Join(s.DataDir, "logs")
		admins = append(admins, "127.0.0.1:"+s.Settings["admin.serverPort"])
	}
	e.Start()
	follower := e.Server(e.Leader()%3 + 1)
	c := servertest.Connect(t, follower.Addr())
	_, early, err := c.CreateWithStat(t.Context(), "/early", nil, zk.OpenACL, 0)
	must(t, err)
	_, err = c.Create(t.Context(), "/late", nil, zk.OpenACL, 0)
	must(t, err)
	run := func(late bool, args ...string) {
		t.Helper()
		if out, err := paddock(args...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
		servertest.Await(t, "the restored tree", func() bool {
			_, there, err := servertest.Connect(t, follower.Addr()).Exists(t.Context(), "/late")
			return err == nil && there == late
		})
	}
	from := follower.DataDir + "," + follower.Settings["dataLogDir"]
	run(false, "restore", "--from", from, "--at", early.Czxid.String(), "--admin", strings.Join(admins, ","))

	for _, s := range e.Servers {
		s.Log.Await(t, "gives up committed data")
	}
	command := regexp.MustCompile(`host: paddock ([^"]*)"`).FindStringSubmatch(follower.Log.Await(t, "gives up committed data"))[1]
	out, _ := paddock("doctor", follower.ConfigFile(), "--skip", "disk").CombinedOutput()
	if command = strings.ReplaceAll(command, `\\`, `\`); !strings.Contains(string(out), command) {
		t.Errorf("the doctor does not name %s:\n%s", command, out)
	}
	run(true, strings.Fields(strings.Replace(command, "HOST:PORT,...", strings.Join(admins, ","), 1))...)
}
