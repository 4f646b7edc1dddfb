// SPDX-License-Identifier: Apache-2.0

// Package output prints the values that the tools in ops return, as text or as JSON. Scripts read
// these formats, so they only gain fields.
package output
