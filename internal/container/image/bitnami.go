// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"paddock/internal/config"
)

// bitnamiKeys lists the variables that set one key each, where the official image has none of that name.
var bitnamiKeys = []struct {
	variable, key string
	isSwitch      bool
}{
	{"ZOO_PORT_NUMBER", "clientPort", false},
	{"ZOO_MAX_CNXNS", "maxCnxns", false},
	{"ZOO_MAX_SESSION_TIMEOUT", "maxSessionTimeout", false},
	{"ZOO_PRE_ALLOC_SIZE", "preAllocSize", false},
	{"ZOO_SNAPCOUNT", "snapCount", false},
	{"ZOO_AUTOPURGE_INTERVAL", "autopurge.purgeInterval", false},
	{"ZOO_AUTOPURGE_RETAIN_COUNT", "autopurge.snapRetainCount", false},
	{"ZOO_PEER_TYPE", "peerType", false},
	{"ZOO_LOG_LEVEL", "log.level", false},
	{"ZOO_ADMIN_SERVER_PORT_NUMBER", "admin.serverPort", false},
	{"ZOO_ENABLE_ADMIN_SERVER", "admin.enableServer", true},
	{"ZOO_RECONFIG_ENABLED", "reconfigEnabled", true},
	{"ZOO_LISTEN_ALLIPS_ENABLED", "quorumListenOnAllIPs", true},
}

var switches = map[string]bool{"yes": true, "true": true, "1": true, "no": false, "false": false, "0": false}

// on reports whether a switch is on. A value that is neither on nor off is refused.
func (s *Setup) on(variable string) bool {
	value := s.value(variable)
	on, ok := switches[strings.ToLower(value)]
	if !ok && value != "" {
		s.refuse("%s=%q: want yes or no", variable, value)
	}
	return on
}

// bitnami translates the variables of bitnami/zookeeper.
func (s *Setup) bitnami() {
	meant := s.value("ALLOW_ANONYMOUS_LOGIN")+s.value("ZOO_SERVER_ID")+s.value("ZOO_ENABLE_AUTH") != ""
	s.id("ZOO_SERVER_ID")
	s.value("ZOO_HEAP_SIZE") // package config reads it
	for _, k := range bitnamiKeys {
		value := s.value(k.variable)
		if k.isSwitch && value != "" {
			value = strconv.FormatBool(s.on(k.variable))
		}
		s.set(k.key, value, k.variable)
	}
	for _, name := range slices.Sorted(maps.Keys(s.vars)) {
		if key, ok := strings.CutPrefix(name, "ZOO_CFG_"); ok && !s.known[name] {
			key = strings.ReplaceAll(key, "_", ".")
			if s.known[name] = config.Supports(key); s.known[name] {
				s.keys[key] = source{s.vars[name], name} // it wins, as in that image
			}
		}
	}
	if port := s.value("ZOO_PROMETHEUS_METRICS_PORT_NUMBER"); s.on("ZOO_ENABLE_PROMETHEUS_METRICS") {
		s.fill("metricsProvider.className", "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider", "ZOO_ENABLE_PROMETHEUS_METRICS")
		s.fill("metricsProvider.httpPort", port, "ZOO_PROMETHEUS_METRICS_PORT_NUMBER")
	}
	if s.tls("ZOO_TLS_QUORUM", "ssl.quorum.", "ZOO_TLS_QUORUM_CLIENT_AUTH") {
		s.fill("sslQuorum", "true", "ZOO_TLS_QUORUM_ENABLE")
	}
	if port := s.value("ZOO_TLS_PORT_NUMBER"); s.tls("ZOO_TLS_CLIENT", "ssl.", "ZOO_TLS_CLIENT_AUTH") {
		s.fill("secureClientPort", cmp.Or(port, "3181"), "ZOO_TLS_CLIENT_ENABLE")
		if s.vars["ZOO_SERVERS"] == "" {
			s.fill("clientPort", "2181", "")
		}
	}
	s.logins()
	if s.bitnamiServers() || meant {
		s.fill("initLimit", "10", "")
		s.fill("syncLimit", "5", "")
		s.fill("4lw.commands.whitelist", "srvr,mntr", "")
	}
}

// bitnamiServer matches host:2888:3888[:role][::id].
var bitnamiServer = regexp.MustCompile(`^(\S+:\d+:\d+(?::observer|:participant)?)(?:::(\d+))?$`)

// bitnamiServers turns ZOO_SERVERS into server lines, and reports whether it had bitnami's form.
func (s *Setup) bitnamiServers() bool {
	list := s.vars["ZOO_SERVERS"]
	if list == "" || strings.Contains(list, "=") {
		return false
	}
	s.fill("clientPort", "2181", "")
	port := cmp.Or(s.extra()["clientPort"], s.keys["clientPort"].value)
	var lines []string
	for i, entry := range split(list) {
		m := bitnamiServer.FindStringSubmatch(entry)
		if m == nil {
			s.refuse("ZOO_SERVERS has %q: want server.N=HOST:2888:3888;2181, or HOST:2888:3888[:observer][::N]", entry)
			break
		}
		lines = append(lines, fmt.Sprintf("server.%s=%s;%s", cmp.Or(m[2], strconv.Itoa(i+1)), m[1], port))
	}
	s.vars["ZOO_SERVERS"] = strings.Join(lines, " ")
	return true
}

// split returns the items of a list.
func split(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
}

// tls sets the keys of the stores, and reports whether TLS is switched on.
func (s *Setup) tls(prefix, keyPrefix, clientAuth string) bool {
	variables := map[string]string{"clientAuth": clientAuth}
	for _, store := range []string{"keyStore", "trustStore"} {
		for suffix, key := range map[string]string{"_FILE": ".location", "_PASSWORD": ".password", "_TYPE": ".type"} {
			variables[store+key] = prefix + "_" + strings.ToUpper(store) + suffix
		}
	}
	on := s.on(prefix + "_ENABLE")
	for key, variable := range variables {
		if value := s.value(variable); on {
			s.fill(keyPrefix+key, value, variable)
		}
	}
	switch store := prefix + "_KEYSTORE_FILE"; {
	case on && s.vars[store] == "":
		s.refuse("%s_ENABLE needs %s", prefix, store)
	case s.vars[store] != "" && s.vars[prefix+"_ENABLE"] == "":
		s.Warnings = append(s.Warnings, fmt.Sprintf("%s has no effect without %s_ENABLE=yes", store, prefix))
	}
	return on
}
