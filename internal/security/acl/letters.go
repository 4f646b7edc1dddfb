// SPDX-License-Identifier: Apache-2.0

package acl

import "paddock/proto"

var permBits = map[rune]int32{'c': proto.PermCreate, 'd': proto.PermDelete, 'r': proto.PermRead, 'w': proto.PermWrite, 'a': proto.PermAdmin}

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

// EntryText returns e in the form that zkCli's setAcl takes, such as world:anyone:cdrwa.
func EntryText(e proto.ACL) string { return e.Scheme + ":" + e.ID + ":" + PermLetters(e.Perms) }
