// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"strings"

	"paddock/internal/ops/history/past"
	"paddock/internal/web/console/api"
)

// zoneHeader names the caller's time zone, for times without an offset.
const zoneHeader = "X-Time-Zone"

// moment parses text, where "" is now. Every time that a caller types passes here.
func moment(call *api.Call, name, text string) (m past.Moment, err error) {
	if text == "" {
		return m, nil
	}
	if err := m.SetIn(strings.TrimSpace(text), call.R.Header.Get(zoneHeader)); err != nil {
		return m, api.BadRequest("%s: %v", name, err)
	}
	return m, nil
}

// showMoment resolves a moment, so that a preview can show it, and an age does not drift until the confirmation.
func showMoment(call *api.Call) error {
	m, err := moment(call, "time", call.Query("at"))
	if err != nil {
		return err
	}
	resolved := map[string]string{"moment": m.String()}
	if t, ok := m.Time(); ok {
		resolved["time"] = past.Stamp(t.UnixMilli())
	}
	return call.JSON(resolved)
}
