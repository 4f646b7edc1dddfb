// SPDX-License-Identifier: Apache-2.0

package sasl

import (
	"maps"
	"strings"
	"testing"
)

var users = map[string]string{"bob": "bobsecret", `a"b\c,d`: "x:y", "jürgen": "größe", "иван": "пароль", "empty": ""}

// respond runs an exchange up to the client's response.
func respond(t *testing.T, c Client, s Server) []byte {
	t.Helper()
	token, err := c.Start()
	if token == nil || err != nil {
		t.Fatalf("Start = %v, %v", token, err)
	}
	for _, next := range []func([]byte) ([]byte, error){s.Next, c.Next} {
		if token, err = next(token); err != nil || c.Done() || s.Done() {
			t.Fatalf("error %v, client done %t, server done %t", err, c.Done(), s.Done())
		}
	}
	return token
}

func TestExampleOfRFC2831(t *testing.T) {
	service := Service{"imap", "elwood.innosoft.com"}
	s := &digestServer{service: service, users: map[string]string{"chris": "secret"}, nonce: "OA6MG9tEQGm2hh"}
	c := NewDigestClient(service, "chris", "secret").(*digestClient)
	c.proof.cnonce = "OA6MHXh6VqTrRk"
	response := respond(t, c, s)
	if !strings.Contains(string(response), ",response=d388dad90d4bbd760a152321f2143af7,") {
		t.Errorf("response %s", response)
	}
	if last, err := s.Next(response); string(last) != "rspauth=ea40f60335c427b5527b84dbabcdfffd" {
		t.Errorf("last token %s, %v", last, err)
	}
}

// These responses are from Java's client. The last asks to act as another user, which must
// not change its identity (CVE-2026-100252).
func TestResponsesOfJava(t *testing.T) {
	const common = `,realm="zk-sasl-md5",nonce="n",nc=00000001,digest-uri="zookeeper/zk-sasl-md5",maxbuf=65536,qop=auth`
	for _, row := range []struct{ identity, names, cnonce, response string }{
		{"jürgen", `charset=utf-8,username="jürgen"`, "gwAkuhCrwoRlgBuWT2TZXL8S/hBHKJBBfsYNM4gZ", "f41f109c025ee66fa4e7d2b4380c9fd3"},
		{"jürgen", "username=\"j\xfcrgen\"", "tiugZqJuA2B5HWpGreRcQnI0+eMPLNVDx28HDv6f", "6d9baf581bf54750d61575781a9a4007"},
		{"иван", `charset=utf-8,username="иван"`, "eFJpvoZyFUYaZMPXzFea/zqsOXG/jFNurwclbuh5", "9f14d4e3d67875e43d72b6696d9f6f99"},
		{"bob", `username="bob",authzid="super"`, "2L2PS7z9tBOj1vALX6kwNZWHj/Ukrj/DqXIx49Q/", "68785dc77f4a086f41bfa592e051902d"},
	} {
		s := &digestServer{service: ClientService, users: users, nonce: "n", step: second}
		_, err := s.Next([]byte(row.names + common + ",cnonce=" + quote(row.cnonce) + ",response=" + row.response))
		if err != nil || s.Identity() != row.identity {
			t.Errorf("%q: identity %q, %v", row.names, s.Identity(), err)
		}
	}
}

func TestExchange(t *testing.T) {
	for user, password := range users {
		c, s := NewDigestClient(ClientService, user, password), NewDigestServer(ClientService, users)
		response := respond(t, c, s)
		last, err := s.Next(response)
		if err != nil || !s.Done() || s.Identity() != user {
			t.Fatalf("%s: identity %q, %v", user, s.Identity(), err)
		}
		if more, err := c.Next(last); more != nil || err != nil || !c.Done() {
			t.Errorf("%s: the client ends with %q, %v", user, more, err)
		}
		other := NewDigestServer(ClientService, users)
		other.Next(nil)
		for _, again := range []Server{s, other} {
			if _, err := again.Next(response); err == nil {
				t.Errorf("%s: a replayed response is accepted", user)
			}
		}
	}
}

func TestServerRefuses(t *testing.T) {
	for _, row := range []struct{ name, user, password, old, new, want string }{
		{"wrong password", "bob", "guess", "", "", `wrong password for user "bob"`},
		{"unknown user", "nobody", "", "", "", "unknown user"},
		{"no response", "bob", "bobsecret", "response=", "x=", "wrong password"},
		{"added authzid", "bob", "bobsecret", "qop=", "authzid=super,qop=", "wrong password"},
		{"other realm", "bob", "bobsecret", `realm="`, `realm="x`, "directive realm"},
		{"other service", "bob", "bobsecret", "zookeeper/", "zookeeper-quorum/", "directive digest-uri"},
		{"second use", "bob", "bobsecret", firstUse, "00000002", "directive nc"},
		{"security layer", "bob", "bobsecret", "qop=auth", "qop=auth-conf", "directive qop"},
		{"two users", "bob", "bobsecret", "qop=", "UserName=super,qop=", "malformed"},
		{"open quote", "bob", "bobsecret", "qop=", `qop="`, "malformed"},
		{"too long", "bob", "bobsecret", "qop=", strings.Repeat(" ", maxToken) + "qop=", "too long"},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := NewDigestServer(ClientService, users)
			response := respond(t, NewDigestClient(ClientService, row.user, row.password), s)
			_, err := s.Next([]byte(strings.Replace(string(response), row.old, row.new, 1)))
			if err == nil || !strings.Contains(err.Error(), row.want) {
				t.Errorf("error %v, want %q", err, row.want)
			}
			if _, err := s.Next(response); err == nil || s.Done() || s.Identity() != "" {
				t.Errorf("a second attempt: identity %q, %v", s.Identity(), err)
			}
		})
	}
}

func TestClientRefuses(t *testing.T) {
	const challenge = "nonce=a,algorithm=md5-sess"
	for name, tokens := range map[string][]string{
		"no challenge":   {""},
		"security layer": {challenge + `,qop="auth-int, auth-conf"`},
		"no proof":       {challenge, ""},
		"wrong proof":    {challenge, "rspauth=ea40f60335c427b5527b84dbabcdfffd"},
	} {
		c := NewDigestClient(ClientService, "bob", "bobsecret")
		for i, token := range tokens {
			if _, err := c.Next([]byte(token)); (err != nil) != (i == len(tokens)-1) || c.Done() {
				t.Errorf("%s: token %d: error %v, done %t", name, i, err, c.Done())
			}
		}
	}
}

func FuzzDirectives(f *testing.F) {
	f.Add([]byte(`charset=utf-8, username = "b\"ob",,nc=00000001`))
	f.Fuzz(func(t *testing.T, token []byte) {
		d, err := parseDirectives(token)
		var written []byte
		for name, value := range d {
			written = append(written, name+"="+quote(value)+","...)
		}
		if err != nil || len(written) > maxToken {
			return
		}
		if again, err := parseDirectives(written); err != nil || !maps.Equal(d, again) {
			t.Errorf("%q, written as %q, is read as %q, %v", d, written, again, err)
		}
	})
}
