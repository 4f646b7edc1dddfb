// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/netns"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
)

// A testHost has its own network, /etc, home and container volumes, so commands can use their defaults.
// In its files, variables and command lines, @ stands for its root directory.
type testHost struct {
	t       *testing.T
	root    string
	program string
	env     []string
}

func onTestHost(t *testing.T, test func(*testHost)) {
	if !netns.Inside(t) {
		netns.Rerun(t)
		return
	}
	h := &testHost{t: t, root: t.TempDir(), program: paddock().Path}
	h.setenv(mainVariable+"=1", etcVariable+"=@/etc", "HOME=@/home", "ZOO_CONF_DIR=@/conf", "GORACE=atexit_sleep_ms=0",
		"JAVA_TOOL_OPTIONS=-Dzookeeper.preAllocSize=64 -Dzookeeper.fsync.warningthresholdms=600000")
	test(h)
}

func (h *testHost) expand(text string) string { return strings.ReplaceAll(text, "@", h.root) }

func (h *testHost) setenv(pairs ...string) {
	for _, pair := range pairs {
		h.env = append(h.env, h.expand(pair))
	}
}

func (h *testHost) write(name, text string) {
	must(h.t, os.MkdirAll(filepath.Dir(h.expand(name)), 0o755))
	must(h.t, os.WriteFile(h.expand(name), []byte(h.expand(text)), 0o600))
}

func (h *testHost) command(line string) *exec.Cmd {
	cmd := exec.Command(h.program, strings.Fields(h.expand(line))...)
	cmd.Env, cmd.Dir = h.env, h.root
	return cmd
}

func (h *testHost) start(line string) (*process.Process, *servertest.Log) {
	return startLogged(h.t, h.command(line), "ready_in=")
}

// serve starts a server from a new file with the space-separated keys.
func (h *testHost) serve(file, keys string) (*process.Process, *servertest.Log) {
	h.write(file, strings.Join(strings.Fields(keys), "\n"))
	return h.start("server " + file)
}

// want runs a command, and returns its output, which must contain the texts.
func (h *testHost) want(line string, status int, texts ...string) string {
	h.t.Helper()
	cmd := h.command(line)
	out, _ := cmd.CombinedOutput()
	ok := cmd.ProcessState.ExitCode() == status
	for _, text := range texts {
		ok = ok && strings.Contains(string(out), h.expand(text))
	}
	if !ok {
		h.t.Errorf("%s: %v, want %d and %q:\n%s", line, cmd.ProcessState, status, texts, out)
	}
	return string(out)
}

func (h *testHost) createAndDelete(flags, value string) {
	h.t.Helper()
	h.want("cli "+flags+" create /config "+value, 0)
	h.want("cli "+flags+" delete /config", 0)
}

const (
	packageConfig = "@/etc/zookeeper/zoo.cfg"
	undoConfig    = "undo /config --since 10m"
	dataNotFound  = "cannot find the data directory of a running server\n"
	foundLocal    = "using the local server: "
	foundDefault  = "using the default data directory: @/home"
)

// wantChoiceOfSources checks that the commands that read files list both the default directory and the package.
func (h *testHost) wantChoiceOfSources() {
	h.t.Helper()
	for line, status := range map[string]int{
		"backup @/copy": 1, "backup @/copy --server localhost:2181": 1, "history /": 2, "get /config": 2, "diff 0x1 now": 2,
	} {
		h.want(line, status, "choose one with --from", "\n  @/home", "\n  "+packageConfig)
	}
}

func TestLookupAmongSeveralServers(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.want(undoConfig, 1, dataNotFound)
		h.want("get /colour", 2, dataNotFound, "paddock cli get /colour\n")
		h.want("doctor", 1, "paddock: found no running local server\nSpecify the server with its zoo.cfg")
		h.setenv("ZOOCFGDIR=@/other")
		first, _ := h.serve(packageConfig, "dataDir=@/a clientPort=2182 admin.serverPort=8082")
		second, _ := h.serve("@/other/zoo.cfg", "dataDir=@/b clientPort=2183 admin.serverPort=8083")
		h.createAndDelete("-server localhost:2182", "a")
		h.createAndDelete("-server localhost:2183", "b")
		for line, status := range map[string]int{undoConfig: 1, "history /": 2, "backup @/copy": 1, "doctor": 1, "admin set maxClientCnxns=7": 1, "console": 2} {
			h.want(line, status, "several local servers", packageConfig+" at localhost:2182", "@/other/zoo.cfg at localhost:2183")
		}
		h.want("cli -server localhost:2182 get /config", 1)
		h.want("admin settings maxClientCnxns --admin localhost:8082", 0, "maxClientCnxns=60")
		h.want(undoConfig+" --from @/other/zoo.cfg --server localhost:2183", 0, "1 created")

		second.Kill()
		unlisted, _ := h.serve("@/unlisted.cfg", "dataDir=@/c clientPort=2181 admin.enableServer=false")
		h.want(undoConfig, 1, "several local servers", "another one at localhost:2181")
		h.want("admin set maxClientCnxns=7", 1, "several local servers")
		unlisted.Kill()
		h.want(undoConfig+" --server localhost:2182", 2, "give both", " --server localhost:2182 --from zoo.cfg\n")
		h.want("restore --path /a --from b", 2, "\n  paddock restore --path /a --from b --server HOST:PORT\n")
		h.want("backup @/copy --server localhost:2182", 1, " --server localhost:2182 --from zoo.cfg\n")
		h.want(undoConfig, 0, foundLocal+packageConfig, "1 created")
		first.Kill()
		h.want("backup @/copy", 1, packageConfig+": no paddock server is running in @/a")
	})
}

// suggestedCommand checks that out reports the missing data directory once, and returns the arguments of its example.
func (h *testHost) suggestedCommand(out string) string {
	h.t.Helper()
	example := regexp.MustCompile(`for example:\n  paddock (.*)\n`).FindStringSubmatch(out)
	if example == nil || strings.Count(out, dataNotFound) != 1 || strings.Count(out, "--from") != 1 {
		h.t.Fatalf("want one error, one example and one --from:\n%s", out)
	}
	return example[1]
}

func TestSuggestedCommandsWorkWithAnUnlistedConfig(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.write("@/zoo.cfg", "dataDir=data\nclientPort=2181")
		h.start("server zoo.cfg")
		h.createAndDelete("", "a")
		for _, tt := range []struct {
			line   string
			status int
			result string
		}{
			{"history /config", 2, "op=delete"},
			{"backup copy", 1, "backup=full"},
			{undoConfig, 1, "1 created"},
		} {
			out := h.want(tt.line, tt.status, dataNotFound+"Specify")
			h.want(h.suggestedCommand(out), 0, tt.result)
		}
		console, log := startLogged(t, h.command("console"), "  paddock console")
		console.Kill()
		startLogged(t, h.command(h.suggestedCommand(log.String())), "token=")
	})
}

func TestLookupErrorKeepsTheDetails(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		plain, _ := h.start("server")
		h.createAndDelete("", "a")
		plain.Stop(t, syscall.SIGTERM)
		h.write(packageConfig, "dataDir=@/a")
		h.serve("@/zoo.cfg", "dataDir=@/b clientPort=2181")
		h.createAndDelete("", "b")
		out := h.want(undoConfig, 1,
			"\n  "+packageConfig+": no paddock server is running in @/a",
			"\n  the server at localhost:2181 does not use @/home")
		h.want(h.suggestedCommand(out), 0, "1 created")
	})
}

func TestWorkingDefaultsKeepTheirTarget(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		plain, _ := h.start("server")
		packaged, _ := h.serve(packageConfig, "dataDir=@/a clientPort=2182 admin.serverPort=8082")
		h.createAndDelete("", "plain-value")
		h.createAndDelete("-server localhost:2182", "package-value")
		h.want(undoConfig, 0, foundDefault, "1 created")
		h.want("history /config --data", 0, foundDefault, "plain-value")
		h.want("cli get /config", 0, "plain-value")
		h.want("admin settings clientPort", 0, "clientPort=2181")
		h.want("doctor --skip disk,clock --timeout 60s", 0, "examined 127.0.0.1:2181")
		plain.Stop(t, syscall.SIGTERM)
		for _, line := range []string{undoConfig, "admin set maxClientCnxns=7", "doctor"} {
			h.want(line, 1, "several local servers", "a stopped one in @/home")
		}
		h.wantChoiceOfSources()

		// The package takes over the port, and the files of the plain server stay behind.
		packaged.Stop(t, syscall.SIGTERM)
		h.wantChoiceOfSources()
		h.write(packageConfig, "dataDir=@/unused")
		h.want("backup @/copy", 0, foundDefault)
		h.serve(packageConfig, "dataDir=@/a clientPort=2181")
		h.want("history /config --data", 0, "package-value")
		h.want(undoConfig, 0, foundLocal+packageConfig)
		h.want("cli get /config", 0, "package-value")
		h.want("doctor --skip disk,clock --timeout 60s", 0, "examined 127.0.0.1:2181", "run: paddock doctor "+packageConfig)
	})
}

func TestLookupUsesThePortInForce(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.write(packageConfig, "dataDir=@/a\nclientPort=2181")
		h.start("server --port 2190 " + packageConfig)
		h.want("doctor --skip disk,clock --timeout 60s", 0, "examined localhost:2190")
		if out := h.want("backup @/copy", 0, "backup=full"); strings.Contains(out, ":2181") {
			t.Error(out)
		}
	})
}

func TestScheduledBackupKeepsTheServerThatItFound(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		first, _ := h.serve(packageConfig, "dataDir=@/a clientPort=2181")
		h.createAndDelete("", "a")
		_, log := startLogged(t, h.command("backup @/copy --every 1s"), "backup=full")
		first.Kill()
		h.serve("@/etc/zookeeper/conf/zoo.cfg", "dataDir=@/b clientPort=2182")
		runs := len(log.Lines("backup="))
		servertest.Await(t, "two more runs", func() bool { return len(log.Lines("backup=")) >= runs+2 })
		if len(log.Lines(foundLocal)) != 1 {
			t.Error(log)
		}
	})
}

// The certificate has only an address of this machine that no tool dials.
func TestLocalToolsWithoutLocalhostInTheCertificate(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]string{
		"all interfaces": "secureClientPort=2281",
		"loopback":       "secureClientPort=2281 secureClientPortAddress=127.0.0.1",
		"default port":   "secureClientPort=2181",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onTestHost(t, func(h *testHost) {
				ca := certtest.NewCA(t)
				for key, value := range ca.Keys("ssl.", ca.Issue("server", certtest.Hosts("127.0.0.9"))) {
					keys += " " + key + "=" + value
				}
				h.serve(packageConfig, "dataDir=@/data admin.enableServer=false "+keys)
				flags := tlsFlagsOf(ca, "operator")
				given := " --server 127.0.0.1:" + regexp.MustCompile(`\d+`).FindString(keys)
				h.createAndDelete(flags+given, "a")

				const rejected = "failed to verify"
				succeeded := regexp.MustCompile(`backup=|1 created|: standalone`)
				for _, line := range []string{"backup @/backups", "backup @/backups --from " + packageConfig, undoConfig,
					"doctor --skip disk,ports", "doctor --skip disk " + packageConfig} {
					out, _ := h.command(line + flags).CombinedOutput()
					if !succeeded.Match(out) || strings.Contains(string(out), rejected) {
						t.Errorf("%s:\n%s", line, out)
					}
				}
				h.want("status --timeout 60s"+given+flags, 0)

				_, log := startLogged(t, h.command("console"+flags), "token=")
				token := regexp.MustCompile(`token=(\w+)`).FindStringSubmatch(log.String())[1]
				routes := map[string]string{"znode?path=/config": `"path":"/config"`, "ensemble": `"ready"`}
				for route, want := range routes {
					req, err := http.NewRequest("GET", "http://127.0.0.1:9998/api/v1/"+route, nil)
					must(t, err)
					req.Header.Set("Authorization", "Bearer "+token)
					res, err := http.DefaultClient.Do(req)
					must(t, err)
					body, _ := io.ReadAll(res.Body)
					res.Body.Close()
					if !strings.Contains(string(body), want) {
						t.Errorf("the console's %s: %s", route, body)
					}
				}
			})
		})
	}
}

func TestConsoleGetsOnlyTheLocalServersFiles(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.setenv("ZOO_DATA_DIR=@/data", "ZOO_DATA_LOG_DIR=@/data", "ZOO_LOG_DIR=@/logs", "ZOO_OPERATOR_PASSWORD=secret", "ZOO_CFG_EXTRA=admin.operatorsOnly=true",
			"ZOO_SERVER_USERS=app", "ZOO_SERVER_PASSWORDS=secret", "ZOO_CLIENT_USER=app", "ZOO_CLIENT_PASSWORD=secret")
		h.start("container")
		h.createAndDelete("", "a")
		h.want("cli -jaas @/conf/.paddock.jaas create /closed x sasl:app:cdrwa", 0)
		want := func(method, route, token string, status int) string {
			t.Helper()
			req, err := http.NewRequest(method, "http://127.0.0.1:9998/api/v1/"+route, nil)
			must(t, err)
			if token != "" {
				req.Header.Set("Authorization", "Bearer "+token)
			}
			req.Close = true
			res, err := http.DefaultClient.Do(req)
			must(t, err)
			defer res.Body.Close()
			body, _ := io.ReadAll(res.Body)
			if res.StatusCode != status {
				t.Errorf("%s: %s, want %d: %s", route, res.Status, status, body)
			}
			return string(body)
		}
		const history = "history?path=/config"
		console, log := startLogged(t, h.command("console --admin localhost:8080"), "token=")
		token := regexp.MustCompile(`token=(\w+)`).FindStringSubmatch(log.String())[1]
		want("GET", history, token, http.StatusOK)
		want("GET", history, "", http.StatusNotImplemented)
		want("GET", "znode?path=/closed", token, http.StatusForbidden)
		want("DELETE", "sessions/0x1", token, http.StatusForbidden)
		if report := want("GET", "doctor", "", http.StatusOK); strings.Contains(report, h.expand("@/conf")) {
			t.Errorf("the report names the file without the token: %s", report)
		}
		for _, flag := range []string{"--no-login", "--server localhost:2181"} {
			console.Kill()
			console, _ = startLogged(t, h.command("console "+flag), "http://127.0.0.1:9998")
			body := want("GET", history, "", http.StatusNotImplemented)
			if !strings.Contains(body, "has no snapshots") {
				t.Errorf("%s: %s", flag, body)
			}
		}
	})
}

func TestSuggestedDoctorCommandIsQuoted(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.setenv("ZOOCFGDIR=@/$conf")
		h.serve("@/$conf/zoo.cfg", "dataDir=@/a clientPort=2181")
		h.want("doctor --skip disk,clock --timeout 60s", 0, "run: paddock doctor '@/$conf/zoo.cfg'")
	})
}
