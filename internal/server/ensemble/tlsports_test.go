// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"fmt"
	"strings"
	"testing"

	"paddock/internal/consensus/quorum"
)

func TestCheckTLSPorts(t *testing.T) {
	members := func(clientParts string) *quorum.Config {
		var lines []string
		for i, part := range strings.Fields(clientParts) {
			lines = append(lines, fmt.Sprintf("server.%d=h%[1]d:1:2%s", i+1, strings.TrimPrefix(part, "-")))
		}
		config, err := quorum.ParseMembers(strings.Join(lines, ","))
		if err != nil {
			t.Fatal(err)
		}
		return config
	}
	for name, row := range map[string]struct {
		current, next string
		refused       bool
	}{
		"one semicolon":                      {";;7 ;;7", ";;7 ;7", true},
		"swapped ports":                      {";6;7 ;6;7", ";6;7 ;7;6", true},
		"a new server, one semicolon":        {";;7 ;;7", ";;7 ;;7 ;7", true},
		"a new server with TLS":              {";;7 ;;7", ";;7 ;;7 ;;7", false},
		"beside secureClientPort":            {"- -", "- ;7", true},
		"another TLS port than the leader's": {";;7 ;;8", ";;7 ;8", true},
		"an unchanged plaintext line":        {";;7 ;7", ";;7 ;7 ;;7", false},
		"plaintext on another port":          {";;7 ;;7", ";;7 ;6", false},
		"plaintext becomes the TLS port":     {";7 ;7", ";7 ;;7", false},
	} {
		if err := checkTLSPorts(members(row.current), members(row.next), 7); (err != nil) != row.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
