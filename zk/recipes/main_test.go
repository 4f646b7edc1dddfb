// SPDX-License-Identifier: Apache-2.0

package recipes_test

import (
	"context"
	"log"
	"os"
	"slices"
	"testing"

	"go.uber.org/goleak"

	"paddock/zk"
	"paddock/zktest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// exampleClient returns a client of a new server, and a function that ends both.
func exampleClient() (*zk.Client, func()) {
	t := &exampleTest{}
	return zktest.Start(t).Connect(), func() {
		for _, f := range slices.Backward(t.cleanups) {
			f()
		}
	}
}

// exampleTest stands in for the test that an example does not have.
type exampleTest struct {
	testing.TB
	cleanups []func()
}

func (t *exampleTest) Cleanup(f func())                { t.cleanups = append(t.cleanups, f) }
func (*exampleTest) Context() context.Context          { return context.Background() }
func (*exampleTest) Helper()                           {}
func (*exampleTest) Failed() bool                      { return false }
func (*exampleTest) Fatal(args ...any)                 { log.Panic(args...) }
func (*exampleTest) Fatalf(format string, args ...any) { log.Panicf(format, args...) }
func (*exampleTest) Errorf(format string, args ...any) { log.Panicf(format, args...) }

func (t *exampleTest) TempDir() string {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}
