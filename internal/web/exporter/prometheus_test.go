// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"

	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
)

// A realPrometheus runs until its test ends.
type realPrometheus struct {
	t         *testing.T
	dir, addr string
	process   *process.Process
}

func needPrometheus(t *testing.T) {
	if _, err := exec.LookPath("prometheus"); err != nil {
		t.Skip("this needs prometheus: see .ci/alerts")
	}
}

// startPrometheus uses the prometheus.yaml in dir.
func startPrometheus(t *testing.T, dir string) *realPrometheus {
	p := &realPrometheus{t: t, dir: dir, addr: fmt.Sprint("127.0.0.1:", testport.Free(t))}
	cmd := exec.Command("prometheus", "--config.file", dir+"/prometheus.yaml", "--storage.tsdb.path", dir,
		"--web.listen-address", p.addr)
	p.process = must(process.StartLogged(cmd, dir+"/log"))
	t.Cleanup(p.process.Kill)
	return p
}

// logScrapeErrors helps to explain a failed test. It must run before the test's context ends.
func (p *realPrometheus) logScrapeErrors() {
	if p.t.Failed() {
		_, body, _ := request(p.t, "GET", "http://"+p.addr+"/api/v1/targets", nil)
		p.t.Log(regexp.MustCompile(`"lastError":"[^,]*`).FindAllString(body, -1))
	}
}

// get leaves data unchanged while Prometheus is starting.
func (p *realPrometheus) get(path string, data any) {
	if p.process.Exited() {
		p.t.Fatalf("%s", must(os.ReadFile(p.dir+"/log")))
	}
	response := struct{ Data, Error any }{Data: data}
	_, body, err := request(p.t, "GET", "http://"+p.addr+"/api/v1/"+path, nil)
	if err == nil && json.Unmarshal([]byte(body), &response) == nil && response.Error != nil {
		p.t.Fatalf("%s: %v", path, response.Error)
	}
}

func (p *realPrometheus) finds(query string) bool {
	var data struct{ Result []struct{ Value [2]any } }
	p.get("query?query="+url.QueryEscape(query), &data)
	return slices.ContainsFunc(data.Result, func(r struct{ Value [2]any }) bool { return r.Value[1] != "NaN" })
}
