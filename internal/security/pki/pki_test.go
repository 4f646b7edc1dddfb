// SPDX-License-Identifier: Apache-2.0

package pki

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"paddock/internal/sys/userdir"
)

const year = 365 * 24 * time.Hour

var now = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func request(role Role, subjects ...string) Request {
	return Request{Role: role, Dir: "pki", Subjects: subjects, ValidFor: year}
}

func renewal(role Role, subjects ...string) Request {
	r := request(role, subjects...)
	r.Renew = true
	return r
}

// populate issues the server zk1 and the client shop in a new working directory.
func populate(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, r := range []Request{request(Server, "zk1,zk.example.com,192.0.2.1,2001:db8::1"), request(Client, "shop")} {
		_, err := Issue(r, now)
		must(t, err)
	}
}

// contents returns every file and directory below the working directory.
func contents(t *testing.T) map[string]string {
	all := map[string]string{}
	must(t, filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		data, _ := os.ReadFile(path)
		all[filepath.ToSlash(path)] = string(data)
		return err
	}))
	return all
}

func leaf(t *testing.T, name string) *x509.Certificate {
	pair, err := tls.LoadX509KeyPair("pki/"+name+".pem", "pki/"+name+".pem")
	must(t, err)
	return pair.Leaf
}

// checkIssued checks the certificates of populate, which were last issued at the given time.
func checkIssued(t *testing.T, issued time.Time) {
	for _, tt := range []struct {
		name, host string
		ca         Role
		usage      x509.ExtKeyUsage
		valid      bool
	}{
		{"zk1", "zk1", Server, x509.ExtKeyUsageServerAuth, true},
		{"zk1", "zk.example.com", Server, x509.ExtKeyUsageServerAuth, true},
		{"zk1", "192.0.2.1", Server, x509.ExtKeyUsageClientAuth, true},
		{"zk1", "2001:db8::1", Server, x509.ExtKeyUsageClientAuth, true},
		{"zk1", "localhost", Server, x509.ExtKeyUsageServerAuth, false},
		{"zk1", "", Client, x509.ExtKeyUsageClientAuth, false},
		{"shop", "", Client, x509.ExtKeyUsageClientAuth, true},
		{"shop", "", Client, x509.ExtKeyUsageServerAuth, false},
		{"shop", "", Server, x509.ExtKeyUsageClientAuth, false},
	} {
		ca, err := tls.LoadX509KeyPair("pki/"+string(tt.ca)+"-ca.pem", "pki/"+string(tt.ca)+"-ca.key")
		must(t, err)
		roots := x509.NewCertPool()
		roots.AddCert(ca.Leaf)
		cert := leaf(t, tt.name)
		_, err = cert.Verify(x509.VerifyOptions{
			Roots: roots, DNSName: tt.host, KeyUsages: []x509.ExtKeyUsage{tt.usage}, CurrentTime: issued.Add(-time.Minute),
		})
		if (err == nil) != tt.valid {
			t.Errorf("%+v: %v", tt, err)
		}
		if cert.IsCA || cert.Subject.String() != "CN="+tt.name {
			t.Errorf("%s has the subject %s, and IsCA is %t", tt.name, cert.Subject, cert.IsCA)
		}
		if !cert.NotAfter.Equal(issued.Add(year)) || ca.Leaf.NotAfter.Year() != 2040 {
			t.Errorf("%s expires at %v, and the CA at %v", tt.name, cert.NotAfter, ca.Leaf.NotAfter)
		}
	}
	for path, data := range contents(t) {
		info, err := os.Stat(path)
		must(t, err)
		if strings.Contains(data, "PRIVATE KEY") && info.Mode() != 0o600 && runtime.GOOS != "windows" {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
	}
}

func TestIssue(t *testing.T) {
	populate(t)
	checkIssued(t, now)
}

func TestRenewExpiredCertificates(t *testing.T) {
	populate(t)
	before, oldKey := contents(t), leaf(t, "zk1").RawSubjectPublicKeyInfo
	must(t, os.Link("pki/zk1.pem", "reader"))
	later := now.Add(2 * year)
	for _, r := range []Request{renewal(Server, "zk1"), renewal(Client, "shop")} {
		_, err := Issue(r, later)
		must(t, err)
	}
	checkIssued(t, later)
	if bytes.Equal(oldKey, leaf(t, "zk1").RawSubjectPublicKeyInfo) {
		t.Error("the key was reused")
	}
	after := contents(t)
	if after["reader"] != before["pki/zk1.pem"] {
		t.Error("the file was rewritten in place")
	}
	for _, path := range []string{"reader", "pki/zk1.pem", "pki/shop.pem"} {
		before[path] = after[path]
	}
	if !maps.Equal(before, after) {
		t.Error("other files have changed")
	}
}

func TestRenewAllOfARole(t *testing.T) {
	populate(t)
	_, err := Issue(request(Server, "2001:db8::2", "pods,*.zk.svc"), now)
	must(t, err)
	must(t, os.WriteFile("pki/both-cas.pem", []byte(contents(t)["pki/server-ca.pem"]), 0o600))
	later := now.Add(2 * year)
	for role, want := range map[Role]string{Server: "2001_db8__2.pem pods.pem zk1.pem", Client: "shop.pem"} {
		files, err := Issue(renewal(role), later)
		must(t, err)
		var names []string
		for _, f := range files {
			names = append(names, filepath.Base(f.Path))
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("renewed %s, want %s", got, want)
		}
	}
	checkIssued(t, later)
	must(t, leaf(t, "pods").VerifyHostname("pod-0.zk.svc"))
	must(t, leaf(t, "2001_db8__2").VerifyHostname("2001:db8::2"))
}

func TestRenewFilesWithAByteOrderMark(t *testing.T) {
	populate(t)
	for _, file := range []string{"pki/client-ca.pem", "pki/client-ca.key", "pki/shop.pem"} {
		must(t, os.WriteFile(file, []byte("\ufeff"+contents(t)[file]), 0o600))
	}
	later := now.Add(year / 2)
	_, err := Issue(renewal(Client), later)
	must(t, err)
	if expires := leaf(t, "shop").NotAfter; !expires.Equal(later.Add(year)) {
		t.Errorf("it expires at %v", expires)
	}
}

func TestRenewKeepsTheOwner(t *testing.T) {
	populate(t)
	if os.Geteuid() != 0 || os.Chown("pki", 1234, 1234) != nil {
		t.Skip("needs root")
	}
	for _, owner := range []userdir.User{{}, {UID: 1234, GID: 1234}, {UID: 2345, GID: 3456}} {
		must(t, os.Chown("pki/shop.pem", owner.UID, owner.GID))
		_, err := Issue(renewal(Client, "shop"), now)
		must(t, err)
		if got := userdir.Owner("pki/shop.pem"); got != owner {
			t.Errorf("the owner changed from %v to %v", owner, got)
		}
	}
}

func TestBadRequestsWriteNothing(t *testing.T) {
	lasting := func(d time.Duration) Request {
		r := request(Client, "new")
		r.ValidFor = d
		return r
	}
	type files = map[string]string
	empty := files{".": ""}
	for name, tt := range map[string]struct {
		request Request
		changes files // new contents, or the name of the file to copy; "" removes the file
		want    string
	}{
		"path as a client":     {request(Client, "new", "../up"), empty, "invalid client name"},
		"path as a host":       {request(Server, "new", "a/../../up"), empty, "invalid hostname"},
		"subject as a client":  {request(Client, "shop,O=x"), empty, "invalid client name"},
		"empty client":         {request(Client, ""), empty, "invalid client name"},
		"trailing comma":       {request(Server, "zk1,"), empty, "invalid hostname"},
		"port":                 {request(Server, "zk1:2181"), empty, "invalid hostname"},
		"mistyped address":     {request(Server, "zk1,10.0.0.256"), empty, "invalid hostname"},
		"wildcard address":     {request(Server, "zk1,0.0.0.0"), empty, "invalid hostname"},
		"first wildcard":       {request(Server, "*.example.com"), empty, "as in zk1,*.example.com"},
		"inner wildcard":       {request(Server, "zk1,a.*.com"), empty, "invalid hostname"},
		"bare wildcard":        {request(Server, "zk1,*"), empty, "invalid hostname"},
		"numeric wildcard":     {request(Server, "zk1,*.0.2.1"), empty, "invalid hostname"},
		"long hostname":        {request(Server, strings.Repeat("a.", 33)+"com"), empty, "put a short name first"},
		"long name":            {request(Client, strings.Repeat("a", 65)), empty, "too long"},
		"name of a CA":         {request(Client, "Server-CA"), empty, "reserved"},
		"duplicate":            {request(Server, "a", "A,b"), empty, "twice"},
		"no validity":          {lasting(0), empty, "must be positive"},
		"outlives a new CA":    {lasting(11 * year), empty, "valid only until"},
		"outlives the CA":      {lasting(11 * year), nil, "a shorter --valid-for, or replace the CAs"},
		"existing file":        {request(Client, "new", "zk1"), nil, "already exists"},
		"CA without its key":   {request(Client, "new"), files{"client-ca.key": ""}, "client-ca.key"},
		"key without its CA":   {request(Client, "new"), files{"client-ca.pem": ""}, "client-ca.pem"},
		"only the other CA":    {request(Client, "new"), files{"client-ca.pem": "", "client-ca.key": ""}, "client-ca.pem"},
		"wrong CA key":         {request(Client, "new"), files{"client-ca.key": "server-ca.key"}, "does not match"},
		"renew without a CA":   {renewal(Client, "shop"), empty, "client-ca.pem"},
		"renew a CA":           {renewal(Client, "client-ca"), nil, "reserved"},
		"renew a missing file": {renewal(Client, "shop", "new"), nil, "cannot renew"},
		"renew garbage":        {renewal(Client, "shop"), files{"shop.pem": "text"}, "cannot renew"},
		"renew another role":   {renewal(Server, "shop"), nil, "not issued by the server CA"},
		"renew all, garbage":   {renewal(Client), files{"zz.pem": "text"}, "zz.pem: it has no certificate"},
		"renew all, a copy":    {renewal(Server), files{"zk1 copy.pem": "zk1.pem"}, "zk1 copy.pem: its name is invalid"},
		"unexpanded tilde":     {Request{Role: Client, Dir: "~/pki", Subjects: []string{"a"}, ValidFor: year}, nil, "$HOME"},
		"renew all, none":      {renewal(Client), files{"shop.pem": ""}, "no client certificates"},
		"renew all, other CA": {
			renewal(Client), files{"client-ca.pem": "server-ca.pem", "client-ca.key": "server-ca.key"}, "not issued by",
		},
		"renew other names": {renewal(Server, "zk1,192.0.2.9"), nil, "keeps the names"},
		"key store as a CA": {
			request(Client, "new"), files{"client-ca.key": "shop.pem", "client-ca.pem": "shop.pem"}, "not a CA",
		},
	} {
		t.Run(name, func(t *testing.T) {
			populate(t)
			for file, data := range tt.changes {
				path := filepath.Join("pki", file)
				must(t, os.RemoveAll(path))
				if data != "" {
					must(t, os.WriteFile(path, []byte(cmp.Or(contents(t)["pki/"+data], data)), 0o600))
				}
			}
			before := contents(t)
			_, err := Issue(tt.request, now)
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
			if !maps.Equal(before, contents(t)) {
				t.Error("files have changed")
			}
		})
	}
}
