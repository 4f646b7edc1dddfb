// SPDX-License-Identifier: Apache-2.0

package config

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestSplitFlags(t *testing.T) {
	for _, tc := range []struct {
		name, in string
		want     []string
	}{
		{"nothing", " ", nil},
		{"white space", " a\t b\n", []string{"a", "b"}},
		{"quoted value and word", `-Da="x y" 'b c'd`, []string{"-Da=x y", "b cd"}},
		{"one quote within others", `"it's" ''`, []string{"it's", ""}},
		{"backslash", `C:\x "open end`, []string{`C:\x`, "open", "end"}},
		{"quotes around all", `"-Xmx5m -Da=1 -server"`, []string{"-Xmx5m", "-Da=1", "-server"}},
		{"quotes around one", `"-Da=x, y"`, []string{"-Da=x, y"}},
		{"apostrophe", `-Da=it's -Db=don't`, []string{"-Da=it's", "-Db=don't"}},
		{"apostrophe in front", `-Da='tis -Db=1 -Dc=x'`, []string{"-Da='tis", "-Db=1", "-Dc=x'"}},
		{"command", `-XX:OnOutOfMemoryError="kill -9 %p" -Db=1`, []string{"-XX:OnOutOfMemoryError=kill -9 %p", "-Db=1"}},
	} {
		var got []string
		for _, w := range splitFlags(tc.in) {
			got = append(got, w.text)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

// TestQuotedFlags: flags in quotes count as they were meant, or are named.
func TestQuotedFlags(t *testing.T) {
	for _, tc := range []struct {
		name, flags string
		snap        int
		warn        string
	}{
		{"around all", `"-Dzookeeper.snapCount=5 -Xmx512m"`, 5, ""},
		{"around all, another flag first", `'-Xmx512m -Dzookeeper.snapCount=5'`, 5, ""},
		{"around a value", `-Dzookeeper.snapCount="5"`, 5,
			"JVMFLAGS: -Dzookeeper.snapCount: the quotes around its value are removed"},
		{"apostrophe", `-Dnote=it's -Dzookeeper.snapCount=5`, 5, ""},
		{"another variable", `$SERVER_JVMFLAGS $MORE -Dzookeeper.snapCount=5`, 5, "JVMFLAGS: $MORE is not expanded"},
		{"blank in a value", `-Dzookeeper.4lw.commands.whitelist=stat, ruok -Dzookeeper.snapCount=5`, 5, "-Dzookeeper.4lw.commands.whitelist ends at the first blank"},
		{"file only", `-DmetricsProvider.jmxNames=on`, 100000, "-DmetricsProvider.jmxNames has no effect; set metricsProvider.jmxNames in the configuration file"},
		{"file only, misspelt", `-Dticktime=5`, 100000, "-Dticktime has no effect; set tickTime in the configuration file"},
		{"file only, with the prefix", `-Dzookeeper.ticktime=5`, 100000, "has no effect; set tickTime in the configuration file"},
		{"other letters", `-Djute.maxBuffer=5 -Dsnapcount=5`, 100000, "JVMFLAGS: -Djute.maxBuffer has no effect; did you mean -Djute.maxbuffer?\nJVMFLAGS: -Dsnapcount has no effect; did you mean -Dzookeeper.snapCount?"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c, _, err := load(t, "clientPort=2181\n", env("JVMFLAGS", tc.flags))
			if err != nil {
				t.Fatal(err)
			}
			said := strings.Join(slices.DeleteFunc(c.Warnings, func(w string) bool { return strings.HasPrefix(w, "ignored JVM flags: ") }), "\n")
			if c.SnapCount != tc.snap || !strings.Contains(said, tc.warn) || (said == "") != (tc.warn == "") {
				t.Errorf("snapCount %d, want %d; warnings %q, want %q", c.SnapCount, tc.snap, said, tc.warn)
			}
		})
	}
}

// TestNoSecretIsShown gives a password, or a digest, in each way that ends in a message.
func TestNoSecretIsShown(t *testing.T) {
	const secret = "open-sesame"
	dir := t.TempDir()
	dynamic := write(t, filepath.Join(dir, "d.dynamic"), "ssl.quorum.keyStore.password="+secret+"\n")
	for name, tc := range map[string]struct{ flags, file, set string }{
		"quoted flags":      {flags: `"-Xms512m -Dzookeeper.ssl.keyStore.password=` + secret + `"`},
		"blank after -D":    {flags: "-D zookeeper.ssl.keyStore.password=" + secret},
		"blank in it":       {flags: "-Dzookeeper.ssl.keyStore.password=x " + secret + " -" + secret},
		"colon":             {flags: "-Dzookeeper.ssl.keyStore.password:" + secret},
		"agent":             {flags: "-javaagent:x.jar=password=" + secret},
		"unknown property":  {flags: "-Dmy.password=" + secret},
		"misspelt property": {flags: "-Dzookeeper.ssl.keystore.password=" + secret},
		"variable in it":    {flags: "-Dzookeeper.ssl.quorum.keyStore.password=$" + secret},
		"digest":            {file: "DigestAuthenticationProvider.superDigest=" + secret},
		"quoted digest":     {file: `DigestAuthenticationProvider.superDigest="super:` + secret + `"`},
		"escape":            {file: `ssl.keyStore.password=\u` + secret},
		"escaped separator": {file: `ssl.keyStore.password\=` + secret},
		"twice":             {file: "ssl.keyStore.password=" + secret + "\nssl.keyStore.password=x"},
		"umlaut":            {file: "ssl.keyStore.password=\xfc" + secret},
		"metrics":           {file: "metricsProvider.proxy.password=" + secret},
		"dynamic file":      {file: "dynamicConfigFile=" + dynamic},
		"misspelt flag":     {set: "superDigest"},
		"flag":              {set: "DigestAuthenticationProvider.superDigest"},
	} {
		t.Run(name, func(t *testing.T) {
			c, _, err := load(t, "clientPort=2181\n"+tc.file+"\n", func(s *Source) {
				env("JVMFLAGS", tc.flags)(s)
				if tc.set != "" {
					s.Flags = map[string]string{tc.set: secret}
				}
			})
			said := strings.Join(c.Warnings, "\n")
			if err != nil {
				said += "\n" + err.Error()
			}
			if strings.TrimSpace(said) == "" || strings.Contains(said, secret) {
				t.Errorf("it says %q", said)
			}
		})
	}
}

func TestBlankAfterD(t *testing.T) {
	_, _, err := load(t, "", env("JVMFLAGS", "-D zookeeper.snapCount=5"))
	if err == nil || err.Error() != "JVMFLAGS: -D zookeeper.snapCount: there must be no blank after -D" {
		t.Error(err)
	}
}

func TestVariablesOfKafkasScripts(t *testing.T) {
	const others = "-name zookeeper -loggc -Xmx1g -Dcom.sun.management.jmxremote=true "
	for name, wins := range map[string]bool{"KAFKA_HEAP_OPTS": false, "KAFKA_JVM_PERFORMANCE_OPTS": false, "KAFKA_GC_LOG_OPTS": false,
		"KAFKA_JMX_OPTS": false, "KAFKA_LOG4J_OPTS": false, "EXTRA_ARGS": true} {
		vars := map[string]string{"KAFKA_OPTS": "-Dzookeeper.snapCount=5",
			name: others + "-Dzookeeper.snapCount=6 -Dzookeeper.sessionRequireClientSASLAuth=true -javaagent:jmx_prometheus_javaagent.jar=7071:zk.yaml"}
		c, _, err := load(t, "clientPort=2181\nsaslUser.a=b\n", func(s *Source) { s.Env = func(name string) string { return vars[name] } })
		if err != nil {
			t.Fatal(err)
		}
		if c.Given["sessionRequireClientSASLAuth"].Value != "true" || (c.SnapCount == 6) != wins ||
			len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "jmxNames=on") {
			t.Errorf("%s: got %v, and the warnings %q", name, c.Given, c.Warnings)
		}
	}
}

// Java reads the file, which may hold security settings.
func TestArgumentFileGetsAWarning(t *testing.T) {
	for _, name := range []string{"SERVER_JVMFLAGS", "JDK_JAVA_OPTIONS", "KAFKA_OPTS", "EXTRA_ARGS"} {
		t.Run(name, func(t *testing.T) {
			vars := map[string]string{name: "-Dzookeeper.snapCount=5 @/etc/zookeeper/jvm.options"}
			env := func(name string) string { return vars[name] }
			c, _, err := load(t, "clientPort=2181\n", func(s *Source) { s.Env = env })
			if err != nil {
				t.Fatal(err)
			}
			if strings.Count(strings.Join(c.Warnings, "\n"), name+": a file of flags (@file) is not read") != 1 {
				t.Errorf("warnings: %q", c.Warnings)
			}
		})
	}
}
