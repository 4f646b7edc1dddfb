// SPDX-License-Identifier: Apache-2.0

package subtree

import "paddock/zk"

var permBits = map[rune]int32{'c': zk.PermCreate, 'd': zk.PermDelete, 'r': zk.PermRead, 'w': zk.PermWrite, 'a': zk.PermAdmin}

// PermBit returns the permission for one of zkCli's letters, or 0.
func PermBit(letter rune) int32 { return permBits[letter] }

// PermLetters formats permissions as zkCli does.
func PermLetters(perms int32) string {
	var letters []rune
	for _, letter := range "cdrwa" {
		if perms&permBits[letter] != 0 {
			letters = append(letters, letter)
		}
	}
	return string(letters)
}
