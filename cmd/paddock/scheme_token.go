// SPDX-License-Identifier: Apache-2.0

//go:build token

package main

// A file like this one compiles a scheme into the program (docs/security/schemes.md).
import _ "paddock/auth/token"
