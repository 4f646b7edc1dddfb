// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// loggingProperties are set by Apache's and Debian's unmodified scripts, so they show no intent of the operator.
var loggingProperties = []string{"zookeeper.log.dir", "zookeeper.log.file", "zookeeper.log.threshold"}

// MissingOptions returns the names of the -D options among a Java server's arguments that paddock would honour,
// but that c lacks or has with another value. It returns no values, because they may be secrets.
func (c *Config) MissingOptions(args []string) (names []string) {
	properties := propertiesOf(args)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		if c.honours(name) && !c.covers(name, properties[name]) && !slices.Contains(loggingProperties, name) {
			names = append(names, "-D"+nameOnly(name))
		}
	}
	return names
}

// UnsupportedOptions returns the names of the -D options among a Java server's arguments that enable a feature
// that paddock lacks. It omits those that c has too, because Load has already warned of them.
func (c *Config) UnsupportedOptions(args []string) (names []string) {
	for name, value := range propertiesOf(args) {
		key := strings.TrimPrefix(name, "zookeeper.")
		_, given := c.Given[key]
		if given || !isSetting(name) {
			continue
		}
		if r := find(key); r.fate == notYet && !r.isOff(value) {
			names = append(names, "-D"+nameOnly(name))
		}
	}
	slices.Sort(names)
	return names
}

func propertiesOf(args []string) map[string]string {
	properties := map[string]string{} // the last value counts, as in a JVM
	for _, arg := range args {
		if definition, ok := strings.CutPrefix(arg, "-D"); ok {
			name, value, _ := strings.Cut(definition, "=")
			properties[name] = trimJava(value)
		}
	}
	return properties
}

// honours reports whether a system property would take effect on this server.
func (c *Config) honours(property string) bool {
	key, prefixed := strings.CutPrefix(property, "zookeeper.")
	r := find(key)
	if r == nil {
		return prefixed && isProviderKey(key)
	}
	applies := r.fate == honoured || r.fate == ensemble && (c.Distributed() || c.Admin.uses(key))
	return applies && isSetting(property) && r.spell != fileOnly
}

// covers reports whether c has the effective value of a system property, or a setting that overrides it.
func (c *Config) covers(property, value string) bool {
	key := strings.TrimPrefix(property, "zookeeper.")
	r := find(key)
	if r == nil { // a provider's key
		_, ok := c.Properties[property]
		return ok
	}
	given, ok := c.Given[key]
	overridden := given.Origin.File == c.ConfigFile && r.spell != bare
	// Scripts often build a path from their own location, as in bin/../conf/jaas.conf.
	if ok && (overridden || given.Value == value || SameFile(given.Value, value)) {
		return true
	}
	if r.bind == nil {
		isFlag := r.kind == boolean || key == PreferIPv4Key
		return isFlag && strings.EqualFold(value, cmp.Or(given.Value, r.def))
	}
	// The value may be the default, or be written differently, as 0x400000 is for 4194304.
	var parsed Config
	reason, note := r.store(&parsed, value)
	return reason == "" && note == "" && reflect.DeepEqual(r.bind(&parsed), r.bind(c))
}
