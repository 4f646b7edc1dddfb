// SPDX-License-Identifier: Apache-2.0

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMissingOptions(t *testing.T) {
	const acl = "-Dzookeeper.skipACL"
	const jaas = "-Djava.security.auth.login.config"
	const members = "initLimit=5 syncLimit=2 server.1=zk1:2888:3888 server.2=zk2:2888:3888 server.3=zk3:2888:3888"
	for name, tc := range map[string]struct{ apache, keys, flags, want string }{
		"lost":                 {apache: acl + "=yes -Djute.maxbuffer=9", want: "-Djute.maxbuffer " + acl},
		"a family of keys":     {apache: "-Dzookeeper.authProvider.1=a.B", want: "-Dzookeeper.authProvider.1"},
		"received":             {apache: acl + "=yes", flags: acl + "=yes"},
		"another value":        {apache: acl + "=yes", flags: acl + "=no", want: acl},
		"the last counts":      {apache: acl + "=no " + acl + "=yes", flags: acl + "=yes"},
		"the file overrides":   {apache: "-Dzookeeper.snapCount=7", keys: "snapCount=8"},
		"overrides the file":   {apache: "-Djute.maxbuffer=7000", keys: "jute.maxbuffer=8000", want: "-Djute.maxbuffer"},
		"moved to the file":    {apache: "-Djute.maxbuffer=7000", keys: "jute.maxbuffer=7000"},
		"hexadecimal":          {apache: "-Djute.maxbuffer=0x400000", keys: "jute.maxbuffer=4194304"},
		"octal in Java":        {apache: "-Djute.maxbuffer=07000", keys: "jute.maxbuffer=7000", want: "-Djute.maxbuffer"},
		"defaults":             {apache: acl + "=no -Djava.net.preferIPv4Stack=false -Dzookeeper.digest.enabled=TRUE"},
		"not the default":      {apache: "-Djava.net.preferIPv4Stack=true", want: "-Djava.net.preferIPv4Stack"},
		"the same file":        {apache: jaas + "=DIR/./myid", flags: jaas + "=DIR/myid"},
		"the scripts' own":     {apache: "-Dzookeeper.log.dir=/l -Dzookeeper.log.file=f -Dzookeeper.root.logger=INFO"},
		"no effect on paddock": {apache: "-Xmx1g -Dfile.encoding=GBK -Dzookeeper.pathStats.enabled=true -DsnapCount=7"},
		"file only":            {apache: "-Dzookeeper.tickTime=7"},
		"standalone":           {apache: "-Dzookeeper.leaderServes=no"},
		"ensemble":             {apache: "-Dzookeeper.leaderServes=no", keys: members, want: "-Dzookeeper.leaderServes"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.ToSlash(t.TempDir())
			expand := strings.NewReplacer("DIR", dir).Replace
			keys := strings.Fields("dataDir=DIR clientPort=2181 " + tc.keys)
			for file, text := range map[string]string{"myid": "1", "zoo.cfg": expand(strings.Join(keys, "\n"))} {
				if err := os.WriteFile(dir+"/"+file, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			env := map[string]string{"SERVER_JVMFLAGS": expand(tc.flags)}
			c, err := Load(Source{File: dir + "/zoo.cfg", Env: func(name string) string { return env[name] }})
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(c.MissingOptions(strings.Fields(expand(tc.apache))), " "); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}
