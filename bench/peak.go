// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"zkbench/internal/meter"
)

// peakMemory runs a scenario on a new standalone server, and reports only the server's peak memory: sampling
// thousands of sockets would distort the other metrics.
func peakMemory(sc scenario) scenario {
	return scenario{sc.name, zooKeeper, func(s *system, d time.Duration) ([]metric, error) {
		defer s.stop()
		err := s.start(1)
		if err != nil {
			return nil, err
		}
		pids, port := s.pids(), s.servers[0].port
		done := make(chan error)
		go func() {
			_, err := sc.run(s, 3*d)
			done <- err
		}()
		var peak, peakResident, peakQueued float64
		for {
			queued, err := socketBytes(port)
			if err != nil {
				return nil, errors.Join(err, <-done)
			}
			resident := meter.RSS(pids...)
			peak = max(peak, resident+queued)
			peakResident = max(peakResident, resident)
			peakQueued = max(peakQueued, queued)
			select {
			case <-time.After(20 * time.Millisecond):
			case err := <-done:
				return []metric{
					{"peak memory", "MiB", peak / mib, true},
					{"peak resident", "MiB", peakResident / mib, false},
					{"peak socket buffers", "MiB", peakQueued / mib, false},
				}, err
			}
		}
	}}
}

// socketBytes returns the bytes in the send and receive queues of the TCP connections with the given local port.
func socketBytes(port int) (total float64, err error) {
	const local, state, queues = 1, 3, 4 // columns
	const established = "01"
	ipv4, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		return 0, err
	}
	ipv6, _ := os.ReadFile("/proc/net/tcp6") // missing if IPv6 is disabled
	suffix := fmt.Sprintf(":%04X", port)
	for line := range strings.Lines(string(ipv4) + string(ipv6)) {
		fields := strings.Fields(line)
		if !strings.HasSuffix(fields[local], suffix) || fields[state] != established {
			continue
		}
		var send, receive int
		_, err = fmt.Sscanf(fields[queues], "%x:%x", &send, &receive)
		if err != nil {
			return 0, err
		}
		total += float64(send + receive)
	}
	return total, nil
}
