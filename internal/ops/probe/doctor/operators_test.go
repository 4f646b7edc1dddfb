// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

func TestOpenRootWithoutOperators(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options())
		client, c := connect(t, s.Addr()), offline(t)
		finds := func(lines string, want ...string) {
			t.Helper()
			file := writeConfig(t, s.DataDir, "")
			write(t, file, strings.Replace(read(t, file), "admin.operatorsOnly=true", lines, 1))
			c.finds(file, want...)
		}
		const unset = "note config .*admin.operatorsOnly is not set"
		finds("", unset)
		finds("admin.operatorsOnly=false")
		closed := []zk.ACL{{Perms: proto.PermAll, Scheme: "ip", ID: "192.0.2.1"}}
		_, err := client.Create(t.Context(), "/closed", nil, closed, 0)
		must(t, err)
		finds("", "warning config .*admin.operators is not set, so .* jobs of world:anyone can be refused", unset)
		file := writeConfig(t, s.DataDir, "")
		write(t, file, strings.Replace(read(t, file), "admin.operatorsOnly=true", "", 1))
		has(t, c.finds(file, "warning config", unset), "Give such jobs a digest, x509 or ip identity")
		finds("admin.operatorsOnly=true")
		finds("admin.operators=", unset)
		finds("admin.operators=ip:192.0.2.1", unset)
		finds("admin.enableServer=false")
		backup := zk.ACL{Perms: proto.PermAll, Scheme: "digest", ID: "backup:9bwhGVEfFLK1CFv02PvQU8yQ4L0="}
		_, err = client.SetACL(t.Context(), "/", []zk.ACL{backup, {Perms: proto.PermAdmin, Scheme: "world", ID: "anyone"}}, -1)
		must(t, err)
		finds("", "warning config .* jobs of digest:backup can be refused", unset)
		_, err = client.SetACL(t.Context(), "/", []zk.ACL{{Perms: proto.PermRead, Scheme: "world", ID: "anyone"}}, -1)
		must(t, err)
		finds("", unset)
	})
}
