// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package ensemble

import "time"

// alarm does nothing here: only on Linux does the runtime round short sleeps up to a
// millisecond.
type alarm struct{}

func newAlarm() alarm           { return alarm{} }
func (alarm) set(time.Duration) {}
func (alarm) close()            {}
