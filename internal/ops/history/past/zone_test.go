// SPDX-License-Identifier: Apache-2.0

package past

import (
	"fmt"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func TestTimesWithoutAnOffset(t *testing.T) {
	const berlinRule = "CET-1CEST,M3.5.0,M10.5.0/3"
	for _, row := range []struct{ tz, text, want string }{
		{"", "2026-01-31 12:00:00", "2026-01-31T12:00:00.000Z"},
		{":UTC", "2026-01-31", "2026-01-31T00:00:00.000Z"},
		{"Asia/Shanghai", "2026-01-31T12:00:00.5", "2026-01-31T04:00:00.500Z"},
		{"CST-8", "2026-01-31 12:00:00", "2026-01-31T04:00:00.000Z"},
		{"GMT+8", "2026-01-31 12:00:00", "2026-01-31T20:00:00.000Z"},
		{berlinRule, "2026-07-31 12:00:00", "2026-07-31T10:00:00.000Z"},
		{berlinRule, "2026-10-25 02:30:00", "occurs twice, because the clocks change: add the offset +02:00 or +01:00"},
		{"Europe/Berlin", "2026-10-25 01:59:59", "2026-10-24T23:59:59.000Z"},
		{"Europe/Berlin", "2026-10-25 03:00:00", "2026-10-25T02:00:00.000Z"},
		{"Europe/Berlin", "2026-03-29 02:30:00", "does not exist"},
		{"America/New_York", "2026-11-01 01:30:00", "add the offset -04:00 or -05:00"},
		{"Asia/Shangai", "2026-01-31 12:00:00", `TZ="Asia/Shangai" is not a known time zone`},
		{"Asia/Shangai", "2026-01-31T12:00:00+08:00", "2026-01-31T04:00:00.000Z"},
	} {
		t.Run(row.tz+" "+row.text, func(t *testing.T) {
			t.Setenv("TZ", row.tz)
			defer func(old *time.Location) { time.Local = old }(time.Local)
			time.Local = time.UTC // as Go chooses it at startup
			if zone, err := time.LoadLocation(row.tz); err == nil {
				time.Local = zone
			}
			var m Moment
			err := m.Set(row.text)
			if got := fmt.Sprint(m, " ", err); !strings.Contains(got, row.want) {
				t.Errorf("got %s, want %s", got, row.want)
			}
		})
	}
}

func TestSetIn(t *testing.T) {
	for text, want := range map[string]string{
		"2027-01-05 9:30:00":            "2027-01-05T14:30:00.000Z",
		"2027-01-05 09:30:00.250^":      "2027-01-05T14:30:00.250Z^",
		"2027-07-05 09:30":              "2027-07-05T13:30:00.000Z",
		"2027-01-05 09:30:00.250+08:00": "2027-01-05T01:30:00.250Z",
		"2027-02-30":                    "want a zxid",
		"2026-11-01 01:30":              "occurs twice",
	} {
		var m Moment
		err := m.SetIn(text, "America/New_York")
		if got := fmt.Sprint(m, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	if err := new(Moment).SetIn("2027-01-05", "Etc/Unknown"); err == nil {
		t.Error("an unknown zone was accepted")
	}
}
