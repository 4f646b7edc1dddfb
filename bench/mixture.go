// SPDX-License-Identifier: Apache-2.0

package main

import (
	"regexp"
	"strings"
)

// A mixture names an ensemble by a letter for each server, in the order of their ids: A is
// Apache's server and P is paddock. Observers follow a plus sign, as in AAP+P.
type mixture string

// An ensemble of fewer than three voters does not outlive its leader.
var mixtureForm = regexp.MustCompile(`^[AP]{3,}(\+[AP]+)?$`)

// commands returns the command of each server.
func (m mixture) commands() (all [][]string) {
	for _, letter := range m {
		switch letter {
		case 'A':
			all = append(all, known["apache"].command)
		case 'P':
			all = append(all, known["paddock"].command)
		}
	}
	return all
}

// observes reports whether the server with index i is an observer.
func (m mixture) observes(i int) bool {
	voters, _, found := strings.Cut(string(m), "+")
	return found && i >= len(voters)
}
