// SPDX-License-Identifier: Apache-2.0

package shellenv

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/config"
)

func write(t testing.TB, file, text string) string {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// folder makes files beside a zoo.cfg, and returns that.
func folder(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		write(t, filepath.Join(dir, name), text)
	}
	return write(t, filepath.Join(dir, "zoo.cfg"), "dataDir="+dir+"\nclientPort=2181\n")
}

// TestSourcedFiles: the -D properties that zkServer.sh would have passed count, and of the others each is named.
func TestSourcedFiles(t *testing.T) {
	const digest = "-Dzookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU="
	for _, tc := range []struct {
		name  string
		files map[string]string
		env   map[string]string
		jute  int64
		warn  string // part of the warnings; "" for none
	}{
		{"none", nil, nil, 1048575, ""},
		{"export", map[string]string{"java.env": "# heap\nexport SERVER_JVMFLAGS=\"-Djute.maxbuffer=5 " + digest + " $SERVER_JVMFLAGS\"\n"}, nil, 5, ""},
		{"plain, in Windows's lines", map[string]string{"java.env": "JVMFLAGS='-Djute.maxbuffer=5'\r\nexport JVMFLAGS\r\n"}, nil, 5, ""},
		{"an umlaut of ISO-8859-1", map[string]string{"java.env": "# gr\xf6\xdfer\nJVMFLAGS=-Djute.maxbuffer=5"}, nil, 5, ""},
		{"byte order mark", map[string]string{"java.env": "\xef\xbb\xbfJVMFLAGS=-Djute.maxbuffer=5"}, nil, 5, ""},
		{"UTF-16", map[string]string{"java.env": "\xff\xfeJ\x00"}, nil, 1048575, "java.env: is in UTF-16"},
		{"java.env runs last", map[string]string{"java.env": `JVMFLAGS="$JVMFLAGS -Djute.maxbuffer=${MAX:-6}"`, "zookeeper-env.sh": `MAX=7; JVMFLAGS=-Djute.maxbuffer=5`}, nil, 7, ""},
		{"added to", map[string]string{"java.env": `JVMFLAGS+=" -Djute.maxbuffer=6"`}, map[string]string{"JVMFLAGS": "-Djute.maxbuffer=5"}, 6, ""},
		{"the file wins", map[string]string{"java.env": `JVMFLAGS=-Djute.maxbuffer=6`}, map[string]string{"JVMFLAGS": "-Djute.maxbuffer=5"}, 6, ""},
		{"the file takes away", map[string]string{"java.env": "\nJVMFLAGS=-Xmx5m"}, map[string]string{"JVMFLAGS": "-Djute.maxbuffer=5"}, 1048575,
			"JVMFLAGS: no effect: -Djute.maxbuffer (java.env:2 overwrites this environment variable)"},
		{"heap of a command", map[string]string{"java.env": `JVMFLAGS="-Xmx$(expr 1 + 1)m -Djute.maxbuffer=5"`}, nil, 5, ""},
		{"value of a command", map[string]string{"java.env": `JVMFLAGS="-Djute.maxbuffer=$(expr 1 + 1)"`}, nil, 1048575,
			"java.env:1: -Djute.maxbuffer is not read: only a shell can evaluate it"},
		{"flags of a command", map[string]string{"java.env": "JVMFLAGS=`cat flags`"}, nil, 1048575, "java.env:1: flags that only a shell can evaluate"},
		{"condition", map[string]string{"java.env": "if [ -e /x ]; then\n  JVMFLAGS=\"-Djute.maxbuffer=5 " + digest + "\"\nfi"}, nil, 1048575,
			`java.env:1: is not read: only plain assignments are supported, such as JVMFLAGS="-Dname=value"; ` +
				`it has -Djute.maxbuffer -Dzookeeper.DigestAuthenticationProvider.superDigest`},
		{"condition on another variable", map[string]string{"java.env": `if true; then E=-Djute.maxbuffer=5; fi; JVMFLAGS="$E"`}, nil, 1048575, "flags that only a shell can evaluate"},
		{"condition adds to another variable", map[string]string{"java.env": `E=-Djute.maxbuffer=5; true && E="$E -Dx=y"; JVMFLAGS="$E"`}, nil, 5, "flags that only a shell can evaluate"},
		{"condition on a value", map[string]string{"java.env": `N=5; true && N=6; JVMFLAGS=-Djute.maxbuffer=$N`}, nil, 1048575, "-Djute.maxbuffer is not read"},
		{"condition on the heap", map[string]string{"java.env": `H=5m; true && H=6m; JVMFLAGS="-Xmx$H -Djute.maxbuffer=5"`}, nil, 5, ""},
		{"condition on Java's own variable", map[string]string{"java.env": `true && export JAVA_TOOL_OPTIONS=-Djute.maxbuffer=5`}, nil, 1048575, "; it has -Djute.maxbuffer"},
		{"command in Java's own variable", map[string]string{"java.env": `JAVA_TOOL_OPTIONS=-Djute.maxbuffer=$(cat f)`}, nil, 1048575, "-Djute.maxbuffer is not read"},
		{"assigned default", map[string]string{"java.env": `: ${JVMFLAGS:=-Djute.maxbuffer=5}`}, nil, 1048575, "; it has -Djute.maxbuffer"},
		{"quotes around the assignment", map[string]string{"java.env": `export "JVMFLAGS=-Djute.maxbuffer=5"`}, nil, 1048575, "; it has -Djute.maxbuffer"},
		{"export of a command", map[string]string{"java.env": `export $(cat f)`}, nil, 1048575, "java.env:1: is not read"},
		{"array", map[string]string{"java.env": `A=(-Djute.maxbuffer=5); JVMFLAGS=$A`}, nil, 1048575, "flags that only a shell can evaluate"},
		{"read", map[string]string{"java.env": `read -r JVMFLAGS <f`}, nil, 1048575, "java.env:1: is not read"},
		{"unset", map[string]string{"java.env": `JVMFLAGS=-Djute.maxbuffer=5; unset JVMFLAGS`}, nil, 1048575, ""},
		{"file of flags", map[string]string{"java.env": `JVMFLAGS="-Xmx5m @flags"`}, nil, 1048575, "a file of flags (@file) is not read"},
		{"another file", map[string]string{"java.env": ". /etc/default/zookeeper"}, nil, 1048575, "java.env:1: is not read"},
		{"nothing of ours", map[string]string{"java.env": "if [ -e /x ]; then JAVA_HOME=/x; fi\nulimit -n 9\numask 022"}, nil, 1048575, ""},
		{"no quotes", map[string]string{"java.env": "A=1\nexport JVMFLAGS=-Xmx5m -Djute.maxbuffer=5"}, nil, 1048575, "java.env:2: is not read from here on"},
		{"open quote", map[string]string{"java.env": "JVMFLAGS=\"-Djute.maxbuffer=5\n"}, nil, 1048575, "; it has -Djute.maxbuffer"},

		{"Java's own variables", nil, map[string]string{"JAVA_TOOL_OPTIONS": "-Djute.maxbuffer=5 -Dfile.encoding=x -Xmx5m"}, 5, ""},
		{"of which one wins over all", nil, map[string]string{"_JAVA_OPTIONS": "-Djute.maxbuffer=6", "JAVA_TOOL_OPTIONS": "-Djute.maxbuffer=4", "JVMFLAGS": "-Djute.maxbuffer=5"}, 6, ""},
		{"Debian's variable", nil, map[string]string{"JAVA_OPTS": "-Djute.maxbuffer=5 -Dx=y"}, 5, ""},
		{"Kafka's variable", nil, map[string]string{"KAFKA_OPTS": "-Djute.maxbuffer=5"}, 5, ""},
		{"Apache's wins over them", nil, map[string]string{"JAVA_OPTS": "-Djute.maxbuffer=4", "JVMFLAGS": "-Djute.maxbuffer=5"}, 5, ""},
		{"a line that systemd skips", map[string]string{"environment": "JAVA_HOME=/x\nexport JVMFLAGS=-Djute.maxbuffer=5"}, nil, 5, ""},
		{"an unknown variable in a value", map[string]string{"java.env": `N=5$ZEROS; JVMFLAGS="$MORE -Djute.maxbuffer=$N"`}, nil, 5,
			"java.env:1: -Djute.maxbuffer uses $ZEROS, which is empty or not set"},
		{"an unknown variable of flags", map[string]string{"java.env": `A=$B; JVMFLAGS="$MORE -Djute.maxbuffer=${A:-5}${C:-} $MORE"`}, nil, 5, ""},
		{"a variable that only bash knows", map[string]string{"java.env": `JVMFLAGS=-Djute.maxbuffer=5$RANDOM`}, nil, 1048575, "-Djute.maxbuffer is not read"},
		{"which arrived", map[string]string{"environment": "JVMFLAGS=-Djute.maxbuffer=5"}, map[string]string{"JVMFLAGS": "-Djute.maxbuffer=5"}, 5, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			file := folder(t, tc.files)
			c, err := LoadConfig(config.Source{File: file, Env: func(name string) string { return tc.env[name] }})
			if err != nil {
				t.Fatal(err)
			}
			said := strings.ReplaceAll(strings.Join(slices.DeleteFunc(c.Warnings, func(w string) bool {
				return strings.HasPrefix(w, "ignored JVM flags: ")
			}), "\n"), filepath.Dir(file)+"/", "")
			if c.JuteMaxBuffer != tc.jute || !strings.Contains(said, tc.warn) || (said == "") != (tc.warn == "") {
				t.Errorf("jute.maxbuffer %d, want %d; warnings %q, want %q", c.JuteMaxBuffer, tc.jute, said, tc.warn)
			}
		})
	}
}

func TestVariablesOfBash(t *testing.T) {
	file := folder(t, map[string]string{"java.env": `JVMFLAGS="-Dzookeeper.auditlog.file=$HOSTNAME-${UID}"`})
	host, _ := os.Hostname()
	c, err := LoadConfig(config.Source{File: file})
	if want := fmt.Sprint(host, "-", os.Getuid()); err != nil || c.Logs.AuditFile.Path != want || len(c.Warnings) > 0 {
		t.Errorf("got %q, %v, %q; want %q", c.Logs.AuditFile.Path, err, c.Warnings, want)
	}
}

func TestOptionFiles(t *testing.T) {
	const five, closed = "-Djute.maxbuffer=5", "-Dzookeeper.admin.enableServer=false"
	for _, tc := range []struct {
		name, environment, defaults string
		env                         map[string]string
		refusal                     string
	}{
		{"exported", "", "export JAVA_OPTS='" + five + " " + closed + "'", nil, ""},
		{"added to", "JAVA_OPTS=" + five, `JAVA_OPTS="$JAVA_OPTS ` + closed + `"`, map[string]string{"JAVA_OPTS": five}, ""},
		{"replaced", "JAVA_OPTS=-Djute.maxbuffer=4", "JAVA_OPTS='" + five + " " + closed + "'", map[string]string{"JAVA_OPTS": "-Djute.maxbuffer=4"}, ""},
		{"the environment wins", "", "JVMFLAGS='-Djute.maxbuffer=4 " + closed + "'", map[string]string{"JVMFLAGS": five}, ""},
		{"in a condition", "", "if true; then JAVA_OPTS=" + closed + "; fi", nil, "set admin.enableServer in the configuration file"},
		{"by way of a variable", "", "true && A=" + closed + "\nJAVA_OPTS=$A", nil, "is a security setting"},
		{"from a command", "", "JAVA_OPTS=" + closed + "$(true)", nil, "is a security setting"},
		{"known all the same", "", "true && JAVA_OPTS=" + closed, map[string]string{"JVMFLAGS": five + " " + closed}, ""},
		{"unreadable", "", strings.Repeat("#\n", 1<<20), nil, "cannot be read"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			file := folder(t, map[string]string{"environment": tc.environment})
			env := map[string]string{"PADDOCK_OPTION_FILES": file + ".none" + string(os.PathListSeparator) + write(t, file+".defaults", tc.defaults)}
			maps.Copy(env, tc.env)
			c, err := LoadConfig(config.Source{File: file, Env: func(name string) string { return env[name] }})
			if (err == nil) != (tc.refusal == "") || err != nil && !strings.Contains(err.Error(), tc.refusal) {
				t.Fatalf("got %v, want %q", err, tc.refusal)
			}
			if err == nil && (c.JuteMaxBuffer != 5 || c.Properties["zookeeper.admin.enableServer"] != "false") {
				t.Errorf("properties %v", c.Properties)
			}
		})
	}
}

func TestUnreadableSourcedFile(t *testing.T) {
	file := folder(t, map[string]string{"java.env": strings.Repeat("#\n", 1<<20)})
	c, err := LoadConfig(config.Source{File: file})
	if err != nil || len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "java.env: cannot be read") {
		t.Errorf("%v, %q", err, c.Warnings)
	}
}

func TestSourcedFileIsADanglingLink(t *testing.T) {
	file := folder(t, nil)
	if err := os.Symlink("gone", filepath.Join(filepath.Dir(file), "java.env")); err != nil {
		t.Skip(err)
	}
	c, err := LoadConfig(config.Source{File: file})
	if err != nil || len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "java.env: is not read: it links to gone") {
		t.Errorf("%v, %q", err, c.Warnings)
	}
}

func TestScriptIsNeverIgnored(t *testing.T) {
	for _, name := range []string{"java.env", "zookeeper-env.sh"} {
		file := folder(t, map[string]string{name: "JVMFLAGS=-Dzookeeper.sessionRequireClientSASLAuth=true"})
		if _, err := config.Load(config.Source{File: file}); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s without this package: %v", name, err)
		}
	}
}

// FuzzShellEnv: no panic, whatever the script.
func FuzzShellEnv(f *testing.F) {
	for _, s := range []string{"export A=\"$B\\\"${C:-d}\" D='e'\n", "A+=`b`; if c; then JVMFLAGS=$(d); fi", "A=(1 2)\nA[1]=2\nexport -n A B\n", "JVMFLAGS=\"", "cat <<E\nJVMFLAGS=1\nE\n", "\u0743\x8c"} {
		f.Add(s)
	}
	file := folder(f, nil)
	f.Fuzz(func(t *testing.T, script string) {
		write(t, filepath.Join(filepath.Dir(file), "java.env"), script)
		c, _ := LoadConfig(config.Source{File: file})
		for _, w := range c.Warnings {
			if strings.ContainsAny(w, "\n\r") {
				t.Errorf("%q", w)
			}
		}
	})
}
