// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"testing"

	"paddock/internal/config"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func TestHardQuotaThatIsNotEnforced(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(""))
		client := connect(t, s.Addr())
		for _, path := range []string{"/soft", "/count", "/teams", "/teams/bytes"} {
			_, err := client.Create(t.Context(), path, nil, zk.OpenACL, 0)
			must(t, err)
		}
		setQuota := func(path string, limit subtree.Limit) {
			_, err := subtree.SetQuota(t.Context(), client, path, limit, 10)
			must(t, err)
		}
		c := newClinic(t)
		setQuota("/soft", subtree.SoftCount)
		c.finds(s.ConfigFile())

		setQuota("/count", subtree.HardCount)
		setQuota("/teams/bytes", subtree.HardBytes)
		const notEnforced = "note limits .*hard quotas refuse no writes in /count, /teams/bytes$"
		has(t, c.finds(s.ConfigFile(), notEnforced), "first compare each with its usage")

		_, _, err := s.Local().Change(map[string]*string{"enforceQuota": new("True")}, config.Origin{})
		must(t, err)
		c.finds(s.ConfigFile())

		offline(t).finds(writeConfig(t, s.DataDir, ""), notEnforced)
		offline(t).finds(writeConfig(t, s.DataDir, "enforceQuota=true"))
	})
}

func TestQuotaEnforcementThatWasSwitchedOff(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options("enforceQuota=true"))
		client := connect(t, s.Addr())
		_, err := client.Create(t.Context(), "/count", nil, zk.OpenACL, 0)
		must(t, err)
		_, err = subtree.SetQuota(t.Context(), client, "/count", subtree.HardCount, 10)
		must(t, err)
		c := newClinic(t)
		c.finds(s.ConfigFile())

		_, _, err = s.Local().Change(map[string]*string{"enforceQuota": new("false")}, config.Origin{})
		must(t, err)
		c.finds(s.ConfigFile(), "note limits .*hard quotas refuse no writes in /count$")
	})
}
