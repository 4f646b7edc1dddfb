// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"log/slog"

	"paddock/internal/security/acl"
	"paddock/internal/security/fips"
)

// announceFIPS says what Go's FIPS mode leaves of the schemes. A mechanism or a store that it does not allow
// stops the start. The scheme digest does not, since it is on by default.
func announceFIPS(authority *acl.Authority, log *slog.Logger) {
	on, strict := fips.Mode()
	if !on {
		return
	}
	refused := "nothing"
	if strict {
		refused = "SHA-1, MD5, SASL, JKS files and legacy private key encryption"
	}
	log.Info("Go's FIPS 140-3 mode is on", "strict", strict, "refused", refused)
	if err := authority.DigestRefusal(); err != nil {
		log.Warn("logins of the scheme digest are refused: set DigestAuthenticationProvider.digestAlg=SHA-256, "+
			"and replace the hashes in ACLs and in the configuration", "err", err)
	}
}
