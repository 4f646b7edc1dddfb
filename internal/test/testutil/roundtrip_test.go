// SPDX-License-Identifier: Apache-2.0

package testutil

import "testing"

// fatalRecorder notes a failure without ending the test.
type fatalRecorder struct {
	testing.TB
	failed bool
}

func (r *fatalRecorder) Fatal(...any)          { r.failed = true }
func (r *fatalRecorder) Fatalf(string, ...any) { r.failed = true }

func TestRoundTripFindsALostField(t *testing.T) {
	type inner struct{ N int32 }
	type record struct {
		A, B   bool
		Nested map[int64][]*inner
		cache  int
	}
	skip := []string{"record.cache"}
	for name, c := range map[string]struct {
		load  func(r record) record
		skip  []string
		fails bool
	}{
		"all is saved":        {func(r record) record { return r }, skip, false},
		"an unexported field": {func(r record) record { return r }, nil, true},
		"a flag is lost":      {func(r record) record { return record{A: r.A, Nested: r.Nested} }, skip, true},
		"a map is lost":       {func(r record) record { return record{A: r.A, B: r.B} }, skip, true},
		"a cache is filled":   {func(r record) record { r.cache = 1; return r }, skip, true},
		"flags are swapped":   {func(r record) record { r.A, r.B = r.B, r.A; return r }, skip, true},
	} {
		recorder := &fatalRecorder{TB: t}
		RoundTrip(recorder, func(want *record) record { return c.load(*want) }, c.skip...)
		if recorder.failed != c.fails {
			t.Errorf("%s: failed is %t", name, recorder.failed)
		}
	}
}
