// SPDX-License-Identifier: Apache-2.0

package config

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// oldStart reads the scripts from which a distribution's package takes its Java options: the file environment in
// dir, and then those in PADDOCK_OPTION_FILES. Every other source wins over them.
func (f *jvmFlags) oldStart(now *shellVars, dir string) {
	// systemd may have put a variable into the environment from these very files, so they begin without.
	old := &shellVars{shell: now.shell, set: map[string]shellVar{"ZOOCFGDIR": {value: dir}}, env: func(name string) string {
		if slices.Contains(flagVars, name) {
			return ""
		}
		return now.env(name)
	}}
	if dir != "" {
		old.source(filepath.Join(dir, "environment"))
		old.findings = findings{} // it may be for systemd alone, which has another syntax and reads as root
	}
	var arrived []string // through systemd; the next files may replace them
	for _, name := range flagVars {
		if value := old.get(name).value; value != "" && value == now.env(name) {
			arrived = append(arrived, name)
		}
	}
	for _, file := range filepath.SplitList(now.env("PADDOCK_OPTION_FILES")) {
		if _, err := readFile(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			f.refuseFile(Origin{File: file},
				"may have Java options that secure the server, but cannot be read: "+plainOS(err)+
					"; let the server's user read it, or leave it out of PADDOCK_OPTION_FILES", err)
			continue
		}
		old.source(file)
	}
	f.take(old)
	for _, name := range commandLine {
		if _, ok := old.set[name]; ok && !slices.Contains(flagVars, name) {
			f.javaOptions(old.get(name))
		}
	}
	for _, name := range flagVars {
		if slices.Contains(arrived, name) {
			now.set[name] = old.set[name]
		} else {
			f.add(old.get(name))
		}
	}
}

// closingKeys keep somebody out. A server that went without one would be more open than its operator thinks.
var closingKeys = []string{"sessionRequireClientSASLAuth", "enforce.auth.enabled", "enforce.auth.schemes",
	"allowSaslFailedClients", "ssl.clientAuth", "ssl.quorum.clientAuth", "admin.enableServer", "admin.serverAddress",
	"admin.forceHttps", "admin.needClientAuth", "admin.operatorsOnly"}

// refuseUnread refuses the closing keys that a script may set, unless their value is known from another place.
func (l *loader) refuseUnread(unread []jvmProperty) {
	for _, p := range unread {
		key, prefixed := strings.CutPrefix(p.name, "zookeeper.")
		if _, known := l.chosen[key]; prefixed && !known && slices.Contains(closingKeys, key) {
			l.refuse(p.origin, "-D"+p.name, "",
				"is a security setting, but only a shell can evaluate it; set "+key+" in the configuration file")
		}
	}
}
