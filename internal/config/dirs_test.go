// SPDX-License-Identifier: Apache-2.0

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMangledPaths(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir(".old", 0o755); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct{ name, lines, write string }{
		{"relative", `dataDir=.\data`, "dataDir=./data"},
		{"drive", `dataDir=D:\zookeeper\data`, "dataDir=D:/zookeeper/data"},
		{"no Unicode escape", `dataDir=D:\users\data`, "dataDir=D:/users/data"},
		{"tab", `dataLogDir=C:\temp`, "dataLogDir=C:/temp"},
		{"no letter follows", `dataDir=..\..\_zk`, "dataDir=../../_zk"},
		{"share", `dataDir=\\nas\zk`, "dataDir=//nas/zk"},
		{"the next line is swallowed", "dataDir=zk\\\ntickTime=2000", "dataDir=zk/"},
		{"directory of the log", "log.toFile=true\n" + `log.dir=.\logs`, "log.dir=./logs"},
		{"audit log", "audit.enable=true\n" + `auditlog.file=logs\audit.log`, "auditlog.file=logs/audit.log"},
		{"a log that is off", `log.dir=.\logs`, ""},
		{"it exists", `dataDir=.\old`, ""},
		{"as Java writes it", `dataDir=C\:\\my\ zk\\d\u00e4ta`, ""},
		{"continued", "dataDir=/var/\\\n  lib/zk", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			_, dir, err := load(t, "clientPort=2181\n"+tc.lines+"\n", nil)
			if (err == nil) != (tc.write == "") || err != nil && !strings.HasSuffix(err.Error(), "so write "+tc.write) {
				t.Errorf("got %v, want the advice %q", err, tc.write)
			}
			if err := CheckDataDirs(filepath.Join(dir, "zoo.cfg")); (err != nil) != strings.HasPrefix(tc.write, "data") {
				t.Errorf("CheckDataDirs: %v", err)
			}
		})
	}
}

func TestMissingFileHasAHint(t *testing.T) {
	dir := t.TempDir()
	for _, tc := range [][2]string{{"zoo_sample.cfg", "; copy "}, {"zoo.cfg.txt", "; rename "}} {
		want := tc[1] + write(t, filepath.Join(dir, tc[0]), "") + " to zoo.cfg"
		if _, err := Load(Source{File: filepath.Join(dir, "zoo.cfg")}); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAuditFileOfLogback(t *testing.T) {
	const logger = `<logger name="org.apache.zookeeper.audit.Slf4jAuditLogger"/>`
	for _, tc := range []struct {
		name, xml, line string
		warns           bool
	}{
		{"named there", logger, "", true},
		{"in a comment", "<!--\n" + logger + "-->", "", false},
		{"named here too", logger, "auditlog.file=a.log", false},
	} {
		c, _, err := load(t, "clientPort=2181\naudit.enable=true\n"+tc.line, func(s *Source) {
			write(t, filepath.Join(filepath.Dir(s.File), "logback.xml"), tc.xml)
		})
		if err != nil || strings.Contains(strings.Join(c.Warnings, ""), "set auditlog.file") != tc.warns {
			t.Errorf("%s: %v, %q", tc.name, err, c.Warnings)
		}
	}
}
