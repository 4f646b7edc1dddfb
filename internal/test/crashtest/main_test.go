// SPDX-License-Identifier: Apache-2.0

package crashtest

import (
	"context"
	"maps"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
)

// The servers of these tests use real sockets and real time. Their writers never pause, so
// virtual time would never reach a purge or an expiry.
func TestMain(m *testing.M) { servertest.Main(m) }

// isLongRun reports whether the tests do more than their sample, as in the stage crash of .ci/run.
func isLongRun() bool { return os.Getenv("PADDOCK_CRASH_ROUNDS") != "" }

// rounds is how often a test crashes its server: PADDOCK_CRASH_ROUNDS if that
// is set (times scale), else the sample of go test.
func rounds(t testing.TB, sample, scale int) int {
	if s := os.Getenv("PADDOCK_CRASH_ROUNDS"); s != "" {
		n, err := strconv.Atoi(s)
		if err != nil {
			t.Fatalf("PADDOCK_CRASH_ROUNDS: %v", err)
		}
		return n * scale
	}
	return sample
}

// seeded returns a source of chance that PADDOCK_CRASH_SEED repeats, as far as
// the scheduling of goroutines and processes lets it. Without that variable the
// seed is fixed, unless PADDOCK_CRASH_ROUNDS asks for a long run.
func seeded(t testing.TB) *rand.Rand {
	seed := uint64(1)
	if isLongRun() {
		seed = rand.Uint64()
	}
	if s := os.Getenv("PADDOCK_CRASH_SEED"); s != "" {
		var err error
		if seed, err = strconv.ParseUint(s, 10, 64); err != nil {
			t.Fatalf("PADDOCK_CRASH_SEED: %v", err)
		}
	}
	t.Logf("PADDOCK_CRASH_SEED=%d repeats this schedule", seed)
	return rand.New(rand.NewPCG(seed, 1))
}

// settings are a server's, drawn so that snapshots, rolled logs and purges
// come often.
func settings(rng *rand.Rand) map[string]string {
	pick := func(values ...string) string { return values[rng.IntN(len(values))] }
	return map[string]string{
		"tickTime":                    "20", // so that short sessions are over soon
		"maxSessionTimeout":           strconv.Itoa(int(HeldTimeout.Milliseconds())),
		"maxClientCnxns":              "0",
		"snapCount":                   pick("10", "60", "300", "3000"),
		"txnLogSizeLimitInKb":         pick("-1", "-1", "8", "64"),
		"preAllocSize":                pick("0", "64", "64", "4096"),
		"flushDelay":                  pick("0", "0", "0", "2"),
		"snapshot.compression.method": pick("", "gz", "snappy"),
		"autopurge.snapRetainCount":   "3",
		"autopurge.purgeInterval":     pick("20ms", "100ms", "0"),
		"extendedTypesEnabled":        "true",
	}
}

// start runs a server in this process on fsys, with a client port if port is
// set.
func start(fsys vfs.FS, dataDir string, set map[string]string, port bool) (*server.Server, error) {
	opt := servertest.Options{DataDir: dataDir, Settings: map[string]string{}, Hooks: server.Options{FS: fsys}}
	maps.Copy(opt.Settings, set)
	if !port {
		opt.Settings["clientPort"] = "0"
	}
	return servertest.Open(opt)
}

func report(t testing.TB, faults []string) {
	t.Helper()
	for i, f := range faults {
		if i == 20 {
			t.Errorf("and %d more", len(faults)-i)
			break
		}
		t.Error(f)
	}
}

// begin runs w in the background; the channel is closed when all writers have
// ended.
func (w *Workload) begin(addr string) <-chan struct{} {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		w.Run(context.Background(), addr)
	}()
	return ended
}

// awaitWriters waits for the writers of a server that is gone: it must have let
// go of them.
func awaitWriters(t testing.TB, w *Workload, ended <-chan struct{}) {
	t.Helper()
	select {
	case <-ended:
	case <-time.After(2 * opTimeout):
		t.Fatal("the server has failed, and clients still wait for it")
	}
	report(t, w.Ledger.Faults())
}
