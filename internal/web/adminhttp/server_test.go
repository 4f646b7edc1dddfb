// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/httpport"
	"paddock/proto"
)

func (s *site) dial() net.Conn {
	c, err := testnet.Dialer(s.t)(s.t.Context(), s.port.Addr().String())
	must(s.t, err)
	s.t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(servertest.Patience))
	return c
}

// The files are exchanges with Apache ZooKeeper 3.9.5, without Jetty's error pages.
func TestRecordedExchanges(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.txt")
	if len(files) == 0 {
		t.Fatal("no recordings")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := start(t, nil)
				if strings.Contains(file, "authorized") {
					s.protect(proto.PermAll, "auth", "")
				}
				text, err := os.ReadFile(file)
				must(t, err)
				sent, want, _ := strings.Cut(string(text), "\nHTTP ")
				c := s.dial()
				fmt.Fprint(c, strings.Replace(strings.TrimSpace(sent)+"\n\n", "\n", " HTTP/1.0\nContent-Length: 0\n", 1))
				got, err := io.ReadAll(c)
				must(t, err)
				compareResponse(t, string(got), want)
			})
		})
	}
}

func compareResponse(t *testing.T, got, want string) {
	head, body, _ := strings.Cut(got, "\r\n\r\n")
	wantHead, wantBody, _ := strings.Cut(strings.TrimSuffix(want, "\n"), "\n\n")
	if strings.Fields(head)[1] != want[:3] {
		t.Fatalf("got %s\nwant %s", head, wantHead)
	}
	if strings.Contains(wantHead, "text/html") {
		return
	}
	if _, reason, ok := strings.Cut(head, "\nX-Error: "); ok { // a deliberate difference: see failDownload
		reason, _, _ = strings.Cut(reason, "\r")
		if body != "" || !strings.Contains(wantBody, `"error" : "`+reason+`"`) {
			t.Errorf("got %q and the body %q\nwant %q", reason, body, wantBody)
		}
		return
	}
	for _, line := range strings.Split(wantHead, "\n")[1:] {
		switch name, _, _ := strings.Cut(line, ":"); name {
		case "Connection", "Server":
			continue
		case "Date", "Content-Length", "last_zxid", "snapshot_size":
			line = name + ":"
		}
		if !strings.Contains(head, "\n"+line) {
			t.Errorf("no %q in %s", line, head)
		}
	}
	if strings.HasPrefix(wantBody, "<binary") {
		if !strings.HasPrefix(body, "ZKSN") || !strings.Contains(head, fmt.Sprint("snapshot_size: ", len(body))) {
			t.Errorf("%s\n%.20q, %d bytes", head, body, len(body))
		}
		return
	}
	for _, added := range strings.Fields("shed_connections change_settings close_connection end_session followers " +
		"handover keep_members owner usage provenance settings") {
		body = strings.Replace(body, fmt.Sprintf("<a href=\"/commands/%s\">%[1]s</a>\n<br/>\n", added), "", 1)
	}
	if body != wantBody {
		t.Errorf("got %q\nwant %q", body, wantBody)
	}
}

func TestDefaults(t *testing.T) {
	cfg, err := config.Load(config.Embedded(t.TempDir()))
	must(t, err)
	want := config.AdminServer{Enabled: true, Host: "127.0.0.1", Port: 8080, CommandURL: "/commands",
		IdleTimeout: 30 * time.Second, Interval: 5 * time.Minute, Snapshot: true, Restore: true, Control: true,
		OwnerRestore: true, OwnerControl: true}
	if !reflect.DeepEqual(cfg.Admin, want) || cfg.AdminSnapshotInterval() != 300*time.Millisecond {
		t.Errorf("%+v, snapshots every %v", cfg.Admin, cfg.AdminSnapshotInterval())
	}
}

// This is the admin server's only test on real sockets and files, for the wiring.
func TestOnRealSockets(t *testing.T) {
	host := servertest.Start(t, options(keys{"preAllocSize": "64"}))
	web, err := Start(host.Local(), host.Local().Config(), slog.New(slog.DiscardHandler), new(slog.LevelVar))
	must(t, err)
	defer web.Close()
	if !strings.HasPrefix(web.URL(), "http://127.0.0.1:") {
		t.Error(web.URL())
	}
	s := &site{web, t, host, strings.TrimSuffix(web.URL(), "/commands"), httpClient(t, nil)}
	create(t, host, "/kept")
	file := s.want(snapshot, 200, "ZKSN")
	create(t, host, "/late")
	s.want(restore(file), 200, "")
	wantTop(t, "/kept", host)
}

func TestSettings(t *testing.T) {
	for _, row := range []struct {
		key, value string
		request
		status int
		text   string
	}{
		{"admin.commandURL", "/zk/", request{path: "/zk"}, 200, `"/zk/ruok"`},
		{"admin.commandURL", "/zk", request{path: "/commands/ruok"}, 404, ""},
		{"admin.commandURL", "/zk", request{path: "/zkruok"}, 404, ""},
		{"admin.commandURL", "/", request{path: "/ruok"}, 200, `"error" : null`},
		{"admin.snapshot.enabled", "false", snapshot, 503, ""},
		{"admin.restore.enabled", "false", restore("x"), 503, ""},
		{"serializeLastProcessedZxid.enabled", "false", snapshot, 500, "is false"},
		{"admin.pprof.enabled", "", request{path: "/debug/pprof/heap"}, 404, ""},
		{"admin.pprof.enabled", "true", request{path: "/debug/pprof"}, 200, "heap"},
		{"admin.pprof.enabled", "true", request{path: "/debug/pprof/goroutine?debug=1"}, 200, "adminhttp"},
		{"admin.pprof.enabled", "true", request{path: "/debug/pprof/cmdline"}, 404, ""},
	} {
		t.Run(row.key+"="+row.value, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				start(t, keys{row.key: row.value}).want(row.request, row.status, row.text)
			})
		})
	}
}

func TestHealth(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options(nil))
		e.Start(1)
		s := attach(t, e.Server(1))
		s.want(request{path: "/livez"}, 200, "ok\n")
		s.want(request{path: "/readyz"}, 503, "leader")
		s.want(snapshot, 200, "not currently serving requests")
		e.Start(2)
		servertest.Await(t, "readiness", func() bool {
			res, body, _ := s.try(request{path: "/readyz"})
			return body == "ok\n" && res.StatusCode == 200
		})
	})
}

func TestLogLevel(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, nil)
		s.want(request{method: "PUT", path: "/loglevel", body: "debug"}, 401, "")
		s.want(request{method: "PUT", path: "/loglevel", body: "loud", auth: root}, 400, "")
		s.want(request{path: "/loglevel"}, 200, "INFO")
		s.want(request{method: "PUT", path: "/loglevel", body: "debug\n", auth: root}, 200, "DEBUG")
		if !s.log.Enabled(t.Context(), slog.LevelDebug) {
			t.Error("the log has not changed")
		}
	})
}

func TestShedConnections(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, nil)
		shed := func(body string) request { return request{path: "/commands/shed", auth: root, body: body} }
		for range 4 {
			c, err := testnet.Dialer(t)(t.Context(), s.host.Addr())
			must(t, err)
			go func() { io.Copy(io.Discard, c); c.Close() }()
		}
		await := func(n int) {
			servertest.Await(t, fmt.Sprint(n, " connections"), func() bool {
				return strings.Count(s.want(request{path: "/commands/cons"}, 200, ""), "remote_socket_address") == n
			})
		}
		await(4)
		s.want(shed(`{`), 400, "Invalid JSON")
		s.want(shed(`{}`), 400, "Missing required field: percentage")
		s.want(shed(`{"percentage":101}`), 400, "between 0 and 100")
		s.want(shed(`{"percentage":-1}`), 400, "between 0 and 100")
		s.want(shed(`{"percentage":0}`), 200, `"connections_shed" : 0,`)
		s.want(shed(`{"percentage":75}`), 200, "\"connections_shed\" : 3,\n  \"percentage_requested\" : 75,")
		await(1)

		c := connect(t, s.host)
		s.want(shed(`{"percentage":100}`), 200, `"connections_shed" : 2,`)
		servertest.Await(t, "the session to go on", func() bool { return c.Sync(t.Context(), "/") == nil })
	})
}

func TestIdleTimeout(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const idle = 4 * time.Second
		s := start(t, keys{"admin.idleTimeout": "4000"})
		file := s.want(snapshot, 200, "")
		began := time.Now()
		io.Copy(io.Discard, s.dial())
		if lasted := time.Since(began); lasted != idle {
			t.Errorf("a silent connection has lasted %v", lasted)
		}
		stalled, slow := s.dial(), s.dial()
		const head = "POST /commands/%s HTTP/1.0\nAuthorization: ip\nContent-Length: %d\n\n"
		fmt.Fprintf(stalled, head, "shed", 10)
		fmt.Fprintf(slow, head, "restore", len(file))
		for range 15 { // longer than the timeout, but never idle
			time.Sleep(idle / 10)
			io.WriteString(slow, file[:1])
			file = file[1:]
		}
		io.WriteString(slow, file)
		for c, want := range map[net.Conn]string{stalled: "", slow: "200 OK"} {
			if got, err := io.ReadAll(c); err != nil || !strings.Contains(string(got), want) {
				t.Errorf("%q, %v; want %q and the end", got, err, want)
			}
		}
	})
}

func TestProbesPassAFullPort(t *testing.T) {
	for name, sent := range map[string]string{
		"silent":         "",
		"half a request": "GET /commands/ruok HTTP/1.1\n",
		"half a body":    "POST /commands/shed HTTP/1.0\nAuthorization: ip\nContent-Length: 9\n\n{",
		"kept alive":     "GET /commands/ruok HTTP/1.1\nHost: localhost\n\n",
		"delayed":        "GET /commands/snapshot HTTP/1.0\nAuthorization: digest a:guess\n\n",
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := start(t, keys{"admin.idleTimeout": "0", "authFailureMaxDelay": "3600000"})
				if name == "delayed" {
					for range 40 {
						s.failures.Add("127.0.0.1", "refused", time.Since(s.started))
					}
				}
				for range httpport.MaxConnections + 20 {
					io.WriteString(s.dial(), sent)
				}
				for _, path := range []string{"/livez", "/readyz", "/commands/ruok"} {
					s.want(request{path: path}, 200, "")
				}
			})
		})
	}
}

func TestFullPortKeepsARestore(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, nil)
		finish := s.beginRestore(s.want(snapshot, 200, ""))
		for range httpport.MaxConnections {
			s.dial()
		}
		s.want(request{path: "/livez"}, 200, "ok") // so all others are accepted
		if status := finish(); status != 200 {
			t.Errorf("status %d", status)
		}
	})
}

func TestHostWithOnlyIPv6(t *testing.T) {
	host := servertest.Start(t, options(keys{"preAllocSize": "64"}))
	var tried []string
	listen := func(addr string) (net.Listener, error) {
		ip, _, _ := net.SplitHostPort(addr)
		tried = append(tried, ip)
		if ip != "::1" {
			return nil, &net.OpError{Op: "listen", Err: syscall.EADDRNOTAVAIL}
		}
		return net.Listen("tcp", "127.0.0.1:0") // this host may lack IPv6
	}
	web, err := StartOn(listen, host.Local(), host.Local().Config(), slog.New(slog.DiscardHandler), new(slog.LevelVar))
	must(t, err)
	defer web.Close()
	if got := strings.Join(tried, " "); got != "127.0.0.1 ::1" {
		t.Errorf("it listened on %s", got)
	}
}
