// SPDX-License-Identifier: Apache-2.0

// Package fips says what Go's FIPS 140-3 mode allows (docs/security/security.md#fips-140-3).
//
// The mode is fixed when the process starts. Its strict form, GODEBUG=fips140=only, panics at the use of an
// algorithm that is not approved. So a server asks here while it loads its settings, and no client reaches such a use.
package fips

import (
	"crypto"
	"crypto/fips140"
	"fmt"
	"strings"
)

var strict = fips140.Enforced()

// Mode reports whether the mode is on, and whether it is strict.
func Mode() (on, isStrict bool) { return fips140.Enabled(), strict }

// Refuse returns an error in the strict mode, and otherwise nil. what names something that is not approved.
func Refuse(what string) error {
	if !strict {
		return nil
	}
	return fmt.Errorf("the strict FIPS 140-3 mode does not allow %s", what)
}

// CheckHash returns an error if the mode does not allow h.
func CheckHash(h crypto.Hash) error {
	if h == crypto.SHA1 || h == crypto.MD5 {
		return Refuse(h.String())
	}
	return nil
}

// Catch calls f, and returns a panic of the strict mode as an error.
// It is for files and answers that name their own algorithms.
func Catch(f func() error) (err error) {
	defer func() {
		switch cause := recover(); {
		case cause == nil:
		case strict && strings.Contains(fmt.Sprint(cause), "FIPS 140"):
			err = Refuse(fmt.Sprintf("one of its algorithms (%v)", cause))
		default:
			panic(cause)
		}
	}()
	return f()
}

// Checksum calls f, whose hashes only name or check data, and protect nothing. The strict mode lets those pass.
func Checksum(f func()) { fips140.WithoutEnforcement(f) }
