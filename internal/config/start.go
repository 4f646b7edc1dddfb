// SPDX-License-Identifier: Apache-2.0

package config

import (
	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

// Start returns what datadir.Decide needs to know of the configuration.
func (c *Config) Start() datadir.Config {
	e := &c.Ensemble
	return datadir.Config{
		Standalone: !c.Distributed(), AutocreateDB: c.DBAutocreate, BootstrapAllowed: e.MayBootstrap, Reconfig: e.ReconfigEnabled,
		Managed: e.DesiredMembers != nil, Reconfigured: e.Members.Version != 0 || e.Seen != nil,
	}
}

// Settle puts the settings of datadir.Decide in the place of the configured ones, for a server that is about to
// start. Outside a container, container is the zero value. Settle writes myid, to see whether that is possible.
func (c *Config) Settle(files vfs.FS, container datadir.Container) (warning string, err error) {
	e := &c.Ensemble
	facts := datadir.Inspect(files, c.DataDir, c.DataLogDir)
	facts.Container = container
	if e.DesiredMembers != nil && c.Distributed() {
		facts.MyIDFixed = datadir.ProbeMyID(files, c.DataDir)
	}
	d := datadir.Decide(facts, c.Start())
	if err := d.LaunchErr(); err != nil {
		return "", err
	}
	if e.MayBootstrap && !d.BootstrapAllowed {
		e.MayBootstrap = false
		c.Given["members.found"] = Given{"false", Origin{File: "the record of the installation"}}
	}
	c.DBAutocreate = d.AutocreateDB
	switch {
	case d.Members == datadir.Unguarded:
		e.NoDowngradeGuard = true
		return facts.MyIDFixed.Error(), nil
	case d.Members == datadir.Fixed && e.DesiredMembers != nil:
		e.DesiredMembers = nil
		return "members.managed has no effect, so only clients change the members: " + facts.MyIDFixed.Error(), nil
	}
	return "", nil
}
