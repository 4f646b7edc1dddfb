// SPDX-License-Identifier: Apache-2.0

package config

import "paddock/internal/data/datadir"

// Start returns what datadir.Decide needs to know of the configuration.
func (c *Config) Start() datadir.Config {
	e := &c.Ensemble
	return datadir.Config{
		Standalone: !c.Distributed(), AutocreateDB: c.DBAutocreate, BootstrapAllowed: e.MayBootstrap, Reconfig: e.ReconfigEnabled,
		Managed: e.DesiredMembers != nil, Reconfigured: e.Members.Version != 0 || e.Seen != nil,
		SetsSubtrees: c.SetsSubtrees(),
	}
}

// Obey puts the settings of a decision in the place of the configured ones, before the server starts.
func (c *Config) Obey(d datadir.Decision) {
	e := &c.Ensemble
	if e.MayBootstrap && !d.BootstrapAllowed {
		e.MayBootstrap = false
		c.Given["members.found"] = Given{"false", Origin{File: "the record of the installation"}}
	}
	c.DBAutocreate = d.AutocreateDB
	e.NoDowngradeGuard = d.Members == datadir.Unguarded
	if d.Members == datadir.Fixed {
		e.DesiredMembers = nil
	}
}
