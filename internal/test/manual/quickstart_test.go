// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/netns"
)

const (
	frontPage   = "README.md"
	chinesePage = "docs/zh-CN.md"

	// installedVariable names a directory with paddock. A caller that sets it provides the network too.
	installedVariable = "PADDOCK_INSTALLED"
)

// defaultPages rely on the default ports and the default data directory, so no port can be replaced.
var defaultPages = []string{frontPage, chinesePage}

// TestQuickStart follows the README with a built program, and then asks the console who has deleted the znode.
// The tests in release run it with the program of each package.
func TestQuickStart(t *testing.T) {
	withDefaultPorts(t, func(s *shell) {
		page := read(t, frontPage)
		first := regexp.MustCompile(`(?m)^go run \./cmd/(paddock [^#]*)`).FindStringSubmatch(page)
		if first == nil {
			t.Fatal("the README starts no server")
		}
		must(t, s.take(step{text: first[1] + "&", output: "…\n… msg=serving address=127.0.0.1:2181 …\n"}, false))
		if os.Getenv(installedVariable) != "" { // docker run relays standard output and standard error in any order
			page = regexp.MustCompile(`(2 created, .*\n)To take this back: .*\n`).ReplaceAllString(page, "…\n${1}…\n")
		}
		must(t, s.follow(strings.ReplaceAll(page, "$ go run ./cmd/paddock ", "$ paddock ")))
		checkAuthor(t, regexp.MustCompile(`http://\S+`).FindString(s.output()))
	})
}

func TestChinesePage(t *testing.T) {
	withDefaultPorts(t, func(s *shell) { must(t, s.follow(read(t, chinesePage))) })
}

func TestChinesePageHasTheProductionConfiguration(t *testing.T) {
	english := read(t, productionPage)
	block := regexp.MustCompile("not run: TestProduction .*\n(```[^`]+```)")
	blocks := block.FindAllStringSubmatch(read(t, chinesePage), -1)
	if len(blocks) == 0 {
		t.Error("the Chinese page has no production setup")
	}
	for _, m := range blocks {
		if !strings.Contains(english, m[1]) {
			t.Errorf("only the Chinese page has\n%s", m[1])
		}
	}
	if !strings.Contains(english, "\nadmin.operatorsOnly=true\n") {
		t.Error("the production configuration leaves the admin server open")
	}
}

// checkAuthor looks for the deletion in History, with the token in the console's link.
func checkAuthor(t *testing.T, link string) {
	base, token, _ := strings.Cut(link, "?token=")
	req, err := http.NewRequestWithContext(t.Context(), "GET", base+"api/v1/history?path=/config", nil)
	must(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	res, err := http.DefaultClient.Do(req)
	must(t, err)
	defer res.Body.Close()
	type change struct{ Op, Path, Address, Session string }
	var history struct{ Changes []change }
	must(t, json.NewDecoder(res.Body).Decode(&history))
	namesAuthor := func(c change) bool {
		return c.Op == "delete" && c.Path == "/config/db" && strings.HasPrefix(c.Address, "127.0.0.1:") && c.Session != ""
	}
	if !slices.ContainsFunc(history.Changes, namesAuthor) {
		t.Errorf("History does not say who has deleted /config/db: %s, %+v", res.Status, history)
	}
}

// withDefaultPorts calls play with a shell that changes no command. A real server may listen on the machine's
// default ports, so the test runs again in a network of its own.
func withDefaultPorts(t *testing.T, play func(s *shell)) {
	bin := os.Getenv(installedVariable)
	if bin == "" {
		for _, page := range defaultPages {
			read(t, page) // go test caches a result until a file changes that the test itself has read
		}
		netns.Rerun(t, installedVariable+"="+buildProgram(t))
		return
	}
	netns.Inside(t)
	for _, address := range []string{"127.0.0.1:2181", "127.0.0.1:8080", "127.0.0.1:9998"} {
		listener, err := net.Listen("tcp", address)
		must(t, err) // the commands would reach another program
		listener.Close()
	}
	s := newShell(t, bin)
	s.printedPorts, s.printedCommands = true, true
	s.run("unset JVMFLAGS")
	play(s)
}
