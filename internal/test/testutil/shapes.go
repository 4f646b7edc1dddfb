// SPDX-License-Identifier: Apache-2.0

package testutil

import "fmt"

// Shapes returns the paths of about 2,000 znodes at and below root, parents first, as four applications arrange them.
func Shapes(root string) map[string][]string {
	shapes := map[string][]string{}
	var paths []string
	add := func(parent string, name ...any) string {
		paths = append(paths, parent+"/"+fmt.Sprint(name...))
		return paths[len(paths)-1]
	}
	fill := func(parent string, children int) {
		for i := range children {
			add(parent, "n", i)
		}
	}

	paths = []string{root}
	topics, configs := add(add(root, "brokers"), "topics"), add(add(root, "config"), "topics")
	for t := range 74 {
		add(configs, "topic-", t)
		partitions := add(add(topics, "topic-", t), "partitions")
		for p := range 12 {
			add(add(partitions, p), "state")
		}
	}
	shapes["Kafka"], paths = paths, []string{root}

	for s := range 133 {
		service := add(root, "Service", s)
		fill(add(service, "providers"), 4)
		fill(add(service, "consumers"), 6)
		fill(service, 2)
	}
	shapes["Dubbo"], paths = paths, []string{root}

	tables := add(root, "tables")
	for t := range 4 {
		shard := add(add(tables, t), "01")
		fill(shard, 4)
		fill(add(shard, "log"), 100)
		fill(add(shard, "blocks"), 100)
		fill(add(shard, "block_numbers"), 12)
		replicas := add(shard, "replicas")
		for r := range 2 {
			replica := add(replicas, "r", r)
			fill(replica, 11)
			fill(add(replica, "parts"), 126)
		}
	}
	shapes["ClickHouse"], paths = paths, []string{root}

	fill(root, 2000)
	shapes["wide"] = paths
	return shapes
}
