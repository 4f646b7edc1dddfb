// SPDX-License-Identifier: Apache-2.0

package image

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
)

func put(t *testing.T, file, text string) string {
	t.Helper()
	if err := write(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// load does what paddock container does before it starts the server.
func load(t *testing.T, environ []string) (*Setup, *config.Config, error) {
	data := filepath.ToSlash(t.TempDir())
	s, err := read(append([]string{"ZOO_CONF_DIR=" + t.TempDir(), "ZOO_DATA_DIR=" + data, "ZOO_DATA_LOG_DIR=" + data}, environ...), t.TempDir())
	if err != nil {
		return nil, nil, err
	}
	file, err := s.Prepare()
	if err != nil {
		return nil, nil, err
	}
	cfg, err := config.Load(config.Source{File: file, Base: s.Defaults(), Env: s.Get})
	if err != nil {
		return s, cfg, s.Refuse(err)
	}
	return s, cfg, s.Check(cfg)
}

const quorumUsers = " ZOO_QUORUM_SERVER_USERS=q ZOO_QUORUM_SERVER_PASSWORDS=hush ZOO_QUORUM_LEARNER_USER=q ZOO_QUORUM_LEARNER_PASSWORD=hush"

func TestVariablesAreObeyed(t *testing.T) {
	secret := put(t, filepath.Join(t.TempDir(), "secret"), "hush,hush2\n")
	mounted := filepath.Dir(put(t, filepath.Join(t.TempDir(), "zoo.cfg"), "dataDir=./unused\nclientPort=2181\n"))
	for name, tc := range map[string]struct{ env, want string }{
		"none": {"", "id=1 address=:2181 ensemble=false initLimit=5"},
		"bitnami's ensemble": {"ZOO_SERVER_ID=2 ZOO_SERVERS=a:1:2,b:1:2;c:1:2 ZOO_PORT_NUMBER=7",
			"id=2 address=:7 ensemble=true server.1=a:1:2;7 server.3=c:1:2;7 initLimit=10 4lw.commands.whitelist=srvr,mntr"},
		"with ids": {"ZOO_SERVER_ID=9 ZOO_SERVERS=a:1:2::4,[2001:db8::1]:1:2::5,c:1:2::6,d:1:2:observer::9 ZOO_PEER_TYPE=observer",
			"server.5=[2001:db8::1]:1:2;2181 server.9=d:1:2:observer;2181"},
		"only an id":   {"ZOO_SERVER_ID=2", "id=2 address=:2181 ensemble=false"},
		"one of one":   {"ZOO_MY_ID=2 ZOO_MY_ID_OFFSET=1 ZOO_PORT_NUMBER=7 ZOO_STANDALONE_ENABLED=false", "id=3 address=:7 ensemble=true"},
		"one entry":    {"ZOO_SERVERS=a:1:2", "ensemble=false address=:2181"},
		"another port": {"ALLOW_ANONYMOUS_LOGIN=yes ZOO_PORT_NUMBER=7 ZOO_HEAP_SIZE=9 ZOO_INIT_LIMIT=3", "address=:7 initLimit=3"},
		"switches": {"ZOO_ENABLE_ADMIN_SERVER=no ZOO_RECONFIG_ENABLED=YES ZOO_AUTOPURGE_INTERVAL=2 ZOO_SNAPCOUNT=50 ZOO_CFG_snapCount=60 " +
			"ZOO_ENABLE_PROMETHEUS_METRICS=yes ZOO_PROMETHEUS_METRICS_PORT_NUMBER=9141",
			"admin.enableServer=false reconfigEnabled=true autopurge.purgeInterval=2 snapCount=60 metricsProvider.httpPort=9141"},
		"clients' logins": {"ZOO_ENABLE_AUTH=yes ZOO_SERVER_USERS=a,b ZOO_SERVER_PASSWORDS_FILE=" + secret,
			"sessionRequireClientSASLAuth=true saslUser.a=hush saslUser.b=hush2"},
		"left optional": {"ZOO_ENABLE_AUTH=yes ZOO_SERVER_USERS=a ZOO_SERVER_PASSWORDS=hush ZOO_CFG_sessionRequireClientSASLAuth=false",
			"sessionRequireClientSASLAuth=false"},
		"beside a mounted file": {"ZOO_CONF_DIR=" + mounted + " ZOO_ENABLE_AUTH=true ZOO_SERVER_USERS=a ZOO_SERVER_PASSWORDS=hush ZOO_OPERATOR_PASSWORD=secret",
			"sessionRequireClientSASLAuth=true saslUser.a=hush admin.operators=digest:operator:7jWRZ6rRChO2XKqMVWLii1hb7YQ="},
		"servers' logins": {"ZOO_ENABLE_QUORUM_AUTH=yes" + quorumUsers, "quorum.auth.serverRequireSasl=true"},
		"TLS": {"ZOO_TLS_CLIENT_ENABLE=true ZOO_TLS_CLIENT_KEYSTORE_FILE=/k ZOO_TLS_CLIENT_KEYSTORE_PASSWORD=hush ZOO_TLS_CLIENT_AUTH=want " +
			"ZOO_TLS_QUORUM_ENABLE=yes ZOO_TLS_QUORUM_KEYSTORE_FILE=/q ZOO_TLS_QUORUM_TRUSTSTORE_TYPE=PEM",
			"address=:2181 secureClientPort=3181 ssl.keyStore.password=hush ssl.clientAuth=want sslQuorum=true ssl.quorum.trustStore.type=PEM"},
		"Confluent's server": {"ZOOKEEPER_CLIENT_PORT=32181 ZOOKEEPER_TICK_TIME=300 ZOOKEEPER_JUTE_MAX_BUFFER=5000 ZOOKEEPER_ADMIN_ENABLE_SERVER=false",
			"address=:32181 ensemble=false tickTime=300 jute.maxbuffer=5000 admin.enableServer=false"},
		"Confluent's ensemble": {"ZOOKEEPER_SERVER_ID=3 ZOOKEEPER_CLIENT_PORT=7 ZOOKEEPER_SERVERS=a:1:2;b:1:2;c:1:2 ZOOKEEPER_GROUPS=1:2:3 ZOOKEEPER_WEIGHTS=1;1;2",
			"id=3 address=:7 ensemble=true server.2=b:1:2 group.1=1:2:3 weight.3=2 syncLimit=5"},
		"only TLS": {"ZOOKEEPER_SECURE_CLIENT_PORT=7 ZOOKEEPER_SSL_KEYSTORE_LOCATION=/k ZOOKEEPER_SSL_OCPS=true ZOOKEEPER_SSL_KEYSTORE_PASSWORD=hush",
			"address= secureClientPort=7 ssl.ocsp=true ssl.keyStore.password=hush"},
		"Confluent's stores for each role": {"ZOOKEEPER_SECURE_CLIENT_PORT=7 ZOOKEEPER_SSL_KEYSTORE_LOCATION=/k " +
			"ZOOKEEPER_SSL_SERVER_TRUSTSTORE_LOCATION=/t ZOOKEEPER_SSL_SERVER_TRUSTSTORE_PASSWORD=hush ZOOKEEPER_SSL_QUORUM_CLIENT_KEYSTORE_PASSWORD=hush",
			"ssl.server.trustStore.location=/t ssl.server.trustStore.password=hush ssl.quorum.client.keyStore.password=hush"},
		"Bitnami's stores for each role": {"ZOO_TLS_CLIENT_ENABLE=true ZOO_TLS_CLIENT_KEYSTORE_FILE=/k " +
			"ZOO_CFG_ssl_server_trustStore_location=/t ZOO_CFG_ssl_server_trustStore_password=hush",
			"ssl.keyStore.location=/k ssl.server.trustStore.location=/t ssl.server.trustStore.password=hush"},
		"links to services": {"ZOOKEEPER_CLIENT_PORT=tcp://192.0.2.1:7 ZOOKEEPER_SERVICE_PORT_CLIENT_TLS=7 ZOO_PORT_7_TCP_ADDR=x ZOOKEEPER_CLIENT_SERVICE_HOST=x",
			"address=:2181"},
	} {
		t.Run(name, func(t *testing.T) {
			s, cfg, err := load(t, strings.Fields(tc.env))
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Fields(fmt.Sprintf("id=%d address=%s ensemble=%t", cfg.Ensemble.ServerID, cfg.ClientAddr, cfg.Distributed()))
			for _, key := range slices.Sorted(maps.Keys(cfg.Given)) {
				got = append(got, key+"="+cfg.Given[key].Value)
			}
			for _, want := range strings.Fields(tc.want) {
				if !slices.Contains(got, want) {
					t.Errorf("%s is missing from %s", want, got)
				}
			}
			if strings.Contains(tc.env, mounted) { // load's variables for the directories differ from that file
				s.Warnings = slices.DeleteFunc(s.Warnings, func(w string) bool { return strings.HasPrefix(w, "ZOO_DATA_") })
			}
			if warnings := append(s.Warnings, cfg.Warnings...); len(warnings) > 0 {
				t.Errorf("warnings: %q", warnings)
			}
			if text, _ := os.ReadFile(cfg.ConfigFile); strings.Contains(string(text), "hush") {
				t.Errorf("zoo.cfg has a password:\n%s", text)
			}
		})
	}
}

func TestVariablesAreNotDropped(t *testing.T) {
	for env, want := range map[string]string{
		"ZOO_ENABLE_KERBEROS=yes":                        "refused: ZOO_ENABLE_KERBEROS is not supported",
		"ZOO_ENABLE_ATUH=yes":                            "refused: ZOO_ENABLE_ATUH is not supported",
		"ZOO_SERVER_PASSWORD=hush":                       "did you mean ZOO_SERVER_PASSWORDS?",
		"ZOO_CFG_requireClientAuthScheme=sasl":           "warned: ZOO_CFG_requireClientAuthScheme",
		"ZOOKEEPER_SSL_CONTEXT_SUPPLIER_CLASS=x":         "refused: ZOOKEEPER_SSL_CONTEXT_SUPPLIER_CLASS",
		"ZOO_ENABLE_AUTH=on":                             `refused: ZOO_ENABLE_AUTH="on": want yes or no`,
		"ZOO_ENABLE_AUTH=yes":                            "refused: ZOO_ENABLE_AUTH needs",
		"ZOO_ENABLE_QUORUM_AUTH=yes":                     "refused: ZOO_ENABLE_QUORUM_AUTH needs",
		"ALLOW_ANONYMOUS_LOGIN=no":                       "refused: ALLOW_ANONYMOUS_LOGIN=no needs",
		"ZOO_TLS_CLIENT_ENABLE=yes":                      "refused: ZOO_TLS_CLIENT_ENABLE needs ZOO_TLS_CLIENT_KEYSTORE_FILE",
		"ZOO_ENABLE_AUTH_FILE=missing":                   "refused: ZOO_ENABLE_AUTH_FILE: open missing",
		"ZOO_MY_ID=1 ZOO_SERVER_ID=2":                    "refused: ZOO_SERVER_ID contradicts ZOO_MY_ID",
		"ZOO_SERVER_ID=zk-1":                             `refused: ZOO_SERVER_ID="zk-1"`,
		"ZOO_TICK_TIME=1 ZOOKEEPER_TICK_TIME=2":          "refused: ZOO_TICK_TIME and ZOOKEEPER_TICK_TIME",
		"ZOO_SERVERS=a:2181,b:2181":                      `refused: ZOO_SERVERS has "a:2181"`,
		"ZOOKEEPER_SERVERS=a:1:2;b:1:2":                  "refused: ZOOKEEPER_SERVERS needs ZOOKEEPER_SERVER_ID",
		"ZOO_CFG_tick_tock=5":                            "warned: ZOO_CFG_tick_tock is not a known variable and has no effect",
		"ZOO_TICKTIME=5":                                 "warned: ZOO_TICKTIME is not a known variable and has no effect; did you mean ZOO_TICK_TIME?",
		"ZOO_LOG4J_PROP=INFO,ROLLINGFILE":                "warned: ZOO_LOG4J_PROP has no effect",
		"ZOOKEEPER_SASL_ENABLED=false":                   "warned: ZOOKEEPER_SASL_ENABLED",
		"ZOO_TLS_QUORUM_KEYSTORE_FILE=/k":                "warned: ZOO_TLS_QUORUM_KEYSTORE_FILE has no effect without",
		"ZOO_SERVER_USERS=a,b ZOO_SERVER_PASSWORDS=hush": "refused: ZOO_SERVER_USERS has 2",
	} {
		s, _, err := load(t, strings.Fields(env))
		got := fmt.Sprint("refused: ", err)
		if err == nil {
			got = "warned: " + strings.Join(s.Warnings, "\n")
		}
		name, _, _ := strings.Cut(env, "=")
		if !strings.Contains(got, want) || strings.Contains(got, "hush") || strings.Contains(got, "mean "+name+"?") {
			t.Errorf("%s: got %s, want %s", env, got, want)
		}
	}
}

func TestVolumes(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the places are those of Linux")
	}
	const bitnami, confluent = "/bitnami/zookeeper/data", "/var/lib/zookeeper/data"
	for name, tc := range map[string]struct{ env, mounts, snapshots, logs, cfg, want string }{
		"a new container":      {mounts: "/data /datalog", want: "/data /datalog"},
		"bitnami's data":       {snapshots: bitnami, logs: bitnami, want: bitnami + " " + bitnami},
		"with logs apart":      {snapshots: bitnami, logs: "/bitnami/zookeeper/dataLog", want: bitnami + " /bitnami/zookeeper/dataLog"},
		"its empty volume":     {mounts: "/data /datalog /bitnami", want: bitnami + " " + bitnami},
		"beside our data":      {mounts: "/bitnami", snapshots: "/data", logs: "/datalog", want: "/data /datalog"},
		"its volume at /data":  {snapshots: "/data/data", logs: "/data/data", want: "/data/data /data/data"},
		"Confluent's data":     {snapshots: confluent, logs: "/var/lib/zookeeper/log", want: confluent + " /var/lib/zookeeper/log"},
		"its empty volumes":    {mounts: confluent + " /var/lib/zookeeper/log", want: confluent + " /var/lib/zookeeper/log"},
		"no volume for logs":   {mounts: confluent, want: confluent + " " + confluent},
		"logs in /datalog":     {env: "ZOO_DATA_DIR=" + bitnami, snapshots: bitnami, logs: "/datalog", want: bitnami + " /datalog"},
		"one of two is chosen": {env: "ZOO_DATA_DIR=/data", snapshots: "/data " + bitnami, logs: "/datalog " + bitnami, want: "/data /datalog"},
		"outside a container":  {env: "ZOO_DATA_DIR=/home/d", snapshots: "/var/lib/zookeeper", logs: "/datalog", want: "/home/d /datalog"},
		"a hidden directory":   {snapshots: "/data/.paddock.recover", want: "/data /datalog"},
		"two trees":            {snapshots: "/data " + bitnami, want: "/data and " + bitnami + " each have data"},
		"the empty one named":  {env: "ZOO_DATA_DIR=/data", snapshots: confluent, want: "set ZOO_DATA_DIR=" + confluent},
		"another path named":   {env: "ZOO_DATA_DIR=/zk", mounts: "/bitnami", snapshots: bitnami, want: "set ZOO_DATA_DIR=" + bitnami},
		"named in a file":      {cfg: "dataDir=/data", snapshots: bitnami, want: "set dataDir=" + bitnami},
		"data at /datalog":     {snapshots: "/datalog", logs: "/datalog", want: "set ZOO_DATA_DIR=/datalog,"},
		"logs with the data":   {env: "ZOO_DATA_DIR=/zk", snapshots: "/zk", logs: "/zk", want: "/zk /zk"},
		"logs left behind":     {env: "ZOO_DATA_LOG_DIR=/data", snapshots: "/data", logs: "/datalog", want: "set ZOO_DATA_LOG_DIR=/datalog"},
	} {
		root, table := t.TempDir(), ""
		for _, dir := range strings.Fields(tc.mounts) {
			table += "36 35 98:0 / " + dir + " rw - ext4 /dev/sda rw\n"
		}
		put(t, root+"/proc/self/mountinfo", table)
		for file, dirs := range map[string]string{"snapshot.0": tc.snapshots, "log.1": tc.logs} {
			for _, dir := range strings.Fields(dirs) {
				put(t, root+dir+"/version-2/"+file, "")
			}
		}
		environ := append(strings.Fields(tc.env), "ZOO_CONF_DIR="+root)
		if tc.cfg != "" {
			put(t, root+bitnamiConf+"/zoo.cfg", tc.cfg)
			environ = nil
		}
		s, err := read(environ, root)
		if err == nil {
			err = s.checkVolumes()
		}
		if err != nil {
			if !errors.Is(err, datadir.ErrVolumes) || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%s: got %v, want %s", name, err, tc.want)
			}
			continue
		}
		dirs := strings.Fields(tc.want)
		if text := configuration(s.Get); !strings.HasPrefix(text, "dataDir="+dirs[0]+"\ndataLogDir="+dirs[1]+"\n") {
			t.Errorf("%s: want %s, got\n%s", name, tc.want, text)
		}
	}
}
