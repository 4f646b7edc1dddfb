// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestLimitRules(t *testing.T) {
	for text, want := range map[string]string{
		"path:/billing writes=500 bytes=5M":            "path|/billing|writes=500 bytes=5M",
		"path:/billing,writes=500,bytes=1024kb":        "path|/billing|writes=500 bytes=1M",
		`path:"/my app, too" bytes=1000`:               "path|/my app, too|bytes=1000",
		"path:/billing/** writes=10":                   "path|/billing|writes=10",
		"path:/*":                                      "path|/|",
		"path:/":                                       "path|/|",
		"ip:10.2.0.0/16 connections=200, requests=20":  "ip|10.2.0.0/16|requests=20 connections=200",
		"ip:2001:db8::/32":                             "ip|2001:db8::/32|",
		"sasl:reports/host@EXAMPLE.COM connections=0":  "sasl|reports/host@EXAMPLE.COM|connections=0",
		"digest:ann writes=1":                          "digest|ann|writes=1",
		"x509:CN=app,O=Shop,requests=5":                "x509|CN=app,O=Shop|requests=5",
		`x509:"CN=Billing App,O=Shop" connections=100`: "x509|CN=Billing App,O=Shop|connections=100",
	} {
		c, _, err := load(t, "limit.token-service="+text, nil)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		r := c.Limits[0]
		if got := r.Who.Scheme + "|" + r.Who.ID + "|" + r.Figures(); got != want || r.Name != "token-service" {
			t.Errorf("%s is the rule %s: %s, want %s", text, r.Name, got, want)
		}
		if got := c.setting("limit.token-service"); got.Value != text || !got.Changeable {
			t.Errorf("%s is shown as %+v", text, got)
		}
	}
}

func TestWrongLimitRules(t *testing.T) {
	for line, want := range map[string]string{
		"limit.a=":                          "must begin with path:",
		"limit.a=/billing writes=5":         "must begin with path:",
		"limit.a=world:anyone":              "must begin with path:",
		"limit.a.writes=path:/a":            "the name must be",
		"limit.a=path: /a":                  `"/a" is not one of`,
		"limit.a=sasl:":                     "nothing follows the colon",
		"limit.a=path:billing":              "must start with /",
		"limit.a=path:/billing/":            "must not end with /",
		"limit.a=path:/my app":              "needs quotes",
		`limit.a=path:"/my app`:             "lacks a closing quote",
		"limit.a=path:/a write=5":           `"write" is not one of`,
		"limit.a=path:/a,Writes=5":          `"Writes" is not one of`,
		"limit.a=path:/a writes 5":          "writes must be a whole number",
		"limit.a=path:/a writes=0":          "above 0",
		"limit.a=path:/a requests=-1":       "above 0",
		"limit.a=path:/a requests=5k":       "whole number",
		"limit.a=path:/a bytes=0":           "above 0",
		"limit.a=path:/a bytes=5T":          "K, M or G",
		"limit.a=path:/a writes=1 writes=2": "twice",
		"limit.a=path:/a connections=1":     "not with a path",
		"limit.a=ip:1.2.3.4 connections=-1": "0 or more",
		"limit.a=ip:host.example.com":       "ip:ADDRESS/BITS",
		"limit.a=ip:10.0.0.1:4242":          "ip:ADDRESS/BITS",
		"limit.a=digest:ann:hash":           "without a password",
		"limit.a=x509:cn=app":               "as whoami",
	} {
		key, _, _ := strings.Cut(line, "=")
		_, _, err := load(t, line, nil)
		for _, part := range []string{"zoo.cfg:2: " + key, want, exampleRules} {
			if !strings.Contains(fmt.Sprint(err), part) {
				t.Errorf("%s: %v\nlacks %q", line, err, part)
			}
		}
	}
}

// A shell and ZOO_CFG_EXTRA both split a rule at its spaces.
func TestFigureWithoutItsRule(t *testing.T) {
	c, _, err := load(t, "limit.a=path:/a\nwrites=5", nil)
	if err != nil || !strings.Contains(fmt.Sprint(c.Warnings), "a limit must be one value") {
		t.Fatalf("%v, %q", err, c.Warnings)
	}
	_, err = c.Changed(map[string]*string{"limit.b": new("path:/b"), "writes": new("5")}, Origin{})
	if !strings.Contains(fmt.Sprint(err), "a limit must be one value") {
		t.Error(err)
	}
}

func TestLimitWithWrongSeparator(t *testing.T) {
	for rule, want := range map[string]bool{
		"path:/billing;writes=10":  true,
		"path:/billing; writes=10": true,
		"sasl:ann:connections=1":   true,
		"path:/billing,writes=10":  false,
		"path:/a;b writes=10":      false,
		"x509:CN=ann,O=shop":       false,
	} {
		c, _, err := load(t, "limit.billing="+rule, nil)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(fmt.Sprint(c.Warnings), "limit.billing applies only to") != want {
			t.Errorf("%s: the warnings are %q", rule, c.Warnings)
		}
	}
}

func TestChangedLimitRules(t *testing.T) {
	start, _, err := load(t, "limit.file=path:/a writes=5", nil)
	if err != nil {
		t.Fatal(err)
	}
	set, err := start.Changed(map[string]*string{"limit.file": new("path:/a"), "limit.added": new("ip:10.0.0.1")}, Origin{})
	if err != nil || len(set.Limits) != 2 || set.Limits[1].Writes != 0 || !set.ChangedSinceStart("limit.file") {
		t.Fatalf("%v, %+v", err, set)
	}
	reset, err := set.Changed(map[string]*string{"limit.file": nil, "limit.added": nil}, Origin{})
	if err != nil || !slices.Equal(reset.Limits, start.Limits) || start.Limits[0].Writes != 5 || reset.ChangedSinceStart("limit.file") {
		t.Fatalf("%v, %+v", err, reset)
	}
}

func FuzzParseLimit(f *testing.F) {
	f.Add(`x509:"CN=a b" requests=1,bytes=5M connections=0`)
	f.Fuzz(func(t *testing.T, text string) {
		rule, err := ParseLimit("a", text)
		if err != nil {
			return
		}
		again, err := ParseLimit("a", rule.Who.Scheme+`:"`+rule.Who.ID+`" `+rule.Figures())
		if err != nil || again != rule {
			t.Errorf("%+v is read back as %+v, %v", rule, again, err)
		}
	})
}
