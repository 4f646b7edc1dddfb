// SPDX-License-Identifier: Apache-2.0

package diskmatrix

import (
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// All members repair a large tree at once. That must cause no election, and fail no request.
func TestMillion(t *testing.T) {
	if os.Getenv("PADDOCK_MILLION") == "" {
		t.Skip("needs PADDOCK_MILLION: run .ci/run million")
	}
	tr := newTrial(t, row{"version-2 deleted at once", allMembers, kill}, servertest.Self(), sampleInterval)
	tr.write()
	loader := servertest.Connect(t, tr.servers[0].Addr())
	for i := range 1000 {
		ops := []zk.Op{zk.CreateOp(fmt.Sprint("/", i), nil, zk.OpenACL, 0)}
		for j := range 999 {
			ops = append(ops, zk.CreateOp(fmt.Sprint("/", i, "/", j), make([]byte, 100), zk.OpenACL, 0))
		}
		if _, err := loader.Multi(t.Context(), ops...); err != nil {
			t.Fatal(err)
		}
	}
	roleChanges := func() (n int) {
		for _, s := range tr.servers {
			n += len(s.Log.Lines("Peer state changed"))
		}
		return n
	}
	tr.write()
	before, began := roleChanges(), time.Now()

	var writers sync.WaitGroup
	pauses := make([]time.Duration, len(tr.servers))
	for i, s := range tr.servers {
		client := servertest.Connect(t, s.Addr(), zk.WithSessionTimeout(4*time.Second))
		writers.Go(func() {
			for len(s.Log.Lines("data files repaired")) == 0 && time.Since(began) < 5*time.Minute {
				sent := time.Now()
				if err := tr.create(t.Context(), client); err != nil {
					t.Errorf("server %d: %v", s.ID, err)
					return
				}
				pauses[i] = max(pauses[i], time.Since(sent))
				time.Sleep(5 * time.Millisecond)
			}
		})
	}
	tr.run(tr.running, tr.servers...)
	writers.Wait()
	t.Logf("the repairs took %v, and the slowest write %v", time.Since(began), slices.Max(pauses))
	if roleChanges() != before {
		t.Error("the repairs caused an election")
	}
	tr.restart()
	if got := tr.verify(tr.takeAcked(), nil); got != intact {
		t.Errorf("after a restart: %v", got)
	}
}
