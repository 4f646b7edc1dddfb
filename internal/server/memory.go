// SPDX-License-Identifier: Apache-2.0

package server

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/datalimit"
	"paddock/internal/data/tree"
	"paddock/internal/observe/usage"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

const (
	memoryPeriod   = time.Second           // between two readings of the container's limit
	memoryRest     = 20 * time.Millisecond // between two checks while memory is short
	memoryWarnings = time.Minute           // between two warnings at the same stage
	namedHolders   = 3
)

// memoryMonitor keeps memory.dataLimit up to date, warns of a shortage, and frees what can be freed.
type memoryMonitor struct {
	measure func()       // reads the next two
	bytes   atomic.Int64 // Options.Memory
	high    atomic.Int64 // Options.MemoryHigh
	short   chan struct{}
	stop    chan struct{}
	running sync.WaitGroup

	// Set by start.
	log     *slog.Logger
	tree    *tree.Tree
	account *pipeline.Memory
	status  func() usage.MemoryStatus
	setting func() int64
	plan    config.PlannedMemory

	mu sync.Mutex // orders the changes of the policy

	// The monitor's goroutine owns these.
	warnedAt    time.Time // zero unless the last message was a warning
	warnedStage int
	refused     int64 // until that warning
}

func newMemoryMonitor(memory, high func() int64) *memoryMonitor {
	m := &memoryMonitor{short: make(chan struct{}, 1), stop: make(chan struct{})}
	m.measure = func() {
		m.bytes.Store(memory())
		m.high.Store(high())
	}
	m.measure()
	return m
}

// planned returns the least figure that moves only the warning.
func (m *memoryMonitor) planned() config.PlannedMemory {
	return m.plan.Least(config.PlannedMemory{Bytes: m.high.Load(), Source: "memory.high"})
}

// buffer returns the size of each buffer of transactions.
func (m *memoryMonitor) buffer() int64 { return datalimit.Buffer(m.bytes.Load()) }

// start puts the limit into force, before the server takes its first request.
func (m *memoryMonitor) start(s *Server) {
	m.log, m.tree, m.account = s.log, s.tree, s.pipe.Memory()
	m.status = s.pipe.MemoryStatus
	m.setting = func() int64 { return s.InForce().DataLimit }
	m.plan = s.InForce().PlannedMemory
	m.updatePolicy()
	if policy := m.account.Policy(); warnsEarly(policy) {
		const effect = " only sets the threshold of the low-memory warning: use memory.dataLimit to enforce a limit"
		m.log.Info(m.planned().Source+effect,
			"plannedMemory", m.planned().Bytes, "warnFrom", policy.WarnFrom, "limit", policy.Limit)
	}
	m.running.Go(m.run)
}

func (m *memoryMonitor) close() {
	close(m.stop)
	m.running.Wait()
}

// alarm asks for a check, because a leak can fill the memory within one period. It never blocks.
func (m *memoryMonitor) alarm() {
	select {
	case m.short <- struct{}{}:
	default:
	}
}

func (m *memoryMonitor) run() {
	tick := time.NewTicker(memoryPeriod)
	defer tick.Stop()
	for {
		m.updatePolicy()
		m.report()
		m.account.Shed()
		m.tree.Trim()
		select {
		case <-m.stop:
			return
		case <-tick.C:
			m.measure()
		case <-m.short:
			time.Sleep(memoryRest)
		}
	}
}

func (m *memoryMonitor) updatePolicy() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.account.SetPolicy(datalimit.New(datalimit.Settings{
		Limit:     m.setting(),
		Memory:    m.bytes.Load(),
		Planned:   m.planned().Bytes,
		Inherited: m.account.Growth().Inherited(),
	}))
}

// warnsEarly reports whether the planned memory has moved the warning.
func warnsEarly(p datalimit.Policy) bool { return p.WarnFrom != datalimit.Warning(p.Limit) }

// report warns once a minute while memory is short or requests are refused, and at once at a higher stage.
func (m *memoryMonitor) report() {
	policy, use := m.account.Policy(), m.account.Use()
	total, refused := use.Fullest(), -m.refused
	for _, n := range m.account.Refusals() {
		refused += n
	}
	status := m.status()
	stage := 0
	switch {
	case refused > 0 && policy.Reached(total, 100):
		stage = 3
	case refused > 0 || len(status.Refusing) > 0:
		stage = 2
	case status.Short:
		stage = 1
	}
	if stage <= m.warnedStage && time.Since(m.warnedAt) < memoryWarnings {
		return
	}
	switch {
	case stage > 0:
		m.warnedAt, m.warnedStage, m.refused = time.Now(), stage, m.refused+refused
		m.log.Warn("memory for data runs short: "+m.advice(policy, use),
			"percent", total*100/max(policy.Limit, 1), "limit", policy.Limit,
			"refused", refused, "lastRefused", m.account.LastRefused(), "refusing", strings.Join(status.Refusing, ","),
			"treeBytes", use.Tree, "watchBytes", use.Watches, "sessionBytes", use.Sessions,
			"connectionBytes", use.Connections, "learnerBytes", use.Learner,
			"znodes", m.topZnodes(), "watches", m.watchers(), "sessions", m.hosts())
	case !m.warnedAt.IsZero():
		m.warnedAt, m.warnedStage = time.Time{}, 0
		m.log.Info("there is enough memory for data again", "bytes", use.Total(), "limit", policy.Limit)
	}
}

func (m *memoryMonitor) advice(policy datalimit.Policy, use datalimit.Use) string {
	if warnsEarly(policy) && use.Fullest() < datalimit.Warning(policy.Limit) {
		return fmt.Sprintf("the server is approaching the %d MiB of %s, which does not limit writes: "+
			"delete leaked data, or set memory.dataLimit to enforce a limit",
			m.planned().Bytes>>20, m.planned().Source)
	}
	return "delete leaked data, or raise memory.dataLimit and the server's memory"
}

func describeHeld(h pipeline.MemoryUse) string {
	if h.Grown == 0 {
		return fmt.Sprintf("%d bytes", h.Bytes)
	}
	return fmt.Sprintf("%d bytes, grown by %d", h.Bytes, h.Grown)
}

func (m *memoryMonitor) topZnodes() string {
	var list []string
	for _, z := range m.account.TopZnodes(namedHolders) {
		where := ""
		if z.GrownAt != "" && z.GrownAt != z.Path {
			where = fmt.Sprintf(" in %.200s", z.GrownAt)
		}
		list = append(list, fmt.Sprintf("%.200s (%s%s)", z.Path, describeHeld(z.MemoryUse), where))
	}
	return strings.Join(list, ", ")
}

func (m *memoryMonitor) hosts() string {
	var list []string
	for _, h := range m.account.Hosts(namedHolders) {
		list = append(list, fmt.Sprintf("%s (%d sessions, %s)", h.Addr, h.Sessions, describeHeld(h.MemoryUse)))
	}
	return strings.Join(list, ", ")
}

func (m *memoryMonitor) watchers() string {
	var list []string
	watchers := m.account.Watchers()
	for _, w := range watchers[:min(len(watchers), namedHolders)] {
		c := w.Client
		id := proto.SessionID(c.Session().ID())
		held := describeHeld(w.MemoryUse)
		list = append(list, fmt.Sprintf("%s at %s (%d watches, %s)", id, c.Peer, c.Watches().Len(), held))
	}
	return strings.Join(list, ", ")
}
