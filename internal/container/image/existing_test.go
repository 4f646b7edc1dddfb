// SPDX-License-Identifier: Apache-2.0

package image

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
)

// restarts returns a function that starts with the same volumes each time. In its argument, + stands for a blank.
func restarts(t *testing.T, conf string) func(env string) (*config.Config, string) {
	data := filepath.ToSlash(t.TempDir())
	return func(env string) (*config.Config, string) {
		environ := []string{"ZOO_CONF_DIR=" + conf, "ZOO_DATA_DIR=" + data, "ZOO_DATA_LOG_DIR=" + data}
		for _, pair := range strings.Fields(env) {
			environ = append(environ, strings.ReplaceAll(pair, "+", " "))
		}
		s, cfg, err := load(t, environ)
		if err != nil {
			return nil, fmt.Sprint("refused: ", err)
		}
		return cfg, strings.Join(s.Warnings, "\n")
	}
}

const (
	twoServers   = "ZOO_SERVERS=server.1=a:1:2;7+server.2=b:1:2;7"
	threeServers = twoServers + "+server.3=c:1:2;7"
)

func TestVariablesBesideAnExistingFile(t *testing.T) {
	const (
		users  = " ZOO_SERVER_USERS=a ZOO_SERVER_PASSWORDS=hush"
		extra  = "ZOO_CFG_EXTRA="
		closed = "sessionRequireClientSASLAuth=true"
	)
	for name, tc := range map[string]struct{ first, second, said, given string }{
		"a shorter list":   {threeServers, twoServers, "ZOO_SERVERS has no effect on the members, because FILE exists", "server.3=c:1:2;7"},
		"another spelling": {"ZOO_SERVERS=server.1=a:1:2;7", "ZOO_SERVERS=server.1=a:1:2:participant;0.0.0.0:7", "", ""},
		"Confluent's list": {"", "ZOOKEEPER_SERVER_ID=1 ZOOKEEPER_SERVERS=a:1:2;b:1:2", "ZOOKEEPER_SERVERS has no effect", ""},
		"another value":    {"", "ZOO_TICK_TIME=300", "ZOO_TICK_TIME has no effect on tickTime, because FILE exists and wins: change", "tickTime=2000"},
		"a new key":        {"", extra + "snapCount=50+digest.enabled=false", "ZOO_CFG_EXTRA has no effect on digest.enabled, snapCount,", "snapCount="},
		"bitnami's switch": {"", "ZOO_ENABLE_PROMETHEUS_METRICS=yes", "ZOO_ENABLE_PROMETHEUS_METRICS has no effect", ""},
		"fewer variables":  {threeServers + " ZOO_TICK_TIME=300", "ALLOW_ANONYMOUS_LOGIN=yes", "", "tickTime=300"},
		"closed later":     {"", extra + closed + users, "", closed},
		"a later password": {"", extra + `saslUser.a=hush\u0021`, "", "saslUser.a=hush!"},
		"not opened later": {"", extra + "skipACL=yes", "ZOO_CFG_EXTRA has no effect on skipACL", "skipACL="},
		"left open":        {extra + "skipACL=yes", extra + "skipACL=no", "refused: ZOO_CFG_EXTRA and FILE give skipACL different values", ""},
		"by a switch":      {extra + "sessionRequireClientSASLAuth=false", "ZOO_ENABLE_AUTH=yes" + users, "refused: ZOO_ENABLE_AUTH and FILE", ""},
		"another password": {extra + "saslUser.a=hush1", extra + "saslUser.a=hush2", "refused: ZOO_CFG_EXTRA and FILE give saslUser.a", ""},
		"the admin server": {"", "ZOO_ADMINSERVER_ENABLED=false", "refused: ZOO_ADMINSERVER_ENABLED and FILE", ""},
		"isolated later":   {"", extra + "acl.subtrees=/*", "", "acl.subtrees=/*"},
		"other subtrees":   {extra + "acl.subtrees=/a", extra + "acl.subtrees=/b", "refused: ZOO_CFG_EXTRA and FILE", ""},
		"the same list":    {extra + `acl.subtrees=/a,\u0020/b`, extra + "acl.subtrees=/b,/a", "", ""},
		"no subtrees": {extra + "acl.subtrees=/a", extra + "acl.subtrees=",
			"ZOO_CFG_EXTRA has no effect on acl.subtrees", "acl.subtrees=/a"},
		"turned off beside a file without the key": {"", extra + "acl.subtrees=", "", ""},
		"a longer list": {"", extra + "acl.subtrees=/a+acl.subtrees=/a,/b", "", "acl.subtrees=/a,/b"},
		"a pod's restart": {"ZOO_OPERATOR_PASSWORD=old " + extra + "members.found=true+admin.operators=ip:192.0.2.1",
			"ZOO_OPERATOR_PASSWORD=secret " + extra + "members.found=false+admin.operators=ip:192.0.2.1", "",
			"members.found=false admin.operators=digest:operator:7jWRZ6rRChO2XKqMVWLii1hb7YQ=,ip:192.0.2.1"},
	} {
		t.Run(name, func(t *testing.T) {
			conf := t.TempDir()
			start := restarts(t, conf)
			for range 2 {
				if _, said := start(tc.first); said != "" {
					t.Fatalf("with the first variables: %s", said)
				}
			}
			cfg, said := start(tc.second)
			want := strings.ReplaceAll(tc.said, "FILE", filepath.Join(conf, "zoo.cfg"))
			if !strings.HasPrefix(said, want) || (said == "") != (want == "") || strings.Contains(said, "hush") {
				t.Fatalf("got %q, want %q", said, want)
			}
			for _, line := range strings.Fields(tc.given) {
				if key, value, _ := strings.Cut(line, "="); cfg.Given[key].Value != value {
					t.Errorf("%s is %q, want %q", key, cfg.Given[key].Value, value)
				}
			}
		})
	}
}

func TestProtectionsApplyBesideAnExistingFile(t *testing.T) {
	file := put(t, filepath.Join(t.TempDir(), "zoo.cfg"), "dataDir=./unused\nclientPort=2181\n")
	for key, value := range testutil.Protections(t, "../../..") {
		s, err := Read([]string{"ZOO_CONF_DIR=" + filepath.Dir(file), "ZOO_CFG_EXTRA=" + key + "=" + value})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Defaults()[key]; got != value {
			t.Errorf("%s is %q, want %q", key, got, value)
		}
	}
}

func TestRestartAfterReconfig(t *testing.T) {
	const others = " ZOO_PORT_NUMBER=7 ZOO_PEER_TYPE=participant ZOO_CFG_EXTRA=reconfigEnabled=true+members.managed=false"
	start := restarts(t, t.TempDir())
	cfg, said := start(threeServers + others)
	if said != "" {
		t.Fatal(said)
	}
	files := config.NewDynamic(cfg, vfs.OS)
	if err := files.Begin(); err != nil {
		t.Fatal(err)
	}
	grown, err := quorum.Parse(strings.Join(append(cfg.Ensemble.Members.Lines(), "server.4=d:1:2:observer;7", "version=100000000"), "\n"))
	if err == nil {
		err = files.Committed(grown)
	}
	if err != nil {
		t.Fatal(err)
	}
	for list, warned := range map[string]bool{threeServers: false, threeServers + "+server.4=d:1:2:observer;7": false, twoServers: true} {
		if _, said := start(list + others); (said != "") != warned || warned && !strings.HasSuffix(said, "by reconfig") {
			t.Errorf("%s: %q", list, said)
		}
	}
}
