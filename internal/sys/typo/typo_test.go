// SPDX-License-Identifier: Apache-2.0

package typo

import (
	"strings"
	"testing"
)

func TestNearest(t *testing.T) {
	names := strings.Fields("create delete deleteall get getAcl history ls set --data-dir -R -s")
	for word, want := range map[string]string{
		"lss": "ls", "sl": "ls", "gte": "get", "GETACL": "getAcl", "craete": "create", "delete-all": "deleteall",
		"delet": "delete", "hist": "history", "histroi": "", "hystori": "history", "setData": "set",
		"--datadir": "--data-dir", "--data": "--data-dir", "-r": "-R", "-z": "", "foo": "", "nosuch": "", "": "",
	} {
		if got := Nearest(word, names); got != want {
			t.Errorf("%q: %q, want %q", word, got, want)
		}
	}
}

func TestMisspelled(t *testing.T) {
	names := []string{"tickTime", "acl.subtrees", "ocsp"}
	for word, want := range map[string]string{
		"TICKTIME": "tickTime", "tickTme": "tickTime", "acl.subtre": "acl.subtrees",
		"tikTme": "", "acl.sub": "", "acl.subtrees.extra": "", "ocs": "",
	} {
		if got := Misspelled(word, names); got != want {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}
