// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"strings"
	"testing"

	"paddock/internal/security/tlsconf"
	"paddock/internal/test/certtest"
)

func TestHostNames(t *testing.T) {
	ca := certtest.NewCA(t)
	dns := zone{"zk1.test": {"192.0.2.1"}, "zk1.test.": {"192.0.2.1"}, "192.0.2.1": {"zk1.test."}, "192.0.2.66": {"zk1.test."}}
	for name, tc := range map[string]struct {
		cn, names, host   string
		fips, reverse, ok bool
	}{
		"name":                      {names: "a.test zk1.test", host: "ZK1.test.", ok: true},
		"other name":                {names: "zk2.test", host: "zk1.test"},
		"longer name":               {names: "zk1.test", host: "zk1.tests"},
		"no host":                   {cn: "*"},
		"address":                   {names: "192.0.2.1", host: "::ffff:192.0.2.1", ok: true},
		"address with zone":         {names: "fe80::1", host: "fe80:0::1%eth0", ok: true},
		"other address":             {names: "192.0.2.2", host: "192.0.2.1", reverse: true},
		"star":                      {names: "*.a.test", host: "zk.a.test", ok: true},
		"star in a label":           {names: "zk*.test", host: "zk1.test", ok: true},
		"star for two labels":       {names: "*.test", host: "zk.a.test"},
		"star for an address":       {cn: "*.0.2.1", host: "192.0.2.1"},
		"common name":               {cn: "zk1.test", host: "zk1.test", ok: true},
		"address as common name":    {cn: "192.0.2.1", host: "192.0.2.1", ok: true},
		"common name and a name":    {cn: "zk1.test", names: "zk2.test", host: "zk1.test", fips: true},
		"common name and address":   {cn: "zk1.test", names: "192.0.2.2", host: "zk1.test"},
		"the same in FIPS mode":     {cn: "zk1.test", names: "192.0.2.2", host: "zk1.test", fips: true, ok: true},
		"address of the name":       {names: "192.0.2.1", host: "zk1.test", ok: true},
		"address of the name, FIPS": {names: "192.0.2.1", host: "zk1.test", fips: true},
		"name of the address":       {names: "zk1.test", host: "192.0.2.1", reverse: true, ok: true},
		// CVE-2026-24281: a PTR record could make a certificate for one host pass for another.
		"no reverse lookup": {names: "zk1.test", host: "192.0.2.1"},
		"false PTR record":  {names: "zk1.test", host: "192.0.2.66", reverse: true},
	} {
		s := &Source{settings: tlsconf.Settings{FIPSMode: tc.fips, AllowReverseDNSLookup: tc.reverse}, resolver: dns}
		cert := ca.Issue(tc.cn, certtest.Hosts(strings.Fields(tc.names)...))
		if err := s.verifyHost(t.Context(), cert.Leaf, tc.host); (err == nil) != tc.ok {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

// Apache's 3.9.5 checks no name between servers in FIPS mode, its default (CVE-2026-59969). 3.9.6 does.
func TestNamesAreCheckedBothWays(t *testing.T) {
	const refused = `valid for ["other.test"], not for the host "127.0.0.1" `
	const server, client = refused + "(ssl.quorum.hostnameVerification)", refused + "(ssl.quorum.clientHostnameVerification)"
	ca := certtest.NewCA(t)
	stranger := ca.Client(ca.Issue("stranger", certtest.Hosts("other.test")))
	for name, tc := range map[string]struct {
		servers, clients, fips bool
		dialling, accepting    string
	}{
		"both":         {true, true, false, server, client},
		"FIPS mode":    {true, true, true, server, client},
		"only servers": {true, false, false, server, ""},
		"off":          {false, true, false, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			settings := settingsOf(ca, ca.Issue("server"))
			settings.Role, settings.FIPSMode = tlsconf.Quorum, tc.fips
			settings.HostnameVerification, settings.ClientHostnameVerification = tc.servers, tc.clients
			s := open(t, settings)
			handshake(t, s.Server(), s.Client("127.0.0.1"), "")
			handshake(t, stranger, s.Client("127.0.0.1"), tc.dialling)
			handshake(t, s.Server(), stranger, tc.accepting)
		})
	}
}
