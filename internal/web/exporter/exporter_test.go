// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"crypto/tls"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/httpport"
)

type keys = map[string]string

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func options(more keys) servertest.Options {
	all := keys{"metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
		"metricsProvider.httpHost": "127.0.0.1", "metricsProvider.httpPort": "0", "4lw.commands.whitelist": "*"}
	maps.Copy(all, more)
	return servertest.Options{Settings: all, Hooks: server.Options{Security: seclibs.Libraries{}}}
}

func export(t *testing.T, s *servertest.Server) *Exporter {
	cfg := must(config.Load(config.Source{File: s.ConfigFile()}))
	e := startOn(testnet.ListenFunc(t), cfg, s.Local().Admin(), s.Local().Credentials().Metrics, slog.New(slog.NewTextHandler(&s.Log, nil)))
	t.Cleanup(e.Close)
	return e
}

func request(t *testing.T, method, url string, secure *tls.Config) (*http.Response, string, error) {
	client := http.Client{Transport: &http.Transport{DialContext: testnet.NetDial(t), TLSClientConfig: secure, DisableKeepAlives: true}, Timeout: timeout}
	r, err := client.Do(must(http.NewRequest(method, url, nil)))
	if err != nil {
		return nil, "", err
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	return r, string(body), err
}

func scrape(t *testing.T, e *Exporter) string {
	t.Helper()
	r, body, err := request(t, "GET", "http://"+e.Addr.String()+"/metrics", nil)
	if err != nil || r.StatusCode != http.StatusOK {
		t.Fatal(err, body)
	}
	return body
}

// series has values by name and labels.
type series map[string]float64

func parse(text string) series {
	all := series{}
	for line := range strings.Lines(strings.ReplaceAll(text, ",}", "}")) { // Apache's labels end in a comma
		if i := strings.LastIndexByte(line, ' '); i > 0 && line[0] != '#' {
			all[line[:i]] = must(strconv.ParseFloat(strings.TrimSpace(line[i:]), 64))
		}
	}
	return all
}

func TestHTTP(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := export(t, servertest.Start(t, options(keys{"metricsProvider.exportJvmInfo": "false"})))
		for _, tc := range []struct {
			method, path string
			status       int
			has, lacks   string
		}{
			{"GET", "/metrics", 200, "\nznode_count 5\n", "jvm_memory"},
			{"POST", "/metrics", 200, "\nznode_count 5\n", "process_open_fds"},
			{"GET", "/metrics?name[]=znode_count", 200, "\nznode_count 5\n", "uptime"},
			{"GET", "/metrics?name[]=uptime&name[]=fsynctime_sum", 200, "\nfsynctime_sum 0\n", "znode_count"},
			{"HEAD", "/metrics", 200, "", "#"},
			{"GET", "/metrics/", 404, "", "#"},
			{"GET", "/", 404, "", "#"},
			{"TRACE", "/metrics", 405, "", "#"},
		} {
			r, body, err := request(t, tc.method, "http://"+e.Addr.String()+tc.path, nil)
			if err != nil || r.StatusCode != tc.status || !strings.Contains(body, tc.has) || strings.Contains(body, tc.lacks) {
				t.Fatalf("%+v: %v, %v\n%.300s", tc, r, err, body)
			}
			if got := r.Header.Get("Content-Type"); tc.status == 200 && !strings.HasPrefix(got, "text/plain; version=0.0.4; charset=utf-8") {
				t.Errorf("%+v: Content-Type %s", tc, got)
			}
		}
	})
}

func TestHTTPS(t *testing.T) {
	const need, want = "metricsProvider.ssl.need.client.auth", "metricsProvider.ssl.want.client.auth"
	for name, tc := range map[string]struct {
		keys   keys
		client string
		ok     bool
	}{
		"trusted":           {keys{}, "trusted", true},
		"anonymous":         {keys{}, "anonymous", false},
		"stranger":          {keys{}, "stranger", false},
		"wanted, anonymous": {keys{need: "false"}, "anonymous", true},
		"wanted, stranger":  {keys{need: "false"}, "stranger", false},
		"not wanted":        {keys{need: "false", want: "false"}, "stranger", true},
		"old protocol":      {keys{"metricsProvider.ssl.enabledProtocols": "TLSv1.3"}, "old", false},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ca := certtest.NewCA(t)
				trusted, anonymous, stranger := ca.Client(ca.Issue("scraper")), ca.Client(nil), ca.Client(nil)
				foreign := certtest.NewCA(t).Issue("stranger").TLS()
				stranger.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &foreign, nil }
				old := trusted.Clone()
				old.MaxVersion = tls.VersionTLS12
				clients := map[string]*tls.Config{"trusted": trusted, "anonymous": anonymous, "stranger": stranger, "old": old}
				maps.Copy(tc.keys, ca.PairKeys("metricsProvider.ssl.", ca.Issue("server", certtest.Hosts("127.0.0.1", "localhost"))))
				tc.keys["metricsProvider.httpsPort"] = "0"
				e := export(t, servertest.Start(t, options(tc.keys)))
				_, body, err := request(t, "GET", "https://"+e.SecureAddr.String()+"/metrics", clients[tc.client])
				if strings.Contains(body, "\nznode_count 5\n") != tc.ok {
					t.Errorf("%v: %.100s", err, body)
				}
			})
		})
	}
}

func TestFullPortAndForeignHost(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := export(t, servertest.Start(t, options(keys{"admin.allowedHosts": "metrics.example"})))
		for range httpport.MaxConnections {
			defer must(testnet.Dialer(t)(t.Context(), e.Addr.String())).Close()
		}
		client := http.Client{Transport: &http.Transport{DialContext: testnet.NetDial(t), DisableKeepAlives: true}, Timeout: timeout / 2} // before the silent ones time out
		for host, want := range map[string]int{"localhost": 200, "metrics.example": 200, "pages.example": 403} {
			q := must(http.NewRequest("GET", "http://"+e.Addr.String()+"/metrics", nil))
			q.Host = host
			r := must(client.Do(q))
			if r.Body.Close(); r.StatusCode != want {
				t.Errorf("%s: status %d, want %d", host, r.StatusCode, want)
			}
		}
	})
}

func TestPortsThatStayClosed(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		taken := must(testnet.Listen(t, "127.0.0.1:0"))
		defer taken.Close()
		_, port, _ := net.SplitHostPort(taken.Addr().String())
		s := servertest.Start(t, options(keys{"metricsProvider.httpPort": port, "metricsProvider.httpsPort": "0"}))
		if e := export(t, s); e.Addr != nil || e.SecureAddr != nil {
			t.Errorf("listens on %v and %v", e.Addr, e.SecureAddr)
		}
		s.Log.Await(t, taken.Addr().String())
		s.Log.Await(t, "metricsProvider.ssl.keyStore.location is not set")
	})
}

// This is the exporter's only test on real sockets and files, for the wiring. It reads the metrics
// that come from the system.
func TestOnRealSockets(t *testing.T) {
	local := servertest.Start(t, options(keys{"preAllocSize": "64"})).Local()
	e := Start(local.Config(), local.Admin(), local.Credentials().Metrics, slog.New(slog.DiscardHandler))
	defer e.Close()
	await(t, e, series{"znode_count": 5}, "go_goroutines")
	if runtime.GOOS == "linux" {
		await(t, e, nil, "paddock_data_dir_free_bytes paddock_log_dir_free_bytes process_resident_memory_bytes")
	}
}
