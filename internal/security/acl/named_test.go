// SPDX-License-Identifier: Apache-2.0

package acl

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const someHash = "D/InIHSb7yEEbrWz8b9l71RjZJU="

var entryTexts = map[string]string{
	"":                                   "[]",
	" ip:10.0.0.0/8 , ip:::a,":           "[{ip 10.0.0.0/8} {ip ::a}]",
	"digest:a:" + someHash:               "[{digest a:" + someHash + "}]",
	"x509:CN=a, O=Shop,ip:::1,x509:CN=b": "[{x509 CN=a,O=Shop} {ip ::1} {x509 CN=b}]",
	`x509:O=Shop\, ip:::1,C=DE`:          `[{x509 O=Shop\, ip:::1,C=DE}]`,
	`x509:O=a\\,ip:::1`:                  `[{x509 O=a\\} {ip ::1}]`,

	"digest:a:hunter2":                "entry 1 must be digest:USER:HASH",
	"digest:a:" + someHash + ":cdrwa": "entry 1 must be digest:USER:HASH",
	"ip:::1,ip:zk1":                   "entry 2 must be ip:ADDRESS",
	"ip:::1 ip:::2":                   "entry 1 must be ip:ADDRESS",
	"x509:backup":                     "entry 1 must be x509:SUBJECT",
	"x509:":                           "entry 1 must be x509:SUBJECT",
	"x509:CN=a:cdrwa":                 "entry 1 must be x509:SUBJECT",
	"x509:CN = a":                     "entry 1 must spell the subject",
	"x509:CN=a,o=b":                   "entry 1 must spell the subject",
	"x509:emailAddress=a@b,CN=a":      "entry 1 must spell the subject",
	`x509:O="Shop Inc."`:              "entry 1 must spell the subject",
	"x509:CN=a,10.0.0.5":              "entry 2 must begin with",
	"world:anyone":                    "entry 1 must begin with",
	"sasl:bob":                        "entry 1 must begin with",
}

func TestParseEntries(t *testing.T) {
	a, _ := New(Options{DigestEnabled: true})
	for text, want := range entryTexts {
		entries, err := a.ParseEntries(text)
		got := fmt.Sprint(entries)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) || (entries == nil) == (err == nil) {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func FuzzParseEntries(f *testing.F) {
	for text := range entryTexts {
		f.Add(text)
	}
	a, _ := New(Options{DigestEnabled: true, SkipACL: true, Providers: Providers{X509: true}})
	f.Fuzz(func(t *testing.T, text string) {
		entries, _ := a.ParseEntries(text)
		if a.Among(entries, nil) {
			t.Errorf("%q takes in a caller without an identity", text)
		}
		if slices.ContainsFunc(entries, func(e ID) bool { return e.Scheme != IP && !a.Among(entries, []ID{e}) }) {
			t.Errorf("an entry of %q does not match itself", text)
		}
	})
}
