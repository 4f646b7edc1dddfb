// SPDX-License-Identifier: Apache-2.0

package image

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"paddock/internal/config"
)

// irregular has the variables of Confluent's image whose names are not their keys in capitals.
var irregular = map[string]string{
	"SSL_OCPS":            "ssl.ocsp",
	"SSL_QUORUM_OCPS":     "ssl.quorum.ocsp",
	"AUTH_PROVIDER_SASL":  "authProvider.sasl",
	"AUTH_PROVIDER_X509":  "authProvider.x509",
	"LOG4J_ROOT_LOGLEVEL": "log.level",
}

// confluent translates the variables of confluentinc/cp-zookeeper.
func (s *Setup) confluent() {
	s.id("ZOOKEEPER_SERVER_ID")
	var lines []string
	for _, family := range []string{"server", "group", "weight"} {
		list := s.value("ZOOKEEPER_" + strings.ToUpper(family) + "S")
		for i, entry := range strings.Split(strings.Join(strings.Fields(list), ""), ";") {
			if entry != "" {
				lines = append(lines, fmt.Sprintf("%s.%d=%s", family, i+1, entry))
			}
		}
	}
	s.alias("ZOO_SERVERS", strings.Join(lines, " "), "ZOOKEEPER_SERVERS")
	for _, name := range slices.Sorted(maps.Keys(s.vars)) {
		rest, ok := strings.CutPrefix(name, "ZOOKEEPER_")
		if !ok || s.known[name] {
			continue
		}
		key := irregular[rest]
		if key == "" {
			key = config.KeyLike(rest)
		}
		if s.known[name] = key != ""; s.known[name] {
			s.set(key, s.vars[name], name)
		}
	}
	if lines == nil {
		return
	}
	if s.vars["ZOO_MY_ID"] == "" {
		s.refuse("ZOOKEEPER_SERVERS needs ZOOKEEPER_SERVER_ID")
	}
	s.fill("initLimit", "10", "")
	s.fill("syncLimit", "5", "")
	if s.keys["secureClientPort"].value == "" {
		s.fill("clientPort", "2181", "")
	}
}

// The places of that image. It declares the last two as volumes.
const (
	confluentDir  = "/var/lib/zookeeper"
	confluentData = confluentDir + "/data"
	confluentLogs = confluentDir + "/log"
)

// newVolumeMark is a directory of paddock's image. Docker copies it to a new volume at confluentDir.
const newVolumeMark = confluentDir + "/.paddock.new"

// checkAnonymous looks for signs that the data is on anonymous volumes of Confluent's image. Compose passes
// those on only to a container that lists their paths. paddock's image cannot list them, since they would hide
// the data of a mount at confluentDir. In a pod, such volumes never outlast the container.
func (s *Setup) checkAnonymous() error {
	data := DataDir(s.Get)
	if !s.searched || s.vars["KUBERNETES_SERVICE_HOST"] != "" || s.exists(data+"/myid") || s.hasSnapshots(data) {
		return nil
	}
	empty := func(dir string) bool {
		files, err := os.ReadDir(s.root + dir)
		return err == nil && len(files) == 0 && !s.mounted(dir)
	}
	const advice = "find them with \"docker volume ls -f dangling=true\", and mount them at " + confluentData + " and " + confluentLogs
	switch {
	case data == confluentData && empty(confluentData) && empty(confluentLogs) && !s.exists(newVolumeMark):
		return fmt.Errorf("%w: the mount at %s has only the empty directories on which Confluent's image puts anonymous volumes; %s; "+
			"to begin with an empty tree, set ZOO_DATA_DIR=%s", ErrLost, confluentDir, advice, data)
	case data == defaultDataDir && s.vars["ZOOKEEPER_CLIENT_PORT"]+s.vars["ZOOKEEPER_SECURE_CLIENT_PORT"] != "":
		// Such a container is the same as that of a first start, which has to work.
		s.Warnings = append(s.Warnings, "this server has no data. If it replaces a container of Confluent's image, "+
			"the data is on that one's anonymous volumes: "+advice)
	}
	return nil
}
