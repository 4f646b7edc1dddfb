// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/consistency"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// Quotas, metrics, the audit log, history and undo see each znode that Keeper's writes change.
func TestToolsSeeKeeperWrites(t *testing.T) {
	t.Parallel()
	auditFile := filepath.Join(t.TempDir(), "audit.log")
	s := servertest.Start(t, servertest.Options{Command: paddock("server").Args,
		Settings: map[string]string{"keeper.features": "true", "enforceQuota": "true", "audit.enable": "true", "auditlog.file": auditFile}})
	c := dialRaw(t, s.Addr())
	ensure := func(path, data string) consistency.MultiOp {
		return consistency.MultiOp{Type: proto.OpCreateIfNotExists, Body: &proto.Create{Path: path, Data: []byte(data), ACL: zk.OpenACL}}
	}
	ask := func(op proto.OpCode, r jute.Record, want proto.Code) consistency.Frame {
		t.Helper()
		f, err := c.Call(op, r)
		if err != nil || f.Err != want {
			t.Fatalf("%v: %v, %v, want %v", op, err, f.Err, want)
		}
		return f
	}
	const quota = proto.QuotaPath + "/app"
	wantUsage := func(want string) {
		t.Helper()
		var got proto.DataStat
		must(t, ask(proto.OpGetData, &proto.PathWatch{Path: quota + "/" + proto.StatsNode}, proto.OK).Decode(&got))
		if string(got.Data) != want {
			t.Errorf("the quota has %s, want %s", got.Data, want)
		}
	}
	call(t, c, proto.OpMulti, consistency.Multi{ensure("/app", ""), ensure(quota, ""),
		ensure(quota+"/"+proto.LimitsNode, "count=-1,bytes=-1=;countHardLimit=4"), ensure(quota+"/"+proto.StatsNode, "")})
	call(t, c, proto.OpMulti, consistency.Multi{ensure("/app/t", "table"), ensure("/app/t/part", "rows"), ensure("/app/t", "again")})
	ask(proto.OpCreateIfNotExists, ensure("/app/lock", "").Body, proto.OK)
	wantUsage("count=4,bytes=9")
	ask(proto.OpCreateIfNotExists, ensure("/app/more", "").Body, proto.ErrQuotaExceeded)
	ask(proto.OpCreateIfNotExists, ensure("/app/lock", "").Body, proto.OK)
	ask(proto.OpTryRemove, &proto.PathVersion{Path: "/app/t", Version: -1}, proto.OK)
	ask(proto.OpTryRemove, &proto.PathVersion{Path: "/app/lock", Version: -1}, proto.OK)
	call(t, c, proto.OpMulti, consistency.Multi{{Type: proto.OpRemoveRecursive, Body: &proto.PathLimit{Path: "/app/t", Limit: 2}},
		{Type: proto.OpCheckNotExists, Body: &proto.PathVersion{Path: "/app/t", Version: -1}}})
	wantUsage("count=1,bytes=0")

	servertest.Await(t, "seven changes in the metrics", func() bool {
		return strings.Contains(process.Word(s.Addr(), "mntr"), "\nzk_cnt_app_write_per_namespace\t7\n")
	})
	if !strings.Contains(process.Word(s.Addr(), "mntr"), "paddock_keeper_features\t1\n") {
		t.Error("the gauge does not show the offer")
	}
	var audited []string
	servertest.Await(t, "the last delete in the audit log", func() bool {
		text, _ := os.ReadFile(auditFile)
		audited = nil
		for _, m := range regexp.MustCompile(`operation=(\w+)\sznode=(/app\S*).*result=(\w+)`).FindAllStringSubmatch(string(text), -1) {
			audited = append(audited, strings.Join(m[1:], " "))
		}
		return slices.Contains(audited, "delete /app/t success")
	})
	if want := []string{"create /app success", "create /app/t success", "create /app/t/part success", "create /app/lock success", "create /app/more failure",
		"delete /app/lock success", "delete /app/t/part success", "delete /app/t success"}; !slices.Equal(audited, want) {
		t.Errorf("the audit log has %q, want %q", audited, want)
	}
	from := s.ConfigFile()
	wantPast(t, from, "history /app/t/part", 0, "* op=create path=/app/t/part *", "* op=delete path=/app/t/part *")
	wantPast(t, from, "history /app/lock", 0, "* op=create path=/app/lock *", "* op=delete path=/app/lock *")
	wantPast(t, from, "undo /app --since 10m --server "+s.Addr(), 0, "3 created, *", takeBack)
	wantUsage("count=4,bytes=9")
}
