// SPDX-License-Identifier: Apache-2.0

package past

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// zoneNamed returns a zone of the IANA database, or the local one for "".
func zoneNamed(name string) (*time.Location, error) {
	if name == "" {
		return localZone()
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("%.64q is not a known time zone: add an offset, as in 2026-01-31T12:00:00+08:00", name)
	}
	return zone, nil
}

// SetLocalZone makes time.Local the zone that date(1) uses, so that times are printed as they are parsed. An unknown
// zone stays UTC. Call it before any goroutine uses the time.
func SetLocalZone() {
	if zone, err := localZone(); err == nil {
		time.Local = zone
	}
}

// localZone returns the zone that date(1) uses. time.Local is UTC if TZ is a POSIX rule such as CST-8, or unknown.
func localZone() (*time.Location, error) {
	tz := strings.TrimPrefix(os.Getenv("TZ"), ":")
	meansUTC := slices.Contains([]string{"", "UTC", "/etc/localtime"}, tz) // without that file, the zone is UTC
	if time.Local.String() != "UTC" || meansUTC {
		return time.Local, nil
	}
	zone, err := time.LoadLocationFromTZData(tz, []byte(emptyZoneFile+"\n"+tz+"\n"))
	if err == nil {
		if name, _ := time.Now().In(zone).Zone(); name != "" { // otherwise Go has ignored an invalid rule
			return zone, nil
		}
	}
	return nil, fmt.Errorf("TZ=%q is not a known time zone: add an offset, as in 2026-01-31T12:00:00+08:00", tz)
}

// Go parses a POSIX rule only as the last line of a zone file (RFC 8536), and applies it after the last transition.
// emptyZoneFile precedes that line. It has one unnamed zone, and one transition in the distant past.
const (
	noCounts      = "\x00\x00\x00\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00"
	oneOfEach     = "\x00\x00\x00\x01" + "\x00\x00\x00\x01" + "\x00\x00\x00\x01" // transition, zone and name byte
	zoneHeader    = "TZif2" + "\x00\x00\x00" + noCounts + noCounts
	transition    = "\xff\x00\x00\x00\x00\x00\x00\x00" + "\x00"
	unnamedZone   = "\x00\x00\x00\x00\x00\x00" + "\x00"
	emptyZoneFile = zoneHeader + noCounts + zoneHeader + oneOfEach + transition + unnamedZone
)

// inZone returns the time at which the clocks of zone showed wall, whose own zone must be UTC. A change of daylight
// saving time repeats or skips an hour, and time.Date would silently choose an offset for it.
func inZone(wall time.Time, zone *time.Location) (time.Time, error) {
	const day = 24 * time.Hour
	before, after := wall.Add(-day).In(zone), wall.Add(day).In(zone)
	var matches []time.Time
	for _, near := range []time.Time{before, after} {
		_, offset := near.Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		if _, actual := t.Zone(); actual == offset {
			matches = append(matches, t)
		}
	}
	matches = slices.CompactFunc(matches, time.Time.Equal)
	if len(matches) == 1 {
		return matches[0], nil
	}
	problem := "does not exist"
	if len(matches) > 1 {
		problem = "occurs twice"
	}
	return time.Time{}, fmt.Errorf("this local time %s, because the clocks change: add the offset %s or %s",
		problem, before.Format("-07:00"), after.Format("-07:00"))
}
