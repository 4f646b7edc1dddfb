// SPDX-License-Identifier: Apache-2.0

package operate_test

import (
	"net/http"
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
)

const whitelistKey = "4lw.commands.whitelist"

func advisedWords(c *consoletest.Client) string {
	var answer struct{ Line string }
	c.Get("/api/v1/whitelist").Into(&answer)
	return strings.TrimPrefix(answer.Line, whitelistKey+"=")
}

func TestOneLineGivesEveryPageItsWords(t *testing.T) {
	const withUsualWords = "conf,cons,diag,dirs,envi,gtmk,hand,hash,isro,mntr,ruok,stat,tops,wchs"
	for before, want := range map[string]string{
		"srvr,ruok":                          "conf,cons,diag,hand,hash,mntr,ruok,tops",
		"dirs,envi,gtmk,isro,ruok,stat,wchs": withUsualWords,
		"*":                                  withUsualWords,
	} {
		start := func(t *testing.T, whitelist string) *servertest.Ensemble {
			e := servertest.NewEnsemble(t, "ppp", options(keys{whitelistKey: whitelist}))
			e.Start()
			e.Leader()
			return e
		}
		testnet.Bubble(t, func(t *testing.T) {
			e := consoletest.Ensemble(t, "default", start(t, before).Addr())
			if got := advisedWords(consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}})); got != want {
				t.Errorf("with %s the line has %s, want %s", before, got, want)
			}
			if got := advisedWords(consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}, ReadOnly: true})); strings.Contains(got, "hand") {
				t.Errorf("a console that cannot hand over asks for %s", got)
			}
		})
		testnet.Bubble(t, func(t *testing.T) {
			e := start(t, want)
			hold(t, servertest.Connect(t, e.Addr()), "/lock")
			c := consoletest.For(t, e.Addr(), "")
			for _, route := range []string{"ensemble", "load", "doctor", "locks?path=/"} {
				if body := c.Get("/api/v1/" + route).Want(http.StatusOK).Body; strings.Contains(body, whitelistKey) {
					t.Errorf("with %s, %s still asks for a word: %s", want, route, body)
				}
			}
			c.Do("POST", "/api/v1/handover", nil).Want(http.StatusOK)
		})
	}
}

func TestTheLineForApache(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		for before, want := range map[string]string{
			"srvr,stat": "conf,cons,dump,hash,mntr,stat,wchc,wchs",
			"*":         "conf,cons,dirs,dump,envi,gtmk,hash,isro,mntr,ruok,stat,wchc,wchs",
		} {
			if got := advisedWords(consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{apacheWith(t, before)}})); got != want {
				t.Errorf("with %s the line has %s, want %s", before, got, want)
			}
		}
	})
}
