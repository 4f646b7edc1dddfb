// SPDX-License-Identifier: Apache-2.0

package acl

import (
	"crypto/x509"
	"encoding/hex"
	"net"
	"net/url"
	"regexp"
	"slices"
	"testing"
)

// subjects has what X500Principal.getName of Java 17 returns.
var subjects = []struct{ name, der, want string }{
	{"order", "3025310a300806035504030c0161310a3008060355040a0c0162310b3009060355040613025553", `C=US,O=b,CN=a`},
	{"place", "3024310a300806035504080c0161310a300806035504070c0162310a300806035504090c0163", `STREET=c,L=b,ST=a`},
	{"domain and user", "30263111300f060a0992268993f22c6401191601613111300f060a0992268993f22c6401010c0162", `UID=b,DC=a`},
	{"a type twice", "3018310a3008060355040b0c0161310a3008060355040b0c0162", `OU=b,OU=a`},
	{"two values in a part", "30163114300806035504030c01613008060355040b0c0162", `CN=a+OU=b`},
	{"two values in their stored order", "301831163008060355040b0c0162300a06035504030c03616161", `OU=b+CN=aaa`},
	{"types without a keyword", "30203112301006092a864886f70d0109011603614062310a30080603550405130131",
		`2.5.4.5=#130131,1.2.840.113549.1.9.1=#1603614062`},
	{"escapes", "30173115301306035504030c0c612c4f3d622b3c3e233b225c", `CN=a\,O\=b\+\<\>\#\;\"\\`},
	{"blanks", "30123110300e06035504030c0720206120622020", `CN=\ \ a b\ \ `},
	{"NUL", "300e310c300a06035504030c03610062", `CN=a\00b`},
	{"UTF-8", "30123110300e06035504030c074ac3bc7267656e", `CN=Jürgen`},
	{"NumericString", "300d310b3009060355040312023132", `CN=#12023132`},
	{"empty", "3000", ``},
	// Java 17 reads these two as UTF-8, so different names become one.
	{"T61String", "300d310b3009060355040314024afc", "CN=Jü"},
	{"BMPString", "300f310d300b06035504031e04004a00fc", "CN=Jü"},
}

func TestSubjectName(t *testing.T) {
	for _, tc := range subjects {
		der, _ := hex.DecodeString(tc.der)
		if got, ok := subjectName(der); got != tc.want || !ok || !validX500Name(got) {
			t.Errorf("%s: %q, %v, valid in an ACL: %v; want %q", tc.name, got, ok, validX500Name(got), tc.want)
		}
		if tc.want != "" && !asPrinted.MatchString(tc.want) {
			t.Errorf("%s: %q cannot be an operator", tc.name, tc.want)
		}
	}
}

// FuzzSubjectName: a certificate gives one identity, or none if its subject cannot be read.
func FuzzSubjectName(f *testing.F) {
	for _, tc := range subjects {
		der, _ := hex.DecodeString(tc.der)
		f.Add(der)
	}
	f.Add([]byte{0x30, 5})
	f.Fuzz(func(t *testing.T, der []byte) {
		_, ok := subjectName(der)
		if ids := full(t, nil).WithCertificate(&x509.Certificate{RawSubject: der}, nil); len(ids) > 1 || ok != (len(ids) == 1) {
			t.Errorf("%v, readable: %v", ids, ok)
		}
	})
}

func TestIdentityFromSAN(t *testing.T) {
	der, _ := hex.DecodeString(subjects[0].der)
	subject := subjects[0].want
	cert := &x509.Certificate{RawSubject: der, DNSNames: []string{"a.example", "b.example"}, EmailAddresses: []string{"ops@example.com"},
		URIs: []*url.URL{{Scheme: "spiffe", Host: "example", Path: "/billing"}}, IPAddresses: []net.IP{net.IPv6loopback}}
	for _, tc := range []struct {
		name           string
		kind           int
		match, extract string
		group          int
		want           string
	}{
		{"email", 1, ".*", ".*", 0, "ops@example.com"},
		{"DNS", 2, "^b", ".*", 0, "b.example"},
		{"a group of a URI", 6, "^spiffe:", "example/(.*)", 1, "billing"},
		{"IP", 7, ".*", ".*", 0, "0:0:0:0:0:0:0:1"},
		{"two match", 2, "example", ".*", 0, subject},
		{"none matches", 2, "^c", ".*", 0, subject},
		{"nothing to extract", 1, ".*", "z", 0, subject},
		{"an empty group", 1, ".*", "(z?)ops", 1, subject},
	} {
		a := full(t, func(o *Options) {
			o.X509SAN = &SANRule{tc.kind, regexp.MustCompile(tc.match), regexp.MustCompile(tc.extract), tc.group}
		})
		if got := a.WithCertificate(cert, nil); !slices.Equal(got, []ID{{X509, tc.want}}) {
			t.Errorf("%s: %v, want %s", tc.name, got, tc.want)
		}
	}
}
