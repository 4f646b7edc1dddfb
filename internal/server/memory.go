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
	measure func() int64 // Options.Memory
	bytes   atomic.Int64 // its last result
	short   chan struct{}
	stop    chan struct{}
	running sync.WaitGroup

	// Set by start.
	log     *slog.Logger
	tree    *tree.Tree
	account *pipeline.Memory
	setting func() int64
	planned config.PlannedMemory

	mu sync.Mutex // orders the changes of the policy

	// The monitor's goroutine owns these.
	warnedAt    time.Time // zero unless the last message was a warning
	warnedStage int
	refused     int64 // until that warning
}

func newMemoryMonitor(measure func() int64) *memoryMonitor {
	m := &memoryMonitor{measure: measure, short: make(chan struct{}, 1), stop: make(chan struct{})}
	m.bytes.Store(measure())
	return m
}

// buffer returns the size of each buffer of transactions.
func (m *memoryMonitor) buffer() int64 { return datalimit.Buffer(m.bytes.Load()) }

// start puts the limit into force, before the server takes its first request.
func (m *memoryMonitor) start(s *Server) {
	m.log, m.tree, m.account = s.log, s.tree, s.pipe.Memory()
	m.setting = func() int64 { return s.InForce().DataLimit }
	m.planned = s.InForce().PlannedMemory
	m.updatePolicy()
	if policy := m.account.Policy(); warnsEarly(policy) {
		m.log.Info(m.planned.Source+" moves the warning of a shortage and limits nothing: memory.dataLimit sets a limit",
			"plannedMemory", m.planned.Bytes, "warnFrom", policy.WarnFrom, "limit", policy.Limit)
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
			m.bytes.Store(m.measure())
		case <-m.short:
			time.Sleep(memoryRest)
		}
	}
}

func (m *memoryMonitor) updatePolicy() {
	m.mu.Lock()
	defer m.mu.Unlock()
	setting := m.setting()
	policy := m.account.Policy().Next(setting, m.bytes.Load(), m.account.Use())
	if setting == datalimit.Automatic {
		policy = policy.Planned(m.planned.Bytes)
	}
	m.account.SetPolicy(policy)
}

// warnsEarly reports whether the planned memory has moved the warning.
func warnsEarly(p datalimit.Policy) bool { return p.WarnFrom != datalimit.Warning(p.Limit) }

// report warns once a minute while memory is short or requests are refused, and at once at a higher stage.
func (m *memoryMonitor) report() {
	policy, use := m.account.Policy(), m.account.Use()
	stage := 0
	total := use.Total()
	for _, reached := range []bool{policy.Short(use), policy.Reached(total, datalimit.LargeAt), policy.Reached(total, 100)} {
		if reached {
			stage++
		}
	}
	if stage <= m.warnedStage && time.Since(m.warnedAt) < memoryWarnings {
		return
	}
	refused := -m.refused
	for _, n := range m.account.Refusals() {
		refused += n
	}
	switch {
	case stage > 0 || refused > 0:
		m.warnedAt, m.warnedStage, m.refused = time.Now(), stage, m.refused+refused
		m.log.Warn("memory for data runs short: "+m.advice(policy, total),
			"percent", use.Total()*100/max(policy.Limit, 1), "limit", policy.Limit, "refused", refused,
			"treeBytes", use.Tree, "watchBytes", use.Watches, "sessionBytes", use.Sessions,
			"largestZnodes", m.largestZnodes(), "mostWatches", m.mostWatches(), "mostSessions", m.mostSessions())
	case !m.warnedAt.IsZero():
		m.warnedAt, m.warnedStage = time.Time{}, 0
		m.log.Info("there is enough memory for data again", "bytes", use.Total(), "limit", policy.Limit)
	}
}

func (m *memoryMonitor) advice(policy datalimit.Policy, used int64) string {
	if warnsEarly(policy) && used < datalimit.Warning(policy.Limit) {
		return fmt.Sprintf("the server nears the %d MiB of %s, which limit nothing: "+
			"delete what has leaked, or set memory.dataLimit to what the data may take", m.planned.Bytes>>20, m.planned.Source)
	}
	return "delete what has leaked, or raise memory.dataLimit and the server's memory"
}

func (m *memoryMonitor) largestZnodes() string {
	var list []string
	for _, h := range m.account.Largest(namedHolders) {
		list = append(list, fmt.Sprintf("/%.200s (%d bytes)", h.Name, h.Bytes))
	}
	return strings.Join(list, ", ")
}

func (m *memoryMonitor) mostSessions() string {
	var list []string
	for _, h := range m.account.Hosts(namedHolders) {
		list = append(list, fmt.Sprintf("%s (%d sessions)", h.Addr, h.Sessions))
	}
	return strings.Join(list, ", ")
}

func (m *memoryMonitor) mostWatches() string {
	var list []string
	watchers := m.account.Watchers()
	for _, w := range watchers[:min(len(watchers), namedHolders)] {
		c := w.Client
		list = append(list, fmt.Sprintf("%s at %s (%d watches, %d bytes)", proto.SessionID(c.Session().ID()), c.Peer, c.Watches().Len(), w.Bytes))
	}
	return strings.Join(list, ", ")
}
