// SPDX-License-Identifier: Apache-2.0

package value

import (
	"slices"
	"testing"
)

func TestDiffEscapesAnUnknownCharacterSet(t *testing.T) {
	before, after := Open([]byte("city=K\xf6ln\n"), View{}), Open([]byte("city=K\xe4ln\n"), View{})
	var got []string
	for _, line := range Compare(before, after).Lines {
		got = append(got, line.Text)
	}
	for _, want := range []string{`city=K\xf6ln`, `city=K\xe4ln`} {
		if !slices.Contains(got, want) {
			t.Errorf("the diff %q lacks %q", got, want)
		}
	}
}
