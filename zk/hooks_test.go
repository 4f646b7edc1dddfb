// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testutil"
	"paddock/proto"
)

func TestHooks(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		type span struct{}
		seen := make(chan string, 10)
		want := func(lines ...string) {
			t.Helper()
			synctest.Wait()
			for _, line := range lines {
				if got := <-seen; got != line {
					t.Errorf("hook saw %q, want %q", got, line)
				}
			}
			if len(seen) > 0 {
				t.Errorf("hook also saw %q", <-seen)
			}
		}
		var c *Client
		c, fc := newFake(t).open("one/app", WithHooks(Hooks{
			Call: func(ctx context.Context, op proto.OpCode, path string) func(CallInfo) {
				return func(info CallInfo) {
					seen <- fmt.Sprintf("%v %v %s %v %v", ctx.Value(span{}), op, path, info, c.State())
				}
			},
			Event:   func(ev Event) { seen <- "event " + ev.Path },
			Session: func(ev SessionEvent) { seen <- ev.State.String() },
		}))
		want("SyncConnected")

		ctx := context.WithValue(t.Context(), span{}, "span")
		c.Async(ctx, DeleteOp("/a", -1))
		time.Sleep(time.Second)
		fc.reply(fc.request(proto.OpDelete, nil), 1, 0, nil)
		fc.event(EventDeleted, "/app/a", 1)
		want("span delete /a {1s 26 20 <nil> 0x1} SyncConnected", "event /a")

		short, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		err := c.Delete(short, "/b", -1)
		fc.reply(fc.request(proto.OpDelete, nil), 2, 0, nil)
		want("span delete /b {1s 26 0 " + err.Error() + " 0x0} SyncConnected")

		lost := c.Async(ctx, DeleteOp("/c", -1))
		fc.request(proto.OpDelete, nil)
		c.Detach()
		want("Disconnected", "span delete /c {0s 26 0 "+waitErr(lost).Error()+" 0x0} Disconnected", "Closed")
		want("span delete /d {0s 0 0 " + c.Delete(ctx, "/d", -1).Error() + " 0x0} Closed")
	})
}

func TestLogger(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		var log strings.Builder
		f := newFake(t)
		c, _ := f.open("one", WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
		c.SetServers("two")
		f.accept().Close()
		c.Detach()
		for _, text := range []string{
			`connected" server=one:2181`, `new server list" servers=[two:2181]`, `connection lost" server=one:2181`,
			`cannot connect" server=two:2181`, `session ended"`,
		} {
			if !strings.Contains(log.String(), `msg="zk: `+text) {
				t.Errorf("the log lacks %s:\n%s", text, &log)
			}
		}
	})
}
