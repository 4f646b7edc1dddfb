// SPDX-License-Identifier: Apache-2.0

package image

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
)

type environment map[string]string

func (e environment) get(name string) string { return e[name] }

func TestConfiguration(t *testing.T) {
	const defaults = `dataDir=/data dataLogDir=/datalog tickTime=2000 initLimit=5 syncLimit=2
		maxClientCnxns=60 standaloneEnabled=true admin.enableServer=true autopurge.history=3650d `
	for name, tc := range map[string]struct {
		env  environment
		want string
	}{
		"defaults": {nil, defaults + "admin.serverAddress=0.0.0.0 members.managed=true server.1=localhost:2888:3888;2181"},
		"the admin server's address as a property": {
			environment{"JVMFLAGS": "-Dzookeeper.admin.serverAddress=::1"}, defaults + "members.managed=true server.1=localhost:2888:3888;2181"},
		"every variable": {environment{
			"ZOO_DATA_DIR": "/d", "ZOO_DATA_LOG_DIR": "/l", "ZOO_TICK_TIME": "100", "ZOO_INIT_LIMIT": "11", "ZOO_SYNC_LIMIT": "12",
			"ZOO_AUTOPURGE_SNAPRETAINCOUNT": "13", "ZOO_AUTOPURGE_PURGEINTERVAL": "14", "ZOO_MAX_CLIENT_CNXNS": "15",
			"ZOO_STANDALONE_ENABLED": "false", "ZOO_ADMINSERVER_ENABLED": "false", "ZOO_4LW_COMMANDS_WHITELIST": "*",
			"ZOO_SERVERS": " server.1=a:1:2;3\n server.2=b:1:2;3", "ZOO_CFG_EXTRA": "snapCount=16 admin.serverAddress=::1",
		}, `dataDir=/d dataLogDir=/l tickTime=100 initLimit=11 syncLimit=12 autopurge.snapRetainCount=13 autopurge.purgeInterval=14
			maxClientCnxns=15 standaloneEnabled=false admin.enableServer=false 4lw.commands.whitelist=*
			members.managed=true server.1=a:1:2;3 server.2=b:1:2;3 snapCount=16 admin.serverAddress=::1`},
	} {
		if got, want := configuration(tc.env.get), strings.Join(strings.Fields(tc.want), "\n")+"\n"; got != want {
			t.Errorf("%s: got\n%swant\n%s", name, got, want)
		}
	}
}

func TestRetention(t *testing.T) {
	const day = 24 * time.Hour
	for env, want := range map[string]struct{ interval, history time.Duration }{
		"":                                               {time.Hour, 3650 * day},
		"ZOO_AUTOPURGE_PURGEINTERVAL=0":                  {0, day},
		"ZOO_AUTOPURGE_PURGEINTERVAL=2":                  {2 * time.Hour, day},
		"ZOO_AUTOPURGE_SNAPRETAINCOUNT=5":                {time.Hour, 0},
		"ZOO_AUTOPURGE_RETAIN_COUNT=5":                   {time.Hour, 0},
		"ZOO_CFG_autopurge_history=2d":                   {time.Hour, 2 * day},
		"ZOO_CFG_EXTRA=autopurge.snapRetainCount=5":      {time.Hour, 0},
		"KAFKA_OPTS=-Dzookeeper.autopurge.history=7d":    {time.Hour, 7 * day},
		"JVMFLAGS=-Dzookeeper.autopurge.purgeInterval=0": {time.Hour, 3650 * day}, // only zoo.cfg sets that key
	} {
		_, cfg, err := load(t, []string{env})
		if err != nil {
			t.Fatalf("%s: %v", env, err)
		}
		if cfg.PurgeInterval != want.interval || cfg.History != want.history {
			t.Errorf("%s: purges every %v and keeps %v, want %v", env, cfg.PurgeInterval, cfg.History, want)
		}
	}
}

func TestRetentionWithAMountedFile(t *testing.T) {
	const day = 24 * time.Hour
	for name, tc := range map[string]struct {
		line, env string
		want      time.Duration
	}{
		"no setting":    {"", "", 3650 * day},
		"a count":       {"autopurge.snapRetainCount=5", "", 0},
		"an interval":   {"autopurge.purgeInterval=2", "", day},
		"a Java option": {"", "JVMFLAGS=-Dzookeeper.autopurge.history=7d", 7 * day},
	} {
		file := put(t, filepath.Join(t.TempDir(), "zoo.cfg"), "dataDir=./unused\nclientPort=2181\n"+tc.line)
		_, cfg, err := load(t, []string{"ZOO_CONF_DIR=" + filepath.Dir(file), tc.env})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if cfg.History != tc.want {
			t.Errorf("%s: keeps %v, want %v", name, cfg.History, tc.want)
		}
	}
}

// The rows are successive starts with the same volumes.
func TestPrepareKeepsFiles(t *testing.T) {
	conf, data := filepath.Join(t.TempDir(), "conf"), filepath.Join(t.TempDir(), "data")
	for _, start := range []struct{ name, id, tick, refusal string }{
		{"a name for an id", "zk-2", "100", "want the N"},
		{"a negative id", "-1", "100", "want the N"},
		{"first start", "2", "200", ""},
		{"other settings", "2", "300", ""},
		{"another id", "3", "300", "belongs to server 2"},
		{"no id", "", "300", ""},
	} {
		env := environment{"ZOO_CONF_DIR": conf, "ZOO_DATA_DIR": data, "ZOO_MY_ID": start.id, "ZOO_TICK_TIME": start.tick}
		file, err := Prepare(env.get)
		if start.refusal != "" {
			if err == nil || !strings.Contains(err.Error(), start.refusal) {
				t.Errorf("%s: got error %v, want %q", start.name, err, start.refusal)
			}
			continue
		}
		text, _ := os.ReadFile(file)
		id, _ := os.ReadFile(filepath.Join(data, "myid"))
		if err != nil || string(id) != "2\n" || !strings.Contains(string(text), "tickTime=200\n") {
			t.Errorf("%s: error %v, myid %q, zoo.cfg:\n%s", start.name, err, id, text)
		}
	}
}

func TestRestoreIsOffUnlessEnabled(t *testing.T) {
	for _, tc := range []struct {
		env  environment
		want bool
	}{
		{environment{}, false},
		{environment{"ZOO_CFG_EXTRA": "admin.restore.enabled=true"}, true},
		{environment{"JVMFLAGS": "-Dzookeeper.admin.restore.enabled=true"}, true},
	} {
		tc.env["ZOO_CONF_DIR"], tc.env["ZOO_DATA_DIR"] = t.TempDir(), filepath.ToSlash(t.TempDir())
		file, err := Prepare(tc.env.get)
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := config.Load(config.Source{File: file, Base: Defaults(tc.env.get), Env: tc.env.get})
		if err != nil || cfg.Admin.Restore != tc.want {
			t.Errorf("%v: restore is %v, error %v", tc.env, cfg.Admin.Restore, err)
		}
	}
}
