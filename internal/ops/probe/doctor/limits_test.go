// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"testing"

	"paddock/internal/config"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestRulesThatDiffer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("limit.a=path:/ bytes=1K"))
		e.Start()
		e.Leader()
		set := func(id int, key, text string) {
			_, _, err := e.Server(id).Local().Change(map[string]*string{key: &text}, config.Origin{})
			must(t, err)
		}
		c := newClinic(t)
		set(1, "limit.a", "path:/,bytes=1024") // the rule of the file, spelt otherwise
		c.finds(files(e))

		set(3, "limit.a", "path:/ bytes=2K")
		set(1, "limit.b", "sasl:ann")
		set(3, "limit.b", "sasl:ann")
		const temporary = "note limits .* will be lost when the server restarts"
		c.finds(files(e), "warning limits "+e.Server(2).ConfigFile()+": it lacks limit.b",
			"warning limits "+e.Server(3).ConfigFile()+": its limit.a differs", temporary, temporary, temporary)
	})
}

func TestRuleWithoutItsZnode(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("limit.a=path:/app/*/jobs"))
		e.Start()
		e.Leader()
		const missing = "note limits .*limit.a limits nothing"
		newClinic(t).finds(files(e), missing, missing, missing)
	})
}

func TestRulesBesideApachesServer(t *testing.T) {
	rule, err := config.ParseLimit("a", "path:/a")
	must(t, err)
	cfg, err := config.Load(config.Source{File: writeConfig(t, t.TempDir(), "")})
	must(t, err)
	cfg.Limits = append(cfg.Limits, rule)
	apache := &server{name: "apache", cfg: cfg, live: live{up: true, Srvr: words.Srvr{Mode: "follower"}}}
	e := new(exam)
	e.compareRules(apache, []*server{{name: "stopped", cfg: cfg}, apache})
	if f := e.report.Findings; len(f) != 1 || f[0].Problem != "Apache's server does not apply limit.a, which stopped has" {
		t.Errorf("%+v", f)
	}
}
