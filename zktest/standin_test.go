// SPDX-License-Identifier: Apache-2.0

package zktest_test

import (
	"context"
	"log"
	"slices"
	"testing"
)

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

func (t *exampleTest) end() {
	for _, f := range slices.Backward(t.cleanups) {
		f()
	}
}
