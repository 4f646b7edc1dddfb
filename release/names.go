// SPDX-License-Identifier: Apache-2.0

package main

// The project's public names, which rename.sh sets. Packages omit an empty home page.
const (
	imageName = "paddock"
	homePage  = ""
)
