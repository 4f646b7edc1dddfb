// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"zkbench/internal/meter"
)

// The aged data set has a large value at a high version, a high sequence counter, and many logs
// with the writes to one busy znode. Its audit files are small, so that they are full in every run.
const (
	agedSettings = `jute.maxbuffer=10485760
snapCount=10000
preAllocSize=0
forceSync=no
autopurge.purgeInterval=0
audit.enable=true
auditlog.maxfilesize=1MB
`
	writesPerLog = 7500 // the average for that snapCount
	agedValue    = 3_000_000
	agedVersion  = 20_000
	agedCounter  = 100_000
	agedBatch    = 500
)

var (
	largePath = []byte("/aged/large")
	queuePath = []byte("/aged/queue")
	busyPath  = []byte("/busy")
)

// measureAged returns the costs of History and undo on a server with about so many logs.
func measureAged(s *system, logs int) ([]metric, error) {
	defer s.stop()
	s.settings = agedSettings + "auditlog.file=" + filepath.Join(s.dir, "1", "audit.log") + "\n"
	if err := s.start(1); err != nil {
		return nil, err
	}
	c, err := dial(s.addrs()[0], session{}, patience)
	if err != nil {
		return nil, err
	}
	defer c.close()
	if err := c.age(); err != nil {
		return nil, err
	}
	if err := c.writeBusy(writesPerLog); err != nil {
		return nil, err
	}
	old, err := s.servers[0].zxid()
	if err != nil {
		return nil, err
	}
	if err := c.writeBusy((logs - 1) * writesPerLog); err != nil {
		return nil, err
	}
	history, err := measureHistory(s, c, old)
	if err != nil {
		return nil, err
	}
	undo, err := measureUndo(s)
	return append(history, undo...), err
}

// age creates the znodes, and raises the version and the counter.
func (c *client) age() error {
	if err := c.ensure("/aged", string(largePath), string(queuePath), string(busyPath)); err != nil {
		return err
	}
	item := slices.Concat(queuePath, []byte("/item"))
	set := buffer{}.multiPart(opSetData).bytes(largePath).bytes(nil).int(anyVersion)
	skip := buffer{}.multiPart(opCreate).znode(item, nil, persistent).multiPart(opDelete).bytes(item).int(anyVersion)
	for _, raise := range []struct {
		ops buffer
		by  int
	}{{set, agedVersion}, {skip, agedCounter}} {
		multi := append(buffer{}.request(1, opMulti), slices.Repeat(raise.ops, agedBatch)...).multiEnd().end(0)
		for range raise.by / agedBatch {
			if err := c.call(multi); err != nil {
				return err
			}
		}
	}
	return c.call(buffer{}.set(1, largePath, make([]byte, agedValue)))
}

// writeBusy makes about n transactions.
func (c *client) writeBusy(n int) error {
	batch := slices.Repeat(buffer{}.set(1, busyPath, make([]byte, 100)), agedBatch)
	for range n / agedBatch {
		if err := c.callAll(batch, agedBatch); err != nil {
			return err
		}
	}
	return nil
}

// measureHistory returns the console's CPU time for each request. The newest logs vary in length,
// so it takes the median of several rounds, with more writes between them.
func measureHistory(s *system, writer *client, old uint64) ([]metric, error) {
	c, err := startConsole(s, consoleSize{}, "--from", s.servers[0].file("zoo.cfg"))
	if err != nil {
		return nil, err
	}
	defer c.kill()
	const list = "/api/v1/history?path=/busy&transactions=100&limit=1000"
	var first, older, row []float64
	get := func(ms *[]float64, target string) (text string, err error) {
		before := meter.CPU(c.pid)
		text, _, err = c.get(target)
		*ms = append(*ms, 1000*(meter.CPU(c.pid)-before))
		return text, err
	}
	for range 9 {
		var page struct{ Older string }
		text, err := get(&first, list)
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal([]byte(text), &page); err != nil || page.Older == "" {
			return nil, fmt.Errorf("the first page is not full: %.200s", text)
		}
		_, olderErr := get(&older, list+"&until="+url.QueryEscape(page.Older))
		_, rowErr := get(&row, fmt.Sprintf("/api/v1/history/diff?path=/busy&zxid=%#x", old))
		writeErr := writer.writeBusy(writesPerLog / 3)
		if err := cmp.Or(olderErr, rowErr, writeErr); err != nil {
			return nil, err
		}
	}
	return []metric{millis("CPU time of the first History page", median(first)),
		millis("CPU time of the second page", median(older)), millis("CPU time of an old row", median(row))}, nil
}

// measureUndo deletes /aged, and returns how much the logs grow while undo restores it, and the server's memory.
func measureUndo(s *system) ([]metric, error) {
	srv := s.servers[0]
	last, err := srv.zxid()
	if err != nil {
		return nil, err
	}
	before := srv.logBytes()
	for _, words := range [][]string{
		{"cli", "-server", srv.addr(false), "deleteall", "/aged"},
		{"undo", "/aged", "--since", fmt.Sprintf("%#x", last), "--auth", "digest:bench:bench",
			"--from", srv.file("zoo.cfg"), "--server", srv.addr(false)},
	} {
		if _, err := peakOfCommand(s.ctx, 0, append([]string{s.command[0]}, words...)); err != nil {
			return nil, err
		}
	}
	return []metric{
		{name: "log written by `undo`", unit: "MB", value: float64(srv.logBytes()-before) / 1e6},
		{name: "peak memory of the server", unit: "MiB", value: peakOfProcess(srv.pid)},
	}, nil
}

func (s *server) logBytes() (total int64) {
	logs, _ := filepath.Glob(s.file("data/version-2/log.*")) // the pattern is valid
	for _, log := range logs {
		if info, err := os.Stat(log); err == nil {
			total += info.Size()
		}
	}
	return total
}

// writeAged measures the aged data set with so many logs, and with ten times as many.
func writeAged(w io.Writer, s *system, logs int) error {
	few, err := measureAged(s, logs)
	if err != nil {
		return err
	}
	many, err := measureAged(s, 10*logs)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "\n| aged data | %d logs | %d logs |\n|---|--:|--:|\n", logs, 10*logs)
	for i, m := range few {
		fmt.Fprintf(w, "| %s, %s | %.0f | %.0f |\n", m.name, m.unit, m.value, many[i].value)
	}
	return nil
}
