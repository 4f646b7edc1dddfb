// SPDX-License-Identifier: Apache-2.0

package config

import (
	"maps"
	"slices"

	"paddock/internal/consensus/quorum"
)

// ReadMembers reads the list of members for a reconfig. The file has the format of a dynamic file, and may also
// have a version line. Any error is of type Problems.
func ReadMembers(file string) (members *quorum.Config, warnings []string, err error) {
	l := &loader{cfg: &Config{Ensemble: Ensemble{MultiAddress: true}}}
	lines := l.readDynamic(file)
	l.problems = slices.DeleteFunc(l.problems, func(p *Problem) bool { return p.Key == "version" })
	l.memberLines(lines)
	if len(l.problems) == 0 && len(l.cfg.Ensemble.Members.Members) == 0 {
		l.refuse(Origin{File: file}, "", "", "names no member")
	}
	if len(l.problems) > 0 {
		return nil, l.warnings, l.problems
	}
	return l.cfg.Ensemble.Members, l.warnings, nil
}

// ClientProperties returns the system properties in the variables that Apache's client script reads. Those of file,
// unless it is "", replace them. Any error is of type Problems.
func ClientProperties(env func(string) string, file string) (map[string]string, error) {
	var f jvmFlags
	for _, v := range []string{"CLIENT_JVMFLAGS", "JVMFLAGS"} {
		f.add(shellVar{value: env(v), origin: Origin{File: v}})
	}
	props := map[string]string{}
	for _, p := range f.props {
		props[p.name] = p.value
	}
	if file == "" {
		return props, nil
	}
	keys, err := ReadKeys(file)
	if err != nil {
		return nil, err
	}
	maps.Copy(props, keys)
	return props, nil
}

// ReadKeys returns the keys and values of a properties file without checking them. Any error is of type Problems.
func ReadKeys(file string) (map[string]string, error) {
	var found findings
	lines := found.readProperties(file)
	if len(found.problems) > 0 {
		return nil, found.problems
	}
	return byKey(lines), nil
}

// ParseKeys is like ReadKeys for the text of a file. It leaves the report of a fault to Load.
func ParseKeys(text string) map[string]string {
	return byKey(new(findings).parseProperties("", []byte(text)))
}

func byKey(lines []property) map[string]string {
	props := map[string]string{}
	for _, p := range lines {
		props[p.key] = p.value
	}
	return props
}
