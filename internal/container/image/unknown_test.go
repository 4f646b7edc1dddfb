// SPDX-License-Identifier: Apache-2.0

package image

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestNearMissesOfSecurity(t *testing.T) {
	const (
		extra = "ZOO_CFG_EXTRA="
		typo  = "sessionRequireClientSASLAuht=true"
		right = "sessionRequireClientSASLAuth=true"
		users = " ZOO_SERVER_USERS=a ZOO_SERVER_PASSWORDS=hush"
		meant = "the key sessionRequireClientSASLAuth,"
	)
	for env, want := range map[string]string{ // "" for a start
		extra + typo:                                    meant,
		"ZOO_CFG_" + typo:                               meant,
		"KAFKA_OPTS=-Dzookeeper." + typo:                meant,
		"JVMFLAGS=-Dzookeeper." + typo:                  meant,
		"EXTRA_ARGS=-Xmx1g+-Dzookeeper." + typo:         meant,
		"KAFKA_OPTS=-Dzookeper." + right:                meant,
		"JVMFLAGS=-D" + right:                           meant,
		extra + "zookeeper." + right:                    meant,
		"ZOO_CFG_EXTRAS=tickTime=5+" + right:            "sessionRequireClientSASLAuth in ZOO_CFG_EXTRAS has no effect",
		"ZOOKEEPER_OPTS=-Dzookeeper." + right:           meant,
		"JVM_FLAGS=-Xmx1g+-Dzookeeper." + right:         "-Dzookeeper.sessionRequireClientSASLAuth in JVM_FLAGS has no effect",
		"JVMFLAGS=-Dzookeeper.skipACL=yes+-DskipACL=no": "the key skipACL,",
		"JVMFLAGS=-Dzookeeper.sslQuorum=true":           "the key sslQuorum,",
		extra + "ssl.keystore.pasword=hush":             "the key ssl.keyStore.password,",
		extra + "authProvder.1=x":                       "the key authProvider.1,",
		extra + "admin.enableServr=false":               "the key admin.enableServer,",
		extra + "metricsProvider.ssl.need.client.aut":   "the key metricsProvider.ssl.need.client.auth,",
		"ZOO_CFG_admin_enableServr=false":               "the key admin.enableServer,",
		extra + "admin.operatorOnly=true":               "the key admin.operatorsOnly,",
		"ZOO_ADMIN_OPERATORS_ONLY=yes":                  "the key admin.operatorsOnly,",
		"ZOO_ADMIN_OPERATORS=ip:192.0.2.1":              "the key admin.operators,",
		"ZOO_ENABLE_ADMINSERVER=no":                     "did you mean ZOO_ENABLE_ADMIN_SERVER?",
		"ZOOKEEPER_REQUIRE_CLIENT_AUTH_SHEME=sasl":      "set " + right,
		extra + "requireClientAuthSheme=sasl":           "set " + right,
		"KAFKA_OPTS=-DrequireClientAuthSheme=sasl":      "set " + right,
		"ZOO_ALLOW_ANONYMOUS_LOGIN=no":                  "set " + right,
		extra + "acl.subtree=/*":                        "the key acl.subtrees,",
		"ZOO_CFG_acl.subtree=/*":                        "the key acl.subtrees,",
		"JVMFLAGS=-Dacl.subtrees=/*":                    "the key acl.subtrees,",
		extra + "acl.subtrees=/a,+/b":                   "a space ends a setting",
		extra + "acl.subtrees=/a+,/b":                   "a space ends a setting",
		extra + "acl.subtrees=+/a":                      "a space ends a setting",
		extra + "acl.subtrees+=+/a":                     "a space ends a setting",
		extra + "acl.subtrees=/a+acl.subtrees=/b":       "more than once, which would leave /a unprotected",
		"ZOO_SKIP_ACL=false":                            "the key skipACL,",
		"ZOO_DISABLE_AUTH=0":                            "ZOO_DISABLE_AUTH is not supported",
		"ZOO_DISABLE_ANONYMOUS=yes":                     "ZOO_DISABLE_ANONYMOUS is not supported",

		"ZOO_ALLOW_ANONYMOUS_LOGIN=yes ZOO_ENABLE_ADMINSERVER=yes ZOO_ENABLE_KERBEROS=no":                         "",
		extra + right + "+requireClientAuthScheme=sasl+zookeeper." + right + users:                                "",
		extra + "sessionRequireClientSASLAuth=false JVMFLAGS=-Dzookeeper." + right:                                "",
		extra + "tickTme=5+digest.enabld=false+myplugin.auth.url=x+jaasLoginRenew=1+metricsProvider.authToken=x":  "",
		extra + "ssl.context.supplier.class=x+ssl.sslProvider=JDK+ssl.handshakeDetectionTimeoutMillis=1":          "",
		"KAFKA_OPTS=-Dzookeeper.sasl.client=false+-Dzookeeper.sasl.clientconfig=C+-Dzookeeper.client.secure=true": "",
		"JVMFLAGS=-Dzookeeper.sslQuorum=false+-Dquorum.auth.enableSasl=false+-DskipACL=no":                        "",
		extra + "acl.subtrees=/app:v1,/b,+snapCount=50":                                                           "",
		"ZOO_CFG_EXTRAS=tickTime=5 CLIENT_JVMFLAGS=-Dzookeeper.ssl.trustStore.location=/t":                        "",
		extra + right + " JVM_OPTS=-Dzookeeper." + right + users:                                                  "",
		"KAFKA_JMX_OPTS=-Dcom.sun.management.jmxremote.ssl=false+-Dsun.security.krb5.debug=true":                  "",
	} {
		start := restarts(t, t.TempDir())
		if cfg, said := start(env); (cfg != nil) != (want == "") || !strings.Contains(said, want) || strings.Contains(said, "hush") {
			t.Errorf("%s: got %q, want %q", env, said, want)
		} else if cfg == nil {
			if _, said := start(extra + "snapCount=50"); said != "" {
				t.Errorf("%s: the refused start has left its settings: %s", env, said)
			}
			if cfg, said := start(env); cfg != nil {
				t.Errorf("%s: it starts beside an existing zoo.cfg: %s", env, said)
			}
		}
	}
}

func TestNearMissInAMountedFile(t *testing.T) {
	file := put(t, filepath.Join(t.TempDir(), "zoo.cfg"), "dataDir=./unused\nclientPort=2181\nenforce.auth.enable=true\n")
	for range 2 { // the file stays
		if _, _, err := load(t, []string{"ZOO_CONF_DIR=" + filepath.Dir(file)}); !strings.Contains(fmt.Sprint(err), "the key enforce.auth.enabled,") {
			t.Errorf("got %v", err)
		}
	}
}

func TestRequireClientAuthSchemeOnlyWarns(t *testing.T) {
	for _, prefix := range []string{"ZOO_CFG_EXTRA=", "ZOO_CFG_", "KAFKA_OPTS=-D", "JVMFLAGS=-Dzookeeper.", "EXTRA_ARGS=-D", ""} {
		env := prefix + "requireClientAuthScheme=sasl"
		if prefix == "" {
			env = "ZOOKEEPER_REQUIRE_CLIENT_AUTH_SCHEME=sasl"
		}
		s, cfg, err := load(t, []string{env})
		if err != nil {
			t.Fatalf("%s: %v", env, err)
		}
		if warnings := fmt.Sprint(s.Warnings, cfg.Warnings); strings.Count(warnings, "does NOT keep unauthenticated clients out") != 1 {
			t.Errorf("%s: warnings %s", env, warnings)
		}
	}
}
