// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"fmt"
	"math"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/config"
)

const maxUDPLimit = 32700 // bytes, as in Java

// setDefaults fills d and wait from [libdefaults]. A value that it cannot read leaves the default and
// gives a warning: Java ignores such values, or fails only when it needs them.
func (p *profile) setDefaults(d *config.LibDefaults, wait *patience) (warnings []string) {
	read := func(key, want string, set func(value string) bool) {
		if value, given := p.defaults[key]; given && !set(strings.ToLower(value)) {
			warnings = append(warnings, fmt.Sprintf("%s: %s = %.40q has no effect: write %s", p.origins[key], key, value, want))
		}
	}
	duration := func(key string, into *time.Duration, least time.Duration) {
		read(key, "a time such as 300, 1:30 or 1d12h", func(value string) bool {
			t, ok := parseDuration(value)
			if ok = ok && t >= least; ok {
				*into = t
			}
			return ok
		})
	}
	d.DefaultRealm = p.defaults["default_realm"]
	d.DefaultKeytabName = cmp.Or(p.defaults["default_keytab_name"], d.DefaultKeytabName)
	duration("clockskew", &d.Clockskew, 0)
	duration("ticket_lifetime", &d.TicketLifetime, time.Second)
	duration("renew_lifetime", &d.RenewLifetime, 0)
	read("udp_preference_limit", "a number of bytes", func(value string) bool {
		n, err := strconv.Atoi(value)
		if err == nil && n >= 0 { // a negative one means the default
			d.UDPPreferenceLimit = min(n, maxUDPLimit)
		}
		return err == nil
	})
	read("kdc_timeout", "milliseconds, or seconds as in 3s", func(value string) bool {
		if inDigits.MatchString(value) { // as in Java
			value += "ms"
		}
		t, err := time.ParseDuration(value)
		if t > 0 {
			wait.timeout = min(max(t, minRouteTimeout), maxRouteTimeout)
		}
		return err == nil && t > 0
	})
	read("max_retries", "a positive number", func(value string) bool {
		n, _ := strconv.Atoi(value)
		if n > 0 {
			wait.sends = min(n, maxSends)
		}
		return n > 0
	})
	d.DNSLookupKDC = true
	for _, key := range []string{"dns_fallback", "dns_lookup_kdc"} { // the later one wins
		read(key, "true or false", func(value string) bool {
			on, ok := booleans[value]
			if ok {
				d.DNSLookupKDC = on
			}
			return ok
		})
	}
	p.setEncryptionTypes(d)
	return warnings
}

var booleans = map[string]bool{
	"true": true, "t": true, "yes": true, "y": true, "on": true, "1": true,
	"false": false, "f": false, "no": false, "n": false, "off": false, "0": false, "nil": false,
}

var (
	inHex    = regexp.MustCompile(`^0x[\da-f]+$`)
	inDigits = regexp.MustCompile(`^\+?\d+$`)
	asClock  = regexp.MustCompile(`^(\d+):(\d+)(?::(\d+))?$`)
	withDays = regexp.MustCompile(`^(?:(\d{1,5})d)?(.*)$`)
)

// parseDuration reads seconds, h:m[:s], or numbers with the units d, h, m and s. text is in lower case.
func parseDuration(text string) (time.Duration, bool) {
	text = strings.Join(strings.Fields(text), "")
	if inHex.MatchString(text) {
		n, _ := strconv.ParseUint(text, 0, 64) // too large a number stays too large
		text = strconv.FormatUint(n, 10)
	}
	if inDigits.MatchString(text) {
		text += "s"
	} else if m := asClock.FindStringSubmatch(text); m != nil {
		text = m[1] + "h" + m[2] + "m0" + m[3] + "s"
	}
	m := withDays.FindStringSubmatch(text)
	if m == nil || text == "" {
		return 0, false
	}
	days, _ := strconv.Atoi(m[1])
	rest, err := time.ParseDuration(cmp.Or(m[2], "0"))
	const longest = math.MaxInt32 * time.Second // Kerberos counts seconds in 32 bits
	if err != nil || rest < 0 || rest > longest {
		return 0, false
	}
	total := time.Duration(days)*24*time.Hour + rest
	return total, total >= 0 && total <= longest
}

var endsInPort = regexp.MustCompile(`:\d+$`)

// kdcAddress adds the usual port to the value of a line kdc, unless it has one.
func kdcAddress(kdc string) string {
	if _, err := netip.ParseAddr(kdc); err == nil { // IPv6 may come without brackets
		return net.JoinHostPort(kdc, "88")
	}
	if kdc = strings.TrimSuffix(kdc, ":"); !endsInPort.MatchString(kdc) {
		kdc += ":88"
	}
	return kdc
}
