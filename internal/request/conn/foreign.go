// SPDX-License-Identifier: Apache-2.0

package conn

import "bytes"

// foreign names the other protocol that a peer's first bytes belong to. It
// returns "" if they may be ZooKeeper's.
func foreign(b []byte) string {
	for _, m := range []string{"GET ", "POST", "HEAD", "PUT ", "OPTI", "DELE", "PRI "} {
		if bytes.HasPrefix(b, []byte(m)) {
			return "speaks HTTP: this is the client port of a ZooKeeper server"
		}
	}
	switch {
	case isTLS(b):
		return "speaks TLS: this port is not encrypted"
	case bytes.HasPrefix(b, []byte("SSH-")):
		return "speaks SSH: this is the client port of a ZooKeeper server"
	}
	return ""
}

// isTLS reports whether b begins a TLS handshake. As a frame's length, these
// bytes would be more than 350 MiB.
func isTLS(b []byte) bool { return len(b) >= 3 && b[0] == 0x16 && b[1] == 3 && b[2] <= 4 }

// fourLetter holds the known words. Any other four bytes are a frame's length.
var fourLetter = map[string]bool{
	"conf": true, "cons": true, "crst": true, "dirs": true, "dump": true, "envi": true, "gtmk": true, "ruok": true, "stmk": true,
	"srst": true, "srvr": true, "stat": true, "wchc": true, "wchp": true, "wchs": true, "mntr": true, "isro": true, "hash": true,
	"diag": true, "hand": true, "link": true, "lnge": true, "redy": true, "tops": true, // paddock's own
	"\xff\xf4\xff\xfd": true, // telnet's interrupt
}

// IsFourLetter reports whether the first four bytes of a connection are a word
// rather than a length.
func IsFourLetter(word string) bool { return fourLetter[word] }
