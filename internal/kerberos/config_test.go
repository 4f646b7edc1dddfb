// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

const siteConfig = `# a comment
[libdefaults]
  default_realm = A.TEST ; another
  dns_canonicalize_hostname = fallback
  default_ccache_name = KEYRING:persistent:%{uid}
  permitted_enctypes = aes128-cts
  default_tgs_enctypes = DEFAULT, -aes128-cts
  B.TEST = {
    clockskew = 1
  }
  clockskew = 60
[realms]
  A.TEST = {
    kdc = one.a.test
    auth_to_local_names = {
      kdc = root
    }
    kdc = [::1] two.a.test:750
  }
[domain_realm]
  .B.test = B.TEST
[realms]
  B.TEST =
  {
    kdc = "one.b.test"
  }
`

func TestConfig(t *testing.T) {
	dir := filepath.Dir(file(t, "[libdefaults]\npermitted_enctypes = aes256-cts-hmac-sha384-192 camellia256-cts-cmac rc4-hmac"))
	wantError(t, os.WriteFile(filepath.Join(dir, "a.rpmsave"), []byte("[libdefaults]\ndefault_realm = OLD"), 0o600), "")
	t.Setenv("KRB5_CONFIG", file(t, "includedir "+dir+"\n"+siteConfig))
	for c, want := range map[Config]string{
		{}: "A.TEST map[A.TEST:[one.a.test:88 [::1]:88 two.a.test:750] B.TEST:[one.b.test:88]]",
		{Realm: "A.TEST", KDC: "x:750:y:127.0.0.1"}: "A.TEST map[A.TEST:[x:750 y:88 127.0.0.1:88] B.TEST:[one.b.test:88]]",
	} {
		conf, kdcs := must(c.load()), map[string][]string{}
		for _, r := range conf.Realms {
			kdcs[r.Realm] = r.KDC
		}
		d := conf.LibDefaults
		got := fmt.Sprintln(d.DefaultRealm, kdcs, d.Clockskew, d.DefaultTktEnctypeIDs, d.DefaultTGSEnctypeIDs, conf.ResolveRealm("z.b.test"))
		if want += " 1m0s [20 23] [18 20 19] B.TEST\n"; got != want {
			t.Errorf("%+v:\n got %swant %s", c, got, want)
		}
	}
}

// Java 17 reads this file too.
func TestConfigInOtherSpellings(t *testing.T) {
	conf, err := Config{File: file(t, `[libdefaults]
		default_realm = 'A.TEST'
		udp_preference_limit = 65535
		dns_lookup_kdc = off
		[realms]
		A.TEST = {
			kdc = one.a.test, two.a.test
		}
		[domain_realm]
		c.test = C.TEST
		d.test = HOST.TEST
		.d.test = D.TEST`)}.load()
	wantError(t, err, "")
	d := conf.LibDefaults
	got := fmt.Sprintln(d.DefaultRealm, d.UDPPreferenceLimit, d.DNSLookupKDC, conf.Realms[0].KDC,
		conf.ResolveRealm("z.c.test"), conf.ResolveRealm("z.d.test"))
	if want := "A.TEST 32700 false [one.a.test:88 two.a.test:88] C.TEST D.TEST\n"; got != want {
		t.Errorf("got %swant %s", got, want)
	}
}

func TestUnusableConfig(t *testing.T) {
	loop := file(t, "")
	wantError(t, os.WriteFile(loop, []byte("include "+loop), 0o600), "")
	for want, c := range map[string]Config{
		"too deeply":   {File: loop},
		loop + ".gone": {File: loop + ".gone"},
		"set together": {Realm: realm},
		"clockskew":    {File: file(t, "[libdefaults]\nclockskew = much")},
	} {
		_, err := c.load()
		wantError(t, err, want)
	}
}

// FuzzText checks that no krb5.conf and no rules cause a panic.
func FuzzText(f *testing.F) {
	f.Add(siteConfig)
	f.Add(`RULE:[2:$1@$0](.*@R)s/(.)@.*/$1\$/g DEFAULT`)
	f.Fuzz(func(t *testing.T, text string) {
		p := newProfile()
		wantError(t, p.parse(text, func(string, string) error { return nil }), "")
		p.config()
		if rules, err := parseRules(text, "R"); err == nil && must((&Names{rules, true, true}).Identity("a/b@R")) == "" {
			t.Error("empty identity")
		}
	})
}
