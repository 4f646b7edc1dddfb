// SPDX-License-Identifier: Apache-2.0

package config

import "testing"

func TestPlannedMemory(t *testing.T) {
	type vars = map[string]string
	for _, tc := range []struct {
		name string
		vars vars
		want PlannedMemory
	}{
		{"no figure", nil, PlannedMemory{}},
		{"a flag", vars{"JVMFLAGS": "-Xms1m -Xmx2g"}, PlannedMemory{2 << 30, "-Xmx"}},
		{"its long name", vars{"JVMFLAGS": "-XX:MaxHeapSize=4096k"}, PlannedMemory{4 << 20, "-Xmx"}},
		{"Kafka's variable", vars{"KAFKA_HEAP_OPTS": "-Xmx512M"}, PlannedMemory{512 << 20, "-Xmx"}},
		{"the last flag counts", vars{"KAFKA_HEAP_OPTS": "-Xmx512M", "JVMFLAGS": "-Xmx1g"}, PlannedMemory{1 << 30, "-Xmx"}},
		{"bitnami's variable", vars{"ZOO_HEAP_SIZE": "1024"}, PlannedMemory{1 << 30, "ZOO_HEAP_SIZE"}},
		{"the least figure", vars{"JVMFLAGS": "-Xmx2g", "PADDOCK_MEMORY_REQUEST": "1000000000"},
			PlannedMemory{1e9, "PADDOCK_MEMORY_REQUEST"}},
		{"a pod without a request", vars{"JVMFLAGS": "-Xmx2g", "PADDOCK_MEMORY_REQUEST": "0"}, PlannedMemory{2 << 30, "-Xmx"}},
		{"no numbers", vars{"JVMFLAGS": "-Xmxg", "ZOO_HEAP_SIZE": "much"}, PlannedMemory{}},
	} {
		c, _, err := load(t, "clientPort=2181\n", func(s *Source) { s.Env = func(name string) string { return tc.vars[name] } })
		if err != nil {
			t.Fatalf("%s: %v", tc.name, err)
		}
		if c.PlannedMemory != tc.want || c.DataLimit != -1 {
			t.Errorf("%s: got %v and a data limit of %d, want %v", tc.name, c.PlannedMemory, c.DataLimit, tc.want)
		}
	}
}
