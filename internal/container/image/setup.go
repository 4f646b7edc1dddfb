// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"paddock/internal/config"
	"paddock/internal/container/kube"
	"paddock/internal/sys/userdir"
)

// A Setup is a container's environment. The variables of bitnami's and Confluent's images are
// translated into those of the official image, or into keys.
type Setup struct {
	Warnings []string

	root     string            // of the places that volumes.go knows; only tests set it
	vars     map[string]string // without the empty ones
	known    map[string]bool   // the names that were asked for
	keys     map[string]source // what the other images' variables set
	given    map[string]source // those and the keys of settings, without any image's defaults
	servers  source            // the server lines, if a variable has any
	jaas     string            // the text of a JAAS file
	wrote    bool              // zoo.cfg is from this start
	searched bool              // no variable or key names the data directory
	noLogs   string            // the layout's separate place for logs, if none were found and nothing names one
	problems []error

	makeAPI sync.Once
	api     *kube.Client // one for all requests, since a pause for which Kubernetes asks holds for all
}

// A source is a key's value, and the variable that it comes from.
type source struct{ value, variable string }

// Read interprets an environment in the form of os.Environ. It writes nothing. Its errors name
// the variables, and no secret.
func Read(environ []string) (*Setup, error) { return read(environ, "") }

func read(environ []string, root string) (*Setup, error) {
	s := &Setup{root: root, vars: map[string]string{}, known: map[string]bool{}, keys: map[string]source{}}
	for _, pair := range environ {
		if name, value, _ := strings.Cut(pair, "="); value != "" && !link.MatchString(pair) {
			s.vars[name] = value
		}
	}
	for _, name := range plainVariables {
		s.value(name)
	}
	for _, setting := range settings {
		s.set(setting.key, s.value(setting.variable), setting.variable)
	}
	s.findConf()
	s.bitnami()
	s.confluent()
	s.checkRestore()
	s.checkUnknown()
	s.checkSubtrees()
	if strings.Contains(s.vars["ZOO_LOG4J_PROP"], "ROLLINGFILE") {
		s.Warnings = append(s.Warnings, "ZOO_LOG4J_PROP has no effect; to write a log file, set log.toFile=true")
	}
	if len(s.problems) > 0 {
		return nil, errors.Join(s.problems...)
	}
	s.given = maps.Clone(s.keys)
	maps.DeleteFunc(s.given, func(_ string, from source) bool { return from.variable == "" })
	if s.vars["ZOOKEEPER_SERVERS"] != "" {
		s.servers = source{s.vars["ZOO_SERVERS"], "ZOOKEEPER_SERVERS"}
	} else if s.vars["ZOO_SERVERS"] != "" {
		s.servers = source{s.vars["ZOO_SERVERS"], "ZOO_SERVERS"}
	}
	for _, setting := range settings {
		s.vars[setting.variable] = s.keys[setting.key].value
		delete(s.keys, setting.key)
	}
	return s, s.findVolumes()
}

// plainVariables are read besides those of settings. The last ones belong to Apache's scripts
// and to the official image's build, and need no action.
var plainVariables = []string{"ZOO_MY_ID", "ZOO_MY_ID_OFFSET", "ZOO_OPERATOR_PASSWORD", "ZOO_SERVERS", "ZOO_CFG_EXTRA",
	"ZOO_FOUNDED_CONFIGMAP", "ZOO_STATEFULSET", "ZOO_ACCEPT_LOSS",
	"ZOO_CONF_DIR", "ZOO_LOG_DIR", "ZOO_DATADIR_AUTOCREATE_DISABLE", "ZOO_LOG_FILE", "ZOO_LOG4J_PROP", "ZOO_USER"}

// link matches what Kubernetes and Docker set for a service with a name such as zookeeper-client.
var link = regexp.MustCompile(`^ZOO(KEEPER)?_(\w+_)?(SERVICE_(HOST|PORT\w*)=|PORT_\d+_(TCP|UDP|SCTP)|PORT=(tcp|udp|sctp)://|ENV_|NAME=/)`)

// Get returns the value of a variable of the official image, or of any variable outside ZOO_*.
func (s *Setup) Get(name string) string { return s.vars[name] }

// Prepare writes the files that are missing, and returns the path of zoo.cfg. It adds to Warnings.
func (s *Setup) Prepare() (string, error) {
	if err := s.resumeMove(); err != nil {
		return "", err
	}
	if err := s.checkVolumes(); err != nil {
		return "", err
	}
	if _, err := withOperator("", s.Get); err != nil {
		return "", err
	}
	if err := s.checkExisting(); err != nil {
		return "", err
	}
	if s.jaas != "" {
		if err := write(s.JAASFile(), s.jaas, 0o600); err != nil {
			return "", err
		}
	}
	_, err := os.Stat(ConfigFile(s.Get))
	s.wrote = errors.Is(err, os.ErrNotExist)
	return Prepare(s.lasting, s.moreLines()...)
}

// moreLines returns the lines of zoo.cfg that the other images' variables add.
func (s *Setup) moreLines() (lines []string) {
	for _, key := range slices.Sorted(maps.Keys(s.keys)) {
		if !config.IsSecret(key) {
			lines = append(lines, key+"="+escape(s.keys[key].value))
		}
	}
	return lines
}

// Check returns an error if the server of cfg, which is loaded from Prepare's file, would be more open than
// it is meant to be, or could not write its files. Otherwise it obeys ZOO_ACCEPT_LOSS.
func (s *Setup) Check(cfg *config.Config) error {
	err := s.checkKeys(cfg)
	if err == nil {
		err = s.checkWritable(cfg)
	}
	if err == nil {
		err = s.acceptLoss(cfg)
	}
	if err != nil {
		return s.Refuse(err)
	}
	return nil
}

// Refuse ends a start for the given reason, which it returns. It removes a zoo.cfg of this start, since that file
// would win over the corrected variables.
func (s *Setup) Refuse(reason error) error {
	if !s.wrote {
		return reason
	}
	return errors.Join(reason, userdir.Remove(ConfigFile(s.Get)))
}

// Defaults returns the keys that apply unless zoo.cfg sets them. Those of security are among
// them, so that they hold beside an older or a mounted file. Passwords are only here.
func (s *Setup) Defaults() map[string]string {
	defaults := Defaults(s.Get)
	file, _ := config.ReadKeys(ConfigFile(s.Get)) // the server reports a file that it cannot read
	if !slices.ContainsFunc(slices.Collect(maps.Keys(file)), isRetentionKey) {
		defaults[historyKey] = imageHistory
	}
	for key, from := range s.asked() {
		if applies(key, from) {
			defaults[key] = from.value
		}
	}
	return defaults
}

// DefaultsFor returns the Defaults of a container's environment if file is that container's zoo.cfg, and otherwise nil.
func DefaultsFor(environ []string, file string) map[string]string {
	s, err := Read(environ)
	if err != nil || !config.SameFile(ConfigFile(s.Get), file) {
		return nil
	}
	return s.Defaults()
}

func (s *Setup) refuse(format string, args ...any) {
	s.problems = append(s.problems, fmt.Errorf(format, args...))
}

// value returns a variable, or the content of the file that its _FILE form names.
func (s *Setup) value(name string) string {
	first := !s.known[name]
	s.known[name], s.known[name+"_FILE"] = true, true
	if file := s.vars[name+"_FILE"]; first && file != "" {
		data, err := os.ReadFile(file)
		if s.vars[name] = strings.TrimRight(string(data), "\r\n"); err != nil {
			s.refuse("%s_FILE: %v", name, err)
		} else if s.vars[name] == "" {
			s.refuse("%s_FILE: %s is empty", name, file)
		}
	}
	return s.vars[name]
}

// set records a key, unless the value is empty.
func (s *Setup) set(key, value, variable string) {
	if value == "" {
		return
	}
	if old, ok := s.keys[key]; ok && old.value != value {
		s.refuse("%s and %s give %s different values: remove one", old.variable, variable, key)
	}
	s.keys[key] = source{value, variable}
}

// fill sets the default of another image, unless any variable sets the key.
func (s *Setup) fill(key, value, variable string) {
	if _, ok := s.keys[key]; !ok && s.extra()[key] == "" {
		s.set(key, value, variable)
	}
}

// extra returns the keys of ZOO_CFG_EXTRA.
func (s *Setup) extra() map[string]string {
	keys := map[string]string{}
	for _, line := range strings.Fields(s.vars["ZOO_CFG_EXTRA"]) {
		key, value, _ := strings.Cut(line, "=")
		keys[key] = value
	}
	return keys
}

// alias gives a variable of the official image the value that comes from another one.
func (s *Setup) alias(official, value, variable string) {
	if old := s.vars[official]; old != "" && value != "" && old != value {
		s.refuse("%s contradicts %s: remove one", variable, official)
	}
	s.vars[official] = cmp.Or(value, s.vars[official])
}

// id takes the server's id from a variable of another image.
func (s *Setup) id(variable string) {
	id := s.value(variable)
	if strings.Trim(id, "0123456789") != "" {
		s.refuse("%s=%q: want a number", variable, id)
	}
	s.alias("ZOO_MY_ID", id, variable)
}
