// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeJava starts a process in dir whose command line ends with args.
func fakeJava(t *testing.T, dir string, args ...string) {
	cmd := exec.Command("sh", append([]string{"-c", "echo; read line", "java"}, args...)...)
	cmd.Dir = dir
	input, err := cmd.StdinPipe()
	must(t, err)
	output, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() {
		input.Close()
		cmd.Wait()
	})
	_, err = output.Read(make([]byte, 1)) // the command line is in place once the shell runs
	must(t, err)
}

func TestOptionsThatAMigrationWouldLose(t *testing.T) {
	const option = "-Dzookeeper.DigestAuthenticationProvider.superDigest"
	const secret = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="
	for name, row := range map[string]struct {
		class, file string
		lost        bool
	}{
		"absolute path":  {apacheMainClasses[0], "DIR/zoo.cfg", true},
		"relative path":  {apacheMainClasses[1], "zoo.cfg", true},
		"another server": {apacheMainClasses[0], "other.cfg", false},
		"a client":       {"org.apache.zookeeper.ZooKeeperMain", "zoo.cfg", false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := writeConfig(t, dir, "")
			write(t, filepath.Join(dir, "other.cfg"), read(t, file))
			fakeJava(t, dir, option+"="+secret, row.class, strings.Replace(row.file, "DIR", dir, 1))
			if row.lost {
				report := offline(t).finds(file, "warning config .* running with "+option+", which paddock would not")
				has(t, report, "SERVER_JVMFLAGS in "+dir+"/java.env")
				if strings.Contains(report, secret) {
					t.Errorf("the report shows the value:\n%s", report)
				}
				write(t, filepath.Join(dir, "java.env"), "SERVER_JVMFLAGS="+option+"="+secret)
			}
			offline(t).finds(file)
		})
	}
}

func TestOptionsOutsideTheCommandLine(t *testing.T) {
	const on, off = "-Dzookeeper.skipACL=yes", "-Dzookeeper.skipACL=no"
	lost := []string{"warning config .* running with -Dzookeeper.skipACL, which paddock would not"}
	for name, tc := range map[string]struct {
		variable, value, arg string
		want                 []string
	}{
		"JAVA_TOOL_OPTIONS":         {"JAVA_TOOL_OPTIONS", "-Xmx1g " + on, "-server", lost},
		"the command line wins":     {"JAVA_TOOL_OPTIONS", on, off, nil},
		"_JAVA_OPTIONS wins":        {"_JAVA_OPTIONS", on, off, lost},
		"@FILE":                     {"OTHER", "", "@my options", lost},
		"@FILE in JDK_JAVA_OPTIONS": {"JDK_JAVA_OPTIONS", "'@my options'", "-server", lost},
		"VMOptionsFile":             {"OTHER", "", "-XX:VMOptionsFile=my options", lost},
		"unsupported": {"OTHER", "", "-Dzookeeper.emulate353TTLNodes=true",
			[]string{"warning config .* -Dzookeeper.emulate353TTLNodes, which paddock does not support"}},
		"unsupported but off": {"OTHER", "", "-Dzookeeper.pathStats.enabled=false", nil},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := writeConfig(t, dir, "")
			write(t, filepath.Join(dir, "my options"), "# don't edit\r\n\""+on+"\" # isn't "+off+"\r\n")
			t.Setenv(tc.variable, tc.value)
			fakeJava(t, dir, tc.arg, apacheMainClasses[0], file)
			offline(t).finds(file, tc.want...)
		})
	}
}

func TestUnreadableOptionsAreReported(t *testing.T) {
	dir := t.TempDir()
	file := writeConfig(t, dir, "")
	fakeJava(t, dir, "@deleted", apacheMainClasses[0], file)
	has(t, offline(t).finds(file), `not checked \[config\] .* Java options from deleted: `)

	var jvm jvmOptions
	jvm.addProcess(dir, nil) // which has no file environ
	has(t, strings.Join(jvm.unread, " "), "_JAVA_OPTIONS")
}
