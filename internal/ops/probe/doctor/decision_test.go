// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"path/filepath"
	"testing"
)

func TestDecisionBeforeAStart(t *testing.T) {
	const member = "server.1=zk1:2888:3888 server.2=zk2:2888:3888 server.3=zk3:2888:3888"
	const one = "members.managed=true server.1=zk1:2888:3888"
	for name, row := range map[string]struct {
		keys, record, want string
	}{
		"a new server":       {},
		"refuse":             {keys: "db.autocreate=false", want: "error logs .* is empty and db.autocreate=false"},
		"wait":               {keys: member + " members.found=false", want: "note logs .* does not vote until it has synced"},
		"a container's data": {record: ".paddock.served", want: "error logs .* previous data is missing"},
		"an ensemble of one": {keys: one, record: ".paddock.founded", want: "note logs .* is not allowed to bootstrap a new ensemble"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			write(t, filepath.Join(dir, "myid"), "1")
			c := offline(t)
			if row.record != "" {
				write(t, filepath.Join(dir, row.record), "")
				c.Env = func(name string) string { return map[string]string{"ZOO_CONF_DIR": dir}[name] }
			}
			var want []string
			if row.want != "" {
				want = append(want, row.want)
			}
			c.finds(writeConfig(t, dir, row.keys), want...)
		})
	}
}

func TestAdviceNamesTheInitializeFile(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "myid"), "1")
	logs := filepath.Join(dir, "logs")
	file := writeConfig(t, dir, "server.1=zk1:2888:3888 server.2=zk2:2888:3888 server.3=zk3:2888:3888 "+
		"db.autocreate=false dataLogDir="+filepath.ToSlash(logs))
	has(t, offline(t).finds(file, "note logs .* does not vote"), `path is .*logs.initialize\.`)
}
