// SPDX-License-Identifier: Apache-2.0

package config

import (
	"slices"
	"strings"
)

// noteSecret records the file of a setting that is a secret. It counts even if it is misspelt or overridden.
func (l *loader) noteSecret(key, value string, o Origin) {
	if key == operatorsKey && !strings.Contains(value, "digest:") {
		return // addresses and subjects are no secrets
	}
	inFile := o.Line > 0
	if inFile && value != "" && IsSecret(key) && !isProviderKey(key) && !slices.Contains(l.cfg.SecretFiles, o.File) {
		l.cfg.SecretFiles = append(l.cfg.SecretFiles, o.File)
	}
}
