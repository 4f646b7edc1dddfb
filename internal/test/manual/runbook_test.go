// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/proto"
	"paddock/zk"
)

// runbook has the procedures of a site outage, in order.
var runbook = []string{"Fail over to another data center", "Fail back after a site outage"}

const (
	// runbookTiming shortens syncLimit to 4 s. The tick stays as in production, because a shorter one makes servers
	// with different lists find each other sooner, which hides a split brain.
	runbookTiming = "syncLimit=2\nquickFailover=true\n"
	outage        = 6 * time.Second
	probePace     = 250 * time.Millisecond
)

// TestRunbook plays the failover and the failback as printed, once for each command and each server that runs after it.
// That server is killed, and comes back before the next command. Two leaders must never accept writes at the same
// time, and in the end every member must serve every acknowledged write.
func TestRunbook(t *testing.T) {
	if os.Getenv("PADDOCK_RUNBOOK") == "" {
		t.Skip("starts about 100 ensembles: .ci/run runbook")
	}
	bin := buildProgram(t)
	running := map[string]bool{"zk4": true, "zk5": true}
	for _, heading := range runbook {
		steps, err := parse(casesOfPage(t, sitePage)[heading])
		must(t, err)
		for _, st := range steps {
			if runsDoctor(st) { // it leaves the servers as the command before it did
				continue
			}
			noteRunning(running, st)
			for _, victim := range slices.Sorted(maps.Keys(running)) {
				t.Run(fmt.Sprintf("%s after line %d", victim, st.line), func(t *testing.T) {
					t.Parallel()
					playRunbook(newSecuredDrill(t, bin), st.line, victim)
				})
			}
		}
	}
}

// noteRunning adds the hosts whose servers a step starts, and removes those that it stops.
func noteRunning(running map[string]bool, st step) {
	for host := range strings.SplitSeq(st.hosts, ",") {
		switch st.text {
		case "systemctl start paddock":
			running[host] = true
		case "systemctl stop paddock":
			delete(running, host)
		}
	}
}

// playRunbook kills the victim after the command in a line of the page.
func playRunbook(d *drill, line int, victim string) {
	d.page = sitePage
	d.settings = runbookTiming
	// This makes zk5, which has the highest ID, the leader. That is the worst case: after a crash it can win the
	// election before it hears of another leader.
	crashSite(d, 5, 4)
	d.hosts = []int{1, 2, 3, 4, 5}
	p := d.startProbes()
	killed := false
	d.afterStep = func(st step) {
		if st.line == line {
			d.do("$ crash " + strings.TrimPrefix(victim, "zk"))
			time.Sleep(outage)
			d.do(victim + "$ systemctl start paddock")
			time.Sleep(outage) // the next command must not hide what the victim's return causes
			killed = true
		}
		p.check(d.t)
	}
	for _, heading := range runbook {
		d.follow(heading)
	}
	if !killed {
		d.t.Fatalf("the page has no command in line %d", line)
	}
	for _, w := range p.writers {
		d.awaitWrites(w)
	}
	p.stop()
	p.check(d.t)
	d.compare()
}

// probes write through every host at all times, each with its own sessions. With one leader at a time, a write gets
// a higher zxid than all that were acknowledged before it was sent. Two leaders have different epochs, so one of
// them breaks that order.
type probes struct {
	options []zk.Option
	writers []*writer
	stop    func() // returns when all have ended

	mu         sync.Mutex
	highest    proto.Zxid // of the acknowledged writes
	splitBrain error      // the first write that was out of order
}

func (d *drill) startProbes() *probes {
	ctx, cancel := context.WithCancel(d.t.Context())
	var running sync.WaitGroup
	p := &probes{options: d.as("admin", zk.WithConnectRounds(1)), stop: func() {
		cancel()
		running.Wait()
	}}
	d.t.Cleanup(p.stop)
	for _, host := range d.hosts {
		w, address := new(writer), d.address(host)
		p.writers = append(p.writers, w)
		running.Go(func() {
			for pace := time.Tick(probePace); ctx.Err() == nil; <-pace {
				p.runSession(ctx, address, w)
			}
		})
	}
	d.writers = append(d.writers, p.writers...)
	return p
}

// runSession writes until the first error. A client that kept its session would refuse a leader with lower zxids.
func (p *probes) runSession(ctx context.Context, address string, w *writer) {
	client, err := zk.Connect(ctx, address, p.options...)
	if err != nil {
		return
	}
	defer client.Close()
	for range time.Tick(probePace) {
		if err := p.write(ctx, client, w); err != nil {
			return
		}
	}
}

func (p *probes) write(ctx context.Context, client *zk.Client, w *writer) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	p.mu.Lock()
	before := p.highest
	p.mu.Unlock()

	path := "/probe-" + rand.Text()
	_, stat, err := client.CreateWithStat(ctx, path, []byte(path), closedBy(teams[0]), 0)
	if err != nil {
		return err
	}
	w.acknowledge(path)

	zxid := proto.Zxid(stat.Czxid)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.highest = max(p.highest, zxid)
	if zxid <= before && p.splitBrain == nil {
		p.splitBrain = fmt.Errorf("two leaders accept writes: %s was assigned after %s was acknowledged", zxid, before)
	}
	return nil
}

func (p *probes) check(t *testing.T) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	must(t, p.splitBrain)
}
