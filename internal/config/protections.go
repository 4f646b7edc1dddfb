// SPDX-License-Identifier: Apache-2.0

package config

import "strings"

// AnyValue stands for every value but the empty one.
const AnyValue = "*"

// Protections returns the keys that protect a server, each with the value that does so, or AnyValue.
// Losing one is silent: the server starts, and every legitimate client keeps working.
func Protections() map[string]string {
	all := map[string]string{}
	for _, r := range allRows() {
		if r.protects != "" {
			all[r.key] = r.protects
		}
	}
	return all
}

// Protects reports whether a setting is one of Protections.
func Protects(key, value string) bool {
	r := find(key)
	return r != nil && value != "" && (r.protects == AnyValue || strings.EqualFold(r.protects, value))
}
