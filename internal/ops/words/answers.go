// SPDX-License-Identifier: Apache-2.0

package words

import (
	"iter"
	"net/netip"
	"regexp"
	"strings"
)

// Pairs splits text into items, and each item into a key and a value.
func Pairs(text, between, within string) map[string]string {
	all := map[string]string{}
	for item := range strings.SplitSeq(text, between) {
		if key, value, ok := strings.Cut(item, within); ok {
			all[key] = strings.TrimSpace(value)
		}
	}
	return all
}

// summarySum matches the sum of a summary, as the provider for Prometheus names it.
var summarySum = regexp.MustCompile(`^zk_(\w+)_sum(\{key="(.*)"\})?$`)

// Metrics reads the answer to mntr. Whatever the server's provider is, the count and the sum of
// a summary are present under the default provider's names.
func Metrics(text string) map[string]string {
	all := Pairs(text, "\n", "\t")
	for key, sum := range Pairs(text, "\n", "\t") {
		if m := summarySum.FindStringSubmatch(key); m != nil {
			name := m[1]
			if m[2] != "" {
				name = m[3] + "_" + name
			}
			all["zk_sum_"+name], all["zk_cnt_"+name] = sum, all["zk_"+m[1]+"_count"+m[2]]
		}
	}
	return all
}

// Clients yields the address and the fields of each connection in the answer to cons that has a
// session. A line is like " /10.0.0.7:4242[1](queued=0,sid=0x1,est=1795230145569)".
func Clients(text string) iter.Seq2[string, map[string]string] {
	return func(yield func(string, map[string]string) bool) {
		for line := range strings.Lines(text) {
			head, rest, _ := strings.Cut(strings.TrimSpace(line), "](")
			fields, end := Pairs(strings.TrimSuffix(rest, ")"), ",", "="), strings.LastIndexByte(head, '[')
			if fields["sid"] == "" || end < 0 {
				continue
			}
			_, addr, _ := strings.Cut(head[:end], "/")
			if parsed, err := netip.ParseAddrPort(addr); err == nil {
				addr = parsed.String() // Java writes IPv6 in full
			}
			if !yield(addr, fields) {
				return
			}
		}
	}
}
