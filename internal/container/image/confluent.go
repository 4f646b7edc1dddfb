// SPDX-License-Identifier: Apache-2.0

package image

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
)

// irregular has the variables of Confluent's image whose names are not their keys in capitals.
var irregular = map[string]string{
	"SSL_OCPS":            "ssl.ocsp",
	"SSL_QUORUM_OCPS":     "ssl.quorum.ocsp",
	"AUTH_PROVIDER_SASL":  "authProvider.sasl",
	"AUTH_PROVIDER_X509":  "authProvider.x509",
	"SERVER_CNXN_FACTORY": "serverCnxnFactory",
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

// findAnonymous looks for signs that the data is on anonymous volumes of Confluent's image. Compose passes
// those on only to a container that lists their paths. paddock's image cannot list them, since they would hide
// the data of a mount at datadir.ConfluentDir. In a pod, such volumes never outlast the container.
func (s *Setup) findAnonymous() datadir.Anonymous {
	data := DataDir(s.Get)
	if !s.searched || s.vars["KUBERNETES_SERVICE_HOST"] != "" || s.exists(datadir.MyIDPath(data)) {
		return datadir.NoSign
	}
	empty := func(dir string) bool {
		files, err := os.ReadDir(s.root + dir)
		return err == nil && len(files) == 0 && !s.mounted(dir)
	}
	switch {
	case data == datadir.ConfluentData && empty(datadir.ConfluentData) && empty(datadir.ConfluentLogs) && !s.exists(datadir.NewVolumeMark):
		return datadir.OnlyMountPoints
	case data == defaultDataDir && s.vars["ZOOKEEPER_CLIENT_PORT"]+s.vars["ZOOKEEPER_SECURE_CLIENT_PORT"] != "":
		return datadir.OnlyVariables
	}
	return datadir.NoSign
}
