// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"testing"

	"paddock/internal/consensus/quorum"
)

// A host may be written in another way and be the same.
func TestSamePlaces(t *testing.T) {
	at := func(hosts ...string) (out []quorum.Addr) {
		for _, h := range hosts {
			out = append(out, quorum.Addr{Host: h, QuorumPort: 2888, ElectionPort: 3888})
		}
		return out
	}
	other := at("127.0.0.1")
	other[0].QuorumPort++
	for _, tt := range []struct {
		name       string
		was, now   []quorum.Addr
		everywhere bool
		same       bool
	}{
		{"a name for an address", at("127.0.0.1"), at("localhost"), false, true},
		{"an address for a name", at("localhost"), at("127.0.0.1"), false, true},
		{"in capitals", at("localhost"), at("LOCALHOST"), false, true},
		{"IPv4 within IPv6", at("127.0.0.1"), at("::ffff:127.0.0.1"), false, true},
		{"another address", at("127.0.0.1"), at("127.0.0.2"), false, false},
		{"a name that does not exist", at("127.0.0.1"), at("no.such.host.invalid"), false, false},
		{"it listens everywhere", at("0.0.0.0"), at("localhost"), false, true},
		{"it is to listen everywhere", at("192.0.2.1"), at("localhost"), true, true},
		{"it listens everywhere, and that is elsewhere", at("0.0.0.0"), at("192.0.2.1"), false, false},
		{"in another order", at("127.0.0.1", "127.0.0.2"), at("127.0.0.2", "localhost"), false, true},
		{"one of two has moved", at("127.0.0.1", "127.0.0.2"), at("127.0.0.3", "localhost"), false, false},
		{"another port", other, at("127.0.0.1"), false, false},
	} {
		if got := samePlaces(t.Context(), tt.was, tt.now, tt.everywhere); got != tt.same {
			t.Errorf("%s: %v", tt.name, got)
		}
	}
}
