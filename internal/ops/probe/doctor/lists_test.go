// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestListsBehindNAT(t *testing.T) {
	const (
		own       = "0.0.0.0:2888:3888"
		one       = "zk1:2881:3881"
		two       = "zk2:2882:3882"
		third     = "zk3:2883:3883"
		wrongOne  = "zk9:2881:3881"
		isNote    = "note .*%d/zoo.cfg: .* list themselves differently"
		isFailure = "error .*%d/zoo.cfg: .* has a different membership: server.%d "
	)
	for _, tt := range []struct {
		name  string
		lists [3][3]string
		want  []string
	}{
		{"each lists itself differently", [3][3]string{{own, two, third}, {one, own, third}, {one, two, own}},
			[]string{fmt.Sprintf(isNote, 2), fmt.Sprintf(isNote, 3)}},
		{"two disagree about a third", [3][3]string{{own, two, third}, {one, own, third}, {wrongOne, two, own}},
			[]string{fmt.Sprintf(isFailure, 3, 1), fmt.Sprintf(isNote, 2)}},
		{"the outlier is blamed", [3][3]string{{one, two, third}, {wrongOne, two, third}, {one, two, third}},
			[]string{fmt.Sprintf(isFailure, 2, 1)}},
		{"its own role differs", [3][3]string{{one, two, third}, {one, two, third}, {one, two, own + ":observer"}},
			[]string{fmt.Sprintf(isFailure, 3, 3)}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var files []string
			for i, list := range tt.lists {
				dir := filepath.Join(t.TempDir(), fmt.Sprint(i+1))
				write(t, filepath.Join(dir, "myid"), fmt.Sprint(i+1))
				files = append(files, writeConfig(t, dir, fmt.Sprintf("server.1=%s server.2=%s server.3=%s", list[0], list[1], list[2])))
			}
			r, err := offline(t).run(t.Context(), strings.Join(files, ","))
			must(t, err)
			var got []string
			for _, f := range r.Findings {
				if f.Check == "members" {
					got = append(got, fmt.Sprintf("%s %s: %s", f.Level, filepath.ToSlash(f.Server), f.Problem))
				}
			}
			has(t, strings.Join(got, "\n"), "^"+strings.Join(tt.want, ".*\n")+".*$")
		})
	}
}
