// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"strings"
	"testing"

	"paddock/internal/security/jaas"
	"paddock/internal/sys/textfile"
	"paddock/internal/test/testutil"
)

func TestCredentialFilesAreLimited(t *testing.T) {
	path, errs := testutil.LargeFile(t, "wrong", 33<<20), map[string]error{}
	_, errs["keytab"] = readKeytab(path, anyPrincipal, nil)
	_, _, errs["ticket cache"] = readCache(path, "")
	_, errs["JAAS file"] = jaas.LoadWith(path, nil)
	_, errs["text file"] = textfile.Read(path)
	for name, err := range errs {
		if err == nil || !strings.Contains(err.Error(), path+": is larger than 32 MiB") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
