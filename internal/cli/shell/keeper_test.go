// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"fmt"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
)

// The same files are served without and with Keeper's operations. Only the number of requests may differ.
func TestListWithStatSavesRequests(t *testing.T) {
	t.Parallel()
	const children = 200
	s := servertest.Start(t, servertest.Options{Settings: map[string]string{"forceSync": "no"}})
	script := "create /a\ncreate /b\ncreate /b/secret x world:anyone:w\n"
	for i := range children {
		script += fmt.Sprintf("create /a/n%d %d\ncreate /b/n%[1]d\n", i, i*i)
	}
	var out strings.Builder
	if Run(t.Context(), []string{"-server", s.Addr()}, strings.NewReader(script+"create /a/n7/deeper\n"), &out, &out) != exitOK {
		t.Fatal(out.String())
	}
	run := func(command string) (printed string, requests int) {
		before := received(t, s)
		stdout, stderr, status := paddock(t, append([]string{"-server", s.Addr()}, split(command)...)...)
		return fmt.Sprint(stdout, stderr, status), received(t, s) - before
	}
	rows := []struct {
		command, shows string
		saves          bool
		want           string
	}{
		{command: "ls -R /a", shows: "/a/n7/deeper", saves: true},
		{command: "tree /a", shows: "deeper", saves: true},
		{command: "tree /a --json", shows: `"dataLength":5`, saves: true},
		{command: "du /a", shows: "\t202\t/a\n", saves: true},
		{command: "find /a -name deeper", shows: "/a/n7/deeper", saves: true},
		{command: "tree /b", shows: "/b/secret"}, // one unreadable child fails the list
	}
	for i := range rows {
		row, requests := &rows[i], 0
		if row.want, requests = run(row.command); requests < children || !strings.Contains(row.want, row.shows) {
			t.Fatalf("%s: %d requests without the key, and it prints %s", row.command, requests, row.want)
		}
	}
	if err := s.Stop(); err != nil {
		t.Fatal(err)
	}
	s.Settings = map[string]string{"keeper.features": "true"}
	if err := s.Start(); err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		got, requests := run(row.command)
		if got != row.want {
			t.Errorf("%s prints\n%s\nand without the key\n%s", row.command, got, row.want)
		}
		if row.saves && requests > children/10 {
			t.Errorf("%s: %d requests", row.command, requests)
		}
	}
}

// received returns the server's count of requests.
func received(t *testing.T, s *servertest.Server) (n int) {
	t.Helper()
	_, count, _ := strings.Cut(process.Word(s.Addr(), "srvr"), "\nReceived: ")
	if _, err := fmt.Sscan(count, &n); err != nil {
		t.Fatal(err)
	}
	return n
}
