// SPDX-License-Identifier: Apache-2.0

// Package progress lets a long task say how far it has come, without knowing who listens.
package progress

import "cmp"

// A Reporter follows the stages of one task. It is safe for concurrent use.
type Reporter interface {
	// Start begins a stage of total units, such as "znodes" or "bytes". A total of 0 is unknown.
	// The label and the unit are ASCII.
	Start(label string, total int64, unit string)
	// Add counts n more units as done.
	Add(n int64)
	// Clear hides the report until the next Start or Add. A task calls it at its end, and before other output.
	Clear()
}

// None reports nothing.
var None Reporter = none{}

// Or returns r, or None if r is nil.
func Or(r Reporter) Reporter { return cmp.Or(r, None) }

type none struct{}

func (none) Start(string, int64, string) {}
func (none) Add(int64)                   {}
func (none) Clear()                      {}
