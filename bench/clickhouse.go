// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// The workload "clickhouse" has the shape of ClickHouse's replicated tables. Each table has a
// directory of parts and one of blocks, whose znodes have paths of 115 bytes. Four of five requests
// commit a part: a multi checks the replica, creates a part and its block, and deletes an older
// pair. The fifth lists the parts of a table. Spec.Keys is the number of parts and blocks.
const (
	tablesDir  = "/zkb/clickhouse/tables"
	replicaDir = "/01/replicas/replica-1"
	partsDir   = replicaDir + "/parts"
	blocksDir  = "/01/blocks"

	tableParts = 50 // of a table at the start, and as many blocks
	listEvery  = 5
	partLife   = 20 * listEvery // requests of its connection
)

func tables(spec load.Spec) int { return max(1, spec.Keys/(2*tableParts)) }

func appendTable(b []byte, table int, below string) []byte {
	b = load.AppendDigits(append(b, tablesDir+"/"...), table, 8)
	return append(append(b, "-4c1e-4b7a-9d3f-5a6b7c8d9e0f"...), below...)
}

// A part is named by who has created it. The parts of the start have run 0.
type part struct{ table, run, conn, number int }

func (p part) appendName(b []byte) []byte {
	b = load.AppendDigits(append(b, "202601_"...), p.run, 6)
	b = load.AppendDigits(append(b, '_'), p.number, 8)
	return load.AppendDigits(append(b, '_'), p.conn, 4)
}

// paths returns the paths of the part and of its block. They are valid until the next use of g.path.
func (g *generator) paths(p part) [2][]byte {
	first := p.appendName(appendTable(g.path[:0], p.table, partsDir+"/"))
	return [2][]byte{first, append(p.appendName(appendTable(first[len(first):], p.table, blocksDir+"/")), "_17446744073709551"...)}
}

// partOf returns the part that request xid of c creates.
func (g *generator) partOf(c *conn, xid int32) part {
	mixed := (uint64(c.index)<<32 | uint64(xid)) * 0x9e3779b97f4a7c15 >> 32
	return part{int(mixed) % tables(g.spec), g.id, c.index, int(xid)}
}

func (g *generator) clickHouse(c *conn, due time.Duration) {
	p := g.partOf(c, c.sent+1)
	if p.number%listEvery == 0 {
		c.out = c.out.read(c.track(opGetChildren2, due), opGetChildren2, appendTable(g.path[:0], p.table, partsDir), false)
		return
	}
	xid := c.track(opMulti, due)
	b := c.out.request(xid, opMulti).multiPart(opCheck).bytes(appendTable(g.path[:0], p.table, replicaDir)).int(0)
	b = g.createPart(b, p)
	if xid > partLife {
		for _, path := range g.paths(g.partOf(c, xid-partLife)) {
			b = b.multiPart(opDelete).bytes(path).int(anyVersion)
		}
	}
	c.out = b.multiEnd().end(len(c.out))
}

// createPart appends two steps of a multi. A block holds the name of its part.
func (g *generator) createPart(b buffer, p part) buffer {
	paths := g.paths(p)
	name := paths[0][len(paths[0])-partNameSize:]
	return b.multiPart(opCreate).znode(paths[0], g.value, persistent).multiPart(opCreate).znode(paths[1], name, persistent)
}

var partNameSize = len(part{}.appendName(nil))

// createTable creates the next table in one multi.
func (g *generator) createTable(c *conn, due time.Duration) {
	table := g.sent
	b := c.out.request(c.track(opMulti, due), opMulti)
	for _, dir := range []string{"", "/01", blocksDir, "/01/replicas", replicaDir, partsDir} {
		b = b.multiPart(opCreate).znode(appendTable(g.path[:0], table, dir), nil, persistent)
	}
	for n := range tableParts {
		b = g.createPart(b, part{table: table, number: n})
	}
	c.out = b.multiEnd().end(len(c.out))
}

// prepareTables creates the tables, unless the last one exists.
func prepareTables(c *client, addr string, spec load.Spec) error {
	if c.get(string(appendTable(nil, tables(spec)-1, ""))) == nil {
		return nil
	}
	if err := c.ensure("/zkb", "/zkb/clickhouse", tablesDir); err != nil {
		return err
	}
	return fill(addr, fillTables, spec, tables(spec))
}

func clickHouseSpec(znodes int) load.Spec {
	return load.Spec{Workload: "clickhouse", InFlight: 4, Keys: znodes}.WithDefaults()
}

// away kills a follower, goes on with ClickHouse's load for a while, and starts the follower again.
func away(znodes int, while time.Duration) scenario {
	spec := clickHouseSpec(znodes)
	spec.Duration = while
	return scenario{fmt.Sprintf("follower away for %g s, %s znodes", while.Seconds(), grouped(znodes)), zooKeeper, func(s *system, _ time.Duration) ([]metric, error) {
		if err := s.prepare(spec); err != nil {
			return nil, err
		}
		leader, err := s.settle()
		if err != nil {
			return nil, err
		}
		var follower *server
		var others []string
		for _, srv := range s.servers {
			if srv != leader && follower == nil {
				follower = srv
			} else {
				others = append(others, srv.addr(false))
			}
		}
		follower.kill()
		_, err = runLoad(others, nil, spec)
		err = errors.Join(err, follower.restart(tablesDir))
		return []metric{
			{"its restart", "ms", milliseconds(follower.startup), true},
			{"its memory", "MiB", meter.RSS(follower.pid) / mib, false},
		}, err
	}}
}
