// SPDX-License-Identifier: Apache-2.0

package config

import (
	"slices"

	"paddock/auth"
)

// A Provider is one of package auth that an authProvider.N names, with the values of its keys.
type Provider struct {
	auth.Provider
	Settings map[string]string
}

// addProvider selects the provider with that name, and reports whether the program has one.
func (l *loader) addProvider(name string) bool {
	if slices.ContainsFunc(l.cfg.AddedProviders, func(p Provider) bool { return p.Name == name }) {
		return true
	}
	for _, p := range auth.Providers() {
		if p.Name != name {
			continue
		}
		settings := map[string]string{}
		for _, key := range p.Keys {
			if s, ok := l.chosen[key]; ok {
				settings[key] = s.value
			}
		}
		l.cfg.AddedProviders = append(l.cfg.AddedProviders, Provider{p, settings})
		return true
	}
	return false
}

// isProviderKey reports whether a provider of this program reads the key.
func isProviderKey(key string) bool {
	return slices.ContainsFunc(auth.Providers(), func(p auth.Provider) bool { return slices.Contains(p.Keys, key) })
}
