// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/test/servertest"
)

// restartWithoutSubtrees returns the error of a start whose configuration lacks the key.
func restartWithoutSubtrees(t *testing.T, s *servertest.Server) error {
	must(t, s.Stop())
	s.Settings["acl.subtrees"], s.JVMFlags = "", ""
	return s.Start()
}

func TestAServerThatLosesSubtreesRefusesToStart(t *testing.T) {
	for name, tc := range map[string]struct {
		configured string
		changes    []*string // nil resets the key
		want       string    // the line to restore, or "" for a start
	}{
		"configured":         {"/shop,/*", nil, "acl.subtrees=/*,/shop"},
		"never set":          {"", nil, ""},
		"set":                {"", []*string{new("/shop")}, "acl.subtrees=/shop"},
		"replaced":           {"/a", []*string{new("/b")}, "acl.subtrees=/a,/b"},
		"off until restart":  {"/a", []*string{new("")}, "acl.subtrees=/a"},
		"tried and reset":    {"", []*string{new("/shop"), nil}, ""},
		"tried and reverted": {"", []*string{new("/shop"), new("")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				s := servertest.Start(t, subtreeOptions(tc.configured))
				for _, value := range tc.changes {
					_, _, err := s.Local().Change(map[string]*string{"acl.subtrees": value}, config.Origin{})
					must(t, err)
				}
				err := restartWithoutSubtrees(t, s)
				if tc.want == "" {
					must(t, err)
					return
				}
				if err == nil || !strings.HasSuffix(err.Error(), tc.want) {
					t.Fatalf("got %v, want %q", err, tc.want)
				}
				s.JVMFlags = "-Dzookeeper.acl.subtrees="
				must(t, s.Start())
				must(t, restartWithoutSubtrees(t, s))
			})
		})
	}
}
