// SPDX-License-Identifier: Apache-2.0

package past

import (
	"testing"

	"paddock/internal/observe/audit"
)

func TestWhoHasClient(t *testing.T) {
	author := Author{Client: audit.Client{User: "digest:ann,x509:CN=ci,O=shop", Address: "10.0.0.7:4711,[::1]:80"}}
	for name, c := range map[string]struct {
		who  Who
		want bool
	}{
		"anyone":                  {Who{}, true},
		"with the scheme":         {Who{Users: []string{"digest:ann"}}, true},
		"without the scheme":      {Who{Users: []string{"bob", "ann"}}, true},
		"another scheme":          {Who{Users: []string{"sasl:ann"}}, false},
		"a prefix":                {Who{Users: []string{"an"}}, false},
		"a certificate":           {Who{Users: []string{"CN=ci,O=shop"}}, true},
		"a part of a certificate": {Who{Users: []string{"CN=ci", "O=shop"}}, false},
		"an address":              {Who{Addresses: []string{"10.0.0.7"}}, true},
		"another spelling":        {Who{Addresses: []string{"0:0:0:0:0:0:0:1"}}, true},
		"another port":            {Who{Addresses: []string{"10.0.0.7:1"}}, false},
		"both":                    {Who{Users: []string{"ann"}, Addresses: []string{"10.0.0.7:4711"}}, true},
		"only the user":           {Who{Users: []string{"ann"}, Addresses: []string{"10.0.0.70"}}, false},
	} {
		if got := c.who.HasClient(author); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if got := author.Hosts(); got != "10.0.0.7,::1" {
		t.Errorf("the hosts are %q", got)
	}
}

func TestIsUserBesideTheMarkOfASuperuser(t *testing.T) {
	for _, users := range []string{"x509:CN=admin,O=shop,super", "super,x509:CN=admin,O=shop",
		"x509:CN=admin,O=shop,super,digest:ann"} {
		if a := (Author{Client: audit.Client{User: users}}); !a.IsUser("CN=admin,O=shop") || a.IsUser("CN=admin") {
			t.Errorf("%s is misread", users)
		}
	}
}

func TestWhoRefusesBadValues(t *testing.T) {
	var w Who
	for name, err := range map[string]error{
		"session": w.SetSession("0x1,"), "user": w.AddUser(""), "address": w.AddAddress("zk1"),
	} {
		if err == nil {
			t.Errorf("a bad %s is accepted", name)
		}
	}
}
