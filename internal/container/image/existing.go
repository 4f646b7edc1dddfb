// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/consensus/quorum"
)

const operatorsKey, subtreesKey = "admin.operators", "acl.subtrees"

var (
	// closing matches the lines of security whose keys do not sound like it.
	closing = regexp.MustCompile(`^(admin\.(operators|operatorsOnly|forceHttps|allowedHosts|serverAddress)|members\.found)=|` +
		`^(admin\.(enableServer|\w+\.enabled)|(\w+\.)?portUnification)=(?i:false)$`)
	// harmless matches lines without which the server is no more open.
	harmless = regexp.MustCompile(`^digest\.|^(skipACL=yes|admin\.serverAddress=(0\.0\.0\.0|::)?)$`)

	memberKey = regexp.MustCompile(`^(server|group|weight)\.`)
	// movedKey matches the other keys that a reconfig may move to the dynamic file.
	movedKey = regexp.MustCompile(`^((secureC|c)lientPort(Address)?|peerType)$`)
)

// closes reports whether a setting is one of security.
func closes(key, value string) bool {
	line := key + "=" + value
	mayClose := security.MatchString(key) || config.IsSecret(key) || closing.MatchString(line)
	return config.Protects(key, value) || mayClose && !harmless.MatchString(line)
}

// applies reports whether a setting holds even if zoo.cfg lacks it.
func applies(key string, from source) bool {
	if key == subtreesKey { // an empty list counts too, because a server may refuse to start without the key
		return true
	}
	return closes(key, from.value) || security.MatchString(from.variable) || from.variable == "ZOO_LOG_DIR"
}

// asked returns the keys that the variables ask for, without the defaults of any image.
func (s *Setup) asked() map[string]source {
	keys := maps.Clone(s.given)
	add := func(lines, variable string) {
		for key, value := range config.ParseKeys(strings.Join(strings.Fields(lines), "\n")) {
			keys[key] = source{value, variable}
		}
	}
	add(s.servers.value, s.servers.variable)
	if dir := s.vars["ZOO_LOG_DIR"]; dir != "" && dir != defaultOutputDir {
		keys["log.dir"] = source{dir, "ZOO_LOG_DIR"}
	}
	add(s.vars["ZOO_CFG_EXTRA"], "ZOO_CFG_EXTRA")

	const algKey = "DigestAuthenticationProvider.digestAlg"
	file, _ := config.ReadKeys(ConfigFile(s.Get)) // there is none yet, or the server will report it
	lines := fmt.Sprintf("%s=%s\n%s=%s\n", algKey, cmp.Or(file[algKey], keys[algKey].value), operatorsKey, escape(keys[operatorsKey].value))
	if with, err := withOperator(lines, s.Get); err == nil && with != lines { // Prepare reports a wrong password
		keys[operatorsKey] = source{config.ParseKeys(with)[operatorsKey], "ZOO_OPERATOR_PASSWORD"}
	}
	return keys
}

// lasting is Get without the settings that Kubernetes may change between two starts of one pod, whose
// zoo.cfg stays. Defaults has them.
func (s *Setup) lasting(name string) string {
	switch name {
	case "ZOO_OPERATOR_PASSWORD":
		return ""
	case "ZOO_CFG_EXTRA":
		return strings.Join(slices.DeleteFunc(strings.Fields(s.vars[name]), func(line string) bool {
			return strings.HasPrefix(line, "members.found=") || strings.HasPrefix(line, operatorsKey+"=") && s.vars["ZOO_OPERATOR_PASSWORD"] != ""
		}), " ")
	}
	return s.vars[name]
}

// checkExisting compares the variables with a zoo.cfg that is there, and that wins over them. It refuses
// a contradiction in a key of security, and warns of every other variable that has no effect.
func (s *Setup) checkExisting() error {
	file := ConfigFile(s.Get)
	has, err := config.ReadKeys(file)
	if err != nil { // there is none yet, or the server will report it
		return nil
	}
	has["dataLogDir"] = cmp.Or(has["dataLogDir"], has["dataDir"])
	lists, listFile := []map[string]string{has}, file
	if dynamic := has["dynamicConfigFile"]; dynamic != "" {
		// A reconfig has moved lines out of the file. The backup shows what they were.
		before, _ := config.ReadKeys(file + ".bak")
		now, _ := config.ReadKeys(dynamic)
		lists, listFile = []map[string]string{before, now}, dynamic
		for key, value := range before {
			if movedKey.MatchString(key) {
				has[key] = cmp.Or(has[key], value)
			}
		}
	}

	var problems []error
	asked, members, lost := s.asked(), map[string]string{}, map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(asked)) {
		from := asked[key]
		switch value, ok := has[key]; {
		case memberKey.MatchString(key):
			members[key] = from.value
		case ok && same(key, value, from.value), !ok && applies(key, from):
		case ok && closes(key, from.value) && !movedKey.MatchString(key):
			problems = append(problems, fmt.Errorf("%s and %s give %s different values, "+
				"and the file's value might leave the server unsecured: make them agree, "+
				"or remove the key from the file", from.variable, file, key))
		default:
			lost[from.variable] = append(lost[from.variable], key)
		}
	}
	const anew = ", or remove it so that it is written from the variables"
	if len(members) > 0 && !slices.ContainsFunc(lists, func(list map[string]string) bool { return sameMembers(list, members) }) {
		remedy := "change the server lines in that file" + anew
		if listFile != file {
			remedy = "change the members by reconfig"
		}
		s.Warnings = append(s.Warnings, fmt.Sprintf("%s has no effect on the members, "+
			"because %s exists and has a different server list: %s",
			cmp.Or(s.servers.variable, "ZOO_CFG_EXTRA"), listFile, remedy))
	}
	for _, variable := range slices.Sorted(maps.Keys(lost)) {
		remedy := "change that file" + anew
		if listFile != file {
			remedy = "change that file" // a new one would forget the members
		}
		s.Warnings = append(s.Warnings, fmt.Sprintf("%s has no effect on %s, because %s exists and wins: %s",
			variable, strings.Join(lost[variable], ", "), file, remedy))
	}
	return errors.Join(problems...)
}

// same reports whether the file's value of a key does what the variable asks for.
func same(key, file, asked string) bool {
	file, asked = strings.TrimSpace(file), strings.TrimSpace(asked)
	switch {
	case key == "dataDir" || key == "dataLogDir":
		return filepath.Clean(file) == filepath.Clean(asked)
	case key == "dynamicConfigFile": // each reconfig writes another
		return true
	case key == subtreesKey:
		entries := func(list string) []string {
			return slices.Compact(slices.Sorted(slices.Values(quorum.SplitList(list))))
		}
		return slices.Equal(entries(file), entries(asked))
	case strings.EqualFold(asked, "true") || strings.EqualFold(asked, "false"):
		return strings.EqualFold(file, asked)
	}
	return file == asked
}

// sameMembers reports whether two sets of keys have the same members, in any spelling.
func sameMembers(a, b map[string]string) bool {
	text := func(keys map[string]string) (lines string) {
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			if memberKey.MatchString(key) {
				lines += key + "=" + keys[key] + "\n"
			}
		}
		return lines
	}
	first, errA := quorum.Parse(text(a))
	second, errB := quorum.Parse(text(b))
	if errA != nil || errB != nil {
		return text(a) == text(b)
	}
	return slices.Equal(first.Lines(), second.Lines())
}
