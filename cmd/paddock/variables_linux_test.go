// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"paddock/internal/ops/target"
	"paddock/internal/test/certtest"
	"paddock/internal/test/kdctest"
	"paddock/internal/test/servertest"
)

// with returns a copy of h with more variables.
func (h *testHost) with(pairs ...string) *testHost {
	other := *h
	other.env = slices.Clone(h.env)
	other.setenv(pairs...)
	return &other
}

func (h *testHost) wantConsole(flags, method, route, text string) {
	h.t.Helper()
	if got := h.askConsole(flags, method, route); !strings.Contains(got, text) {
		h.t.Errorf("console %s: %s: got %s, want %q", flags, route, got, text)
	}
}

func TestCommandLineWinsOverTheServerVariable(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.serveMarked(packageConfig, 2181, 8080)
		h.serveMarked("@/remote.cfg", 2184, 0)
		h.write("@/etc/default/paddock", "PADDOCK_SERVER=localhost:2184")
		h.want("cli get /port", 0, "2181")

		h.setenv("PADDOCK_SERVER=localhost:2184", "PADDOCK_ADMIN=localhost:8080", "PADDOCK_FROM="+packageConfig)
		for _, line := range []string{
			"cli -server localhost get /port", "zkCli.sh get /port", "status --timeout 60s localhost",
			"status --timeout 60s --server localhost", "admin settings clientPort --admin localhost:8080",
			"doctor --json --timeout 60s --skip disk,clock " + packageConfig,
			undoConfig + " -n --server localhost:2181 --from " + packageConfig,
		} {
			if out := h.want(line, 0, "2181"); strings.Contains(out, ":2184") {
				t.Errorf("%s:\n%s", line, out)
			}
		}
		h.want("restore --from "+packageConfig, 2, "usage")
		h.want("restore --path /config --from "+packageConfig, 2, "give both")
		h.want(undoConfig, 1, "PADDOCK_SERVER lists no local server", "--server")
		h.want("admin snapshot", 1, "PADDOCK_SERVER lists no local server", "--admin")
		h.want("console --from "+packageConfig, 2, "PADDOCK_SERVER lists no local server", "--server")
		h.wantConsole("", "GET", "history?path=/config", "501")
		h.wantConsole("--no-login", "GET", "znode?path=/port", `"text":"2181"`)
	})
}

func TestLoginVariables(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.start("server")
		h.write("@/auth", "digest:a:secret\n")
		h.setenv("PADDOCK_AUTH_FILE=@/auth")
		h.want("cli create /closed x auth::cdrwa", 0)
		h.want("cli -auth digest:b:secret get /closed", 1)
		h.want("zkCli.sh get /closed", 1)
		h.want("zkCli.sh -auth-file @/auth get /closed", 0)

		const route = "znode?path=/closed"
		h.wantConsole("", "GET", route, "200 OK")
		h.write("@/rest", "rest.endpoint.1=/;localhost:2181")
		for _, flags := range []string{
			"--no-login", "--rest-properties @/rest", "--server a=localhost --server b=localhost",
		} {
			h.wantConsole(flags, "GET", route, "403")
		}

		h.write("@/bare", "secret:secret")
		for line, status := range map[string]int{
			"cli -auth secret ls /": 2, undoConfig + " --auth secret": 2, "console --auth=secret": 2,
			undoConfig + " --auth-file @/bare": 1, "cli -auth-file digest:a:secret ls /": 2,
		} {
			if out := h.want(line, status, "-auth"); strings.Contains(out, "secret") {
				t.Errorf("%s prints the password: %s", line, out)
			}
		}
	})
}

func TestFailuresNameTheVariable(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		for _, line := range []string{"cli ls /", "status", "handover", "doctor", "admin snapshot", undoConfig} {
			out := h.with("PADDOCK_SERVER=localhost:1").want(line, 1, "PADDOCK_SERVER")
			if strings.Count(out, "using PADDOCK_SERVER") > 1 {
				t.Errorf("%s repeats the variable:\n%s", line, out)
			}
			h.with("PADDOCK_TLS_TRUSTSTORE=@/missing").want(line, 2, "PADDOCK_TLS_TRUSTSTORE")
		}
		for _, line := range []string{"backup @/copy --keep-for 1h", "console"} {
			h.with("PADDOCK_CLIENT_CONFIGURATION=@/missing").want(line, 2, "PADDOCK_CLIENT_CONFIGURATION")
		}
		h.with("PADDOCK_KERBEROS=yes").want("cli ls /", 2, "PADDOCK_KERBEROS must be true or false")
	})
}

func TestScriptsIgnoreTheVariables(t *testing.T) {
	t.Parallel()
	const variables = "PADDOCK_SERVER=, PADDOCK_TLS_TRUSTSTORE=missing PADDOCK_AUTH_FILE=missing "
	in := install(t)
	in.expect(variables+"paddock cli version", 2)
	in.expect(variables+"zkCli.sh version", 0)
}

func TestHelpShowsTheVariables(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"cli", "console", "undo"} {
		out, err := paddock(command, "--help").Output()
		must(t, err)
		for _, flag := range slices.Concat([]string{"server"}, target.TLSFlags, target.LoginFlags) {
			if !strings.Contains(string(out), target.VariableHelp(flag)) {
				t.Errorf("the help of %s lacks %s", command, target.Variable(flag))
			}
		}
	}
}

// The certificate has only an address of this machine that no command dials.
func TestAdminServerBesideATLSClientPort(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"forceHttps=false", "forceHttps=true", "portUnification=true"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			onTestHost(t, func(h *testHost) {
				ca := certtest.NewCA(t)
				keys := "dataDir=@/data secureClientPort=2281 admin.operatorsOnly=true admin." + mode +
					" admin.operators=digest:backup:9bwhGVEfFLK1CFv02PvQU8yQ4L0="
				for _, prefix := range []string{"ssl.", "ssl.quorum."} {
					for key, value := range ca.Keys(prefix, ca.Issue("server", certtest.Hosts("127.0.0.9"))) {
						keys += " " + key + "=" + value
					}
				}
				h.serve(packageConfig, keys)
				h.write("@/auth", "digest:backup:secret")
				h.setenv("PADDOCK_SERVER=localhost:2281", "PADDOCK_AUTH_FILE=@/auth",
					"PADDOCK_TLS_TRUSTSTORE="+ca.TrustStore(certtest.PEM),
					"PADDOCK_TLS_KEYSTORE="+ca.Issue("operator").KeyStore(certtest.PEM),
					"CLIENT_JVMFLAGS=-Dzookeeper.ssl.trustStore.location=@/missing")
				h.createAndDelete("", "a")
				h.want(undoConfig, 0, "1 created")
				h.want("admin set maxCnxns=7", 0)
				h.with("PADDOCK_SERVER=").want("admin set maxCnxns=70", 0)
				h.wantConsole("", "GET", "history?path=/config", "200 OK")
				h.wantConsole("--admin localhost:8080", "DELETE", "sessions/0x1", "NoSession")
				restore := "restore -n --admin localhost:8080 --from " + packageConfig
				h.with("PADDOCK_JAAS=@/missing").want(restore, 0)

				if mode == "forceHttps=false" {
					h.want("admin snapshot --admin https://localhost:8080", 1, "TLS handshake", "pass --tls=false")
					return
				}
				if mode == "forceHttps=true" {
					h.want(restore+" --tls=false", 1, "--tls-truststore")
				}
				// An untrusted certificate must not lead to HTTP, even if zoo.cfg no longer mentions HTTPS.
				h.write(packageConfig, strings.Join(strings.Fields(strings.Replace(keys, "admin."+mode, "", 1)), "\n"))
				h.setenv("PADDOCK_SERVER=", "PADDOCK_TLS_TRUSTSTORE="+certtest.NewCA(t).TrustStore(certtest.PEM))
				for _, line := range []string{"admin snapshot", restore} {
					h.want(line, 1, "failed to verify")
				}
			})
		})
	}
}

func TestKerberosLoginToTheLocalServer(t *testing.T) {
	kdctest.Require(t)
	hostname, err := os.Hostname()
	must(t, err)
	for name, host := range map[string]string{"hostname": strings.ToLower(hostname), "localhost": "localhost"} {
		t.Run(name, func(t *testing.T) {
			onTestHost(t, func(h *testHost) {
				kdc := kdctest.Start(t)
				must(t, os.WriteFile(h.expand("@/jaas"), []byte(kdc.Section("Server", "zookeeper/"+host)), 0o600))
				h.setenv("KRB5_CONFIG="+kdc.Conf, "SERVER_JVMFLAGS=-Djava.security.auth.login.config=@/jaas",
					"PADDOCK_KEYTAB="+kdc.Keytab("alice"), "PADDOCK_PRINCIPAL=alice")
				h.serve(packageConfig, "dataDir=@/data clientPort=2182 sessionRequireClientSASLAuth=true"+stockSASL)
				h.createAndDelete("-server localhost:2182", "a")
				h.want(undoConfig, 0, foundLocal, "1 created")
			})
		})
	}
}

func TestScheduledBackupKeepsTheServerOfTheVariable(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.serveMarked("", 2181, 8080)
		h.serveMarked(packageConfig, 2182, 8082)
		h.setenv("PADDOCK_SERVER=localhost:2182")
		_, log := startLogged(t, h.command("backup @/copy --every 1s"), "backup=full")
		servertest.Await(t, "a second run", func() bool { return len(log.Lines("backup=")) >= 2 })
		h.want("get /port --from @/copy", 0, "2182")
		if len(log.Lines("backup=full")) != 1 || len(log.Lines("level=ERROR")) > 0 {
			t.Error(log)
		}
	})
}

func TestFileCommandsFollowTheServerVariable(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.serveMarked("", 2181, 8080)
		h.serveMarked(packageConfig, 2182, 8082)
		h.serveMarked(debianConfig, 2183, 8083)
		const listed = foundLocal + packageConfig
		for variable, want := range map[string]struct {
			reader, backup string
			fails          bool
		}{
			"localhost:2182":                {listed, listed, false},
			"localhost:2182/app":            {"has the chroot /app", listed, true},
			"localhost:2182,localhost:2181": {foundDefault, foundDefault, false},
			"localhost:2184":                {"lists no local server", "lists no local server", true},
			"localhost:port":                {"is invalid", "is invalid", true},
		} {
			readerStatus, backupStatus := 0, 0
			if want.fails {
				readerStatus = 2
			}
			if want.fails && want.backup != listed {
				backupStatus = 1
			}
			for _, line := range []string{"get /port", "history /port", "diff now now"} {
				h.with("PADDOCK_SERVER="+variable).want(line, readerStatus, want.reader)
			}
			h.with("PADDOCK_SERVER="+variable).want("backup "+t.TempDir(), backupStatus, want.backup)
		}
		h.with("PADDOCK_SERVER=localhost:2182,localhost:2183").want("get /port", 2, "several local servers", "--from")

		h.setenv("PADDOCK_SERVER=localhost:2184")
		for flags, text := range map[string]string{
			"--no-login": "--no-login ignores PADDOCK_SERVER", "": "the History page is unavailable",
		} {
			h.want("console --listen localhost:2181 "+flags, 1, text) // the port is taken, so it exits
		}
	})
}
