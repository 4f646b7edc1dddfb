// SPDX-License-Identifier: Apache-2.0

package admin

func (a *Admin) ruleMetrics() []Metric {
	requests, writes, bytes := map[string]int64{}, map[string]int64{}, map[string]int64{}
	connections, refused := map[string]int64{}, map[string]int64{}
	waited := Metric{Name: "paddock_rule_wait_seconds", Help: "seconds that requests were throttled",
		Kind: Counter, Label: "rule", fraction: true}
	for _, r := range a.src.Pipeline.RuleUsage() {
		requests[r.Name], writes[r.Name], bytes[r.Name] = r.Requests, r.Writes, r.Bytes
		waited.Samples = append(waited.Samples, Sample{Key: r.Name, Value: r.WaitedSeconds})
		if r.Connections != nil {
			connections[r.Name], refused[r.Name] = int64(*r.Connections), r.Refused
		}
	}
	return []Metric{
		gauges("paddock_rule_requests", "rule", requests,
			"requests matched by a limit.NAME key; each operation in a multi counts").as(Counter).withTotal(),
		gauges("paddock_rule_writes", "rule", writes, "the writes among them").as(Counter).withTotal(),
		gauges("paddock_rule_bytes", "rule", bytes, "request and response bytes").as(Counter).withTotal(),
		waited.withTotal().alertIf("it keeps growing"),
		gauges("paddock_rule_connections", "rule", connections, "connections from the limited identity"),
		gauges("paddock_rule_connections_refused", "rule", refused,
			"connections that the limit refused or closed").as(Counter).withTotal().alertIf("it grows"),
	}
}
