// SPDX-License-Identifier: Apache-2.0

package testutil

import (
	"os"
	"regexp"
	"strings"
)

// ConnectionVariable matches the variables that give paddock's commands a server or an identity.
var ConnectionVariable = regexp.MustCompile(`^PADDOCK_(SERVER|TLS|CLIENT|AUTH|SASL|KERBEROS|KEYTAB|PRINCIPAL|JAAS)`)

// UnsetConnectionVariables keeps the commands that tests run away from the developer's cluster. Call it in TestMain.
func UnsetConnectionVariables() {
	for _, pair := range os.Environ() {
		name, _, _ := strings.Cut(pair, "=")
		if ConnectionVariable.MatchString(name) {
			os.Unsetenv(name)
		}
	}
}
