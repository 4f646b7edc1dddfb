// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/ops/znodes/dial"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
	"paddock/zktest"
	"paddock/zktest/secure"
)

// A runningConsole is the program, reached on loopback.
type runningConsole struct {
	*process.Process
	t    *testing.T
	link *url.URL
	log  *testutil.Log
	tls  *tls.Config
}

func startConsole(t *testing.T, args ...string) *runningConsole {
	t.Helper()
	c := &runningConsole{t: t, log: new(testutil.Log)}
	cmd := paddock(append([]string{"console"}, args...)...)
	r, w, err := os.Pipe()
	must(t, err)
	defer r.Close()
	cmd.Stdout, cmd.Stderr = w, c.log
	c.Process, err = process.Start(cmd)
	w.Close()
	must(t, err)
	t.Cleanup(c.Kill)
	line, err := bufio.NewReader(r).ReadString('\n')
	if err != nil {
		t.Fatalf("%q: exit status %d: %s", args, c.Wait(t), c.log)
	}
	c.link, err = url.Parse(strings.TrimSpace(line))
	must(t, err)
	return c
}

// want sends a request with an optional header Authorization, and returns the answer's body.
func (c *runningConsole) want(status int, request, authorization string) string {
	c.t.Helper()
	method, target, _ := strings.Cut(request, " ")
	r, err := http.NewRequest(method, c.link.Scheme+"://127.0.0.1:"+c.link.Port()+c.link.Path+target, nil)
	must(c.t, err)
	r.Header.Set("Authorization", authorization)
	answer, err := (&http.Transport{TLSClientConfig: c.tls, ForceAttemptHTTP2: true}).RoundTrip(r)
	must(c.t, err)
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	if answer.StatusCode != status || (c.tls != nil) != (answer.ProtoMajor == 2) {
		c.t.Errorf("%s: %s %d %s, want %d", request, answer.Proto, answer.StatusCode, body, status)
	}
	return string(body)
}

func (c *runningConsole) bearer() string { return "Bearer " + c.link.Query().Get("token") }

func secretFile(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func TestConsoleDemandsALogin(t *testing.T) {
	t.Parallel()
	s := zktest.Start(t, zktest.WithTempDir(), secure.Enable(), zktest.WithSetting("saslUser.eve", "apple"))
	for flags, demands := range map[string]bool{
		"--read-only":                  false,
		"--auth digest:a:b":            true,
		"--from " + s.DataDir():        true,
		"--listen :0":                  true,
		"--listen :0 --no-login":       false,
		"--auth digest:a:b --no-login": false,
		"--token-file " + secretFile(t, "0123456789abcdef\n"):              true,
		"--sasl-user eve --sasl-password-file " + secretFile(t, "apple\n"): true,
	} {
		c := startConsole(t, strings.Fields("--listen 127.0.0.1:0 --server "+s.Addr()+" "+flags)...)
		if c.want(200, "GET znodes/v1/", c.bearer()); demands {
			c.want(401, "GET znodes/v1/", "")
		} else if c.link.RawQuery != "" {
			t.Errorf("%s: the link is %s", flags, c.link)
		}
		if strings.Contains(flags, "--no-login") {
			c.log.Await(t, "because of --no-login")
		}
		c.Kill()
	}
}

func TestConsoleWithSeveralEnsembles(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	keys := ca.Keys("ssl.", ca.Issue("server"))
	keys["client.portUnification"] = "true"
	plain, live := zktest.Start(t, zktest.WithTempDir()), zktest.Start(t, secure.Enable(), zktest.WithSettings(keys))
	direct := plain.Connect()
	_, err := direct.Create(t.Context(), "/app", nil, zk.OpenACL, 0)
	must(t, err)
	settings := "zookeeper.client.secure=true\n"
	for key, value := range ca.Keys("zookeeper.ssl.", ca.Issue("console")) {
		settings += key + "=" + filepath.ToSlash(value) + "\n"
	}
	key, chain := ca.Issue("web").Pair()
	c := startConsole(t, "--listen", "127.0.0.1:0", "--path-prefix", "/zk/", "--https-keystore", key, "--https-cert", chain,
		"--server", "测试="+plain.Addr()+"/app", "--from", "测试="+plain.DataDir(), "--server", "lost="+plain.Addr()+"/none",
		"--server", "live="+live.Addr(), "--client-configuration", "live="+secretFile(t, settings))
	c.tls = ca.Client(nil)
	c.log.Await(t, `ensemble=lost err="the chroot /none does not exist"`)
	if about := c.want(200, "GET api/v1/console", c.bearer()); strings.Count(about, `"history":true`) != 1 || c.link.Path != "/zk/" {
		t.Error(about, c.link)
	}
	c.want(201, "POST znodes/v1/?name=e&ephemeral=true", c.bearer())
	c.want(404, "GET znodes/v1/e?ensemble=live", c.bearer())
	_, err = live.Connect().SetACL(t.Context(), "/", []zk.ACL{{Perms: zk.PermRead, Scheme: "x509", ID: "CN=console"}}, zk.AnyVersion)
	must(t, err)
	c.want(200, "GET znodes/v1/?ensemble=live", c.bearer())

	_, _, err = direct.Get(t.Context(), "/app/e")
	must(t, err)
	if status := c.Stop(t, os.Interrupt); status != 0 {
		t.Errorf("exit status %d: %s", status, c.log)
	}
	if _, found, err := direct.Exists(t.Context(), "/app/e"); found || err != nil {
		t.Errorf("the console has left its session open: %v", err)
	}
}

func TestConsoleWithRestProperties(t *testing.T) {
	t.Parallel()
	s, ca := zktest.Start(t), certtest.NewCA(t)
	direct := s.Connect()
	must(t, direct.AddAuth(t.Context(), "digest", []byte("ann:secret")))
	_, err := direct.Create(t.Context(), "/app", nil, zk.CreatorAllACL, 0)
	must(t, err)
	endpoints := "rest.port=0\nrest.endpoint.1=/restricted;" + s.Addr() + "/app\nrest.endpoint.1.zk.digest=ann:secret\n" +
		"rest.endpoint.1.http.auth=admin:pass\nrest.endpoint.2=/;" + s.Addr() + "\n"
	const admin, all = "Basic YWRtaW46cGFzcw==", "Basic YWxsOnBhc3M="

	c := startConsole(t, "--rest-properties", secretFile(t, endpoints), "--listen", "127.0.0.1:0")
	c.want(401, "GET znodes/v1/", "")
	c.want(200, "GET restricted/znodes/v1/", admin)

	c = startConsole(t, "--rest-properties", secretFile(t, endpoints), "--listen", "127.0.0.1:0", "--no-login")
	c.want(403, "GET znodes/v1/app", "")
	c.want(401, "GET restricted/znodes/v1/", "")

	c = startConsole(t, "--rest-properties", secretFile(t, endpoints+"rest.http.auth=all:pass\nrest.ssl=true\nrest.ssl.jks.pass="+
		certtest.Password+"\nrest.ssl.jks="+filepath.ToSlash(ca.Issue("web").KeyStore(certtest.JKS))))
	if c.tls = ca.Client(nil); c.link.RawQuery != "" {
		t.Errorf("the link is %s", c.link)
	}
	c.want(401, "GET znodes/v1/", admin)
	c.want(200, "GET znodes/v1/", all)
	c.want(200, "GET restricted/znodes/v1/", all)
}

func TestConsoleRefusesToStart(t *testing.T) {
	t.Parallel()
	s := zktest.Start(t)
	for flags, text := range map[string]string{
		"--server b":                             "two ensembles have the name default",
		"--server b=":                            "the ensemble b: ",
		"--server b=b --from .":                  "--from must name its ensemble",
		"--clients .":                            "--clients needs a --from",
		"--clients b=.":                          "no ensemble has the name b",
		"--from b=.":                             "no ensemble has the name b",
		"--from . --from ..":                     "twice",
		"--from=":                                "--from is empty",
		"--from " + t.TempDir():                  "--from names",
		"--listen 9998":                          "--listen must be HOST:PORT",
		"--listen=":                              "--listen must be HOST:PORT",
		"--path-prefix zk":                       "must be like /zk",
		"--allow-host http://a":                  "without a scheme",
		"--write-log .":                          "must be a regular file",
		"--write-log " + secretFile(t, "a=b"):    "was not written by --write-log",
		"--max-sessions 0":                       "must be positive",
		"--https-cert a.pem":                     "--https-keystore is missing",
		"--https-keystore none.pem":              "none.pem",
		"--rest-properties none":                 "none",
		"--no-login --token-file a":              "only one of",
		"--token-file " + secretFile(t, "short"): "at least 16",
		"--listen " + s.Addr():                   "use --listen to choose another address",
	} {
		cmd := paddock(strings.Fields("console --listen 127.0.0.1:0 --server " + s.Addr() + " " + flags)...)
		var out testutil.Log
		cmd.Stdout, cmd.Stderr = &out, &out
		p, err := process.Start(cmd)
		must(t, err)
		want := 2
		if strings.Contains(text, "another address") {
			want = 1
		}
		if status := p.Wait(t); status != want || !strings.Contains(out.String(), text) {
			t.Errorf("%s: exit status %d: %s", flags, status, &out)
		}
	}
}

func TestConsoleTakesTheFilesOfAPlainServer(t *testing.T) {
	own, other := zktest.Start(t, zktest.WithTempDir()), zktest.Start(t, zktest.WithTempDir())
	for _, s := range []*zktest.Server{own, other} {
		_, err := s.Connect().Create(t.Context(), "/a", nil, zk.OpenACL, 0)
		must(t, err)
	}
	home := t.TempDir()
	must(t, os.Symlink(own.DataDir(), filepath.Join(home, "paddock")))
	t.Setenv("XDG_DATA_HOME", home)
	for _, c := range []struct {
		name, server        string
		flags               consoleFlags
		files, onlyForFiles bool
	}{
		{"no flags", own.Addr(), consoleFlags{}, true, true},
		{"a token for everything", own.Addr(), consoleFlags{Options: console.Options{Token: "t"}}, true, false},
		{"another server at the port", other.Addr(), consoleFlags{}, false, false},
		{"--no-login", own.Addr(), consoleFlags{noLogin: true}, false, false},
		{"--server", own.Addr(), consoleFlags{ensembleFlags: ensembleFlags{servers: []string{own.Addr()}}}, false, false},
	} {
		e, o := &api.Ensemble{Login: &dial.Login{Servers: c.server}}, &c.flags
		o.Ensembles, o.conn = []*api.Ensemble{e}, *newResolver()
		must(t, o.takeDefaultFiles(t.Context()))
		if (e.From != "") != c.files || (o.Token != "") != c.files || o.TokenOnlyForFiles != c.onlyForFiles {
			t.Errorf("%s: the files are %q, and the token is %q; only for them: %v", c.name, e.From, o.Token, o.TokenOnlyForFiles)
		}
	}
}

func TestAScriptGetsAPlainConsolesLinkWithoutTheToken(t *testing.T) {
	const address = "http://127.0.0.1:9998/"
	for onlyForFiles, want := range map[bool]string{true: address, false: address + "?token=t"} {
		var stdout, log strings.Builder
		o := consoleFlags{Options: console.Options{TokenOnlyForFiles: onlyForFiles, Log: slog.New(slog.NewTextHandler(&log, nil))}}
		o.printLink(&stdout, address+"?token=t")
		if stdout.String() != want+"\n" || strings.Contains(log.String(), "?token=t") != onlyForFiles {
			t.Errorf("it prints %q, and logs %q", &stdout, &log)
		}
	}
}

func TestConsoleReadsATokenInUTF16(t *testing.T) {
	const token = "0123456789abcdef"
	o := consoleFlags{Options: console.Options{Listen: "127.0.0.1:0", Log: slog.Default()}, tokenFile: secretFile(t, testutil.UTF16(token+"\n"))}
	must(t, o.chooseLogin())
	if o.Token != token {
		t.Errorf("the token is %q", o.Token)
	}
}
