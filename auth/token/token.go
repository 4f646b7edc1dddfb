// SPDX-License-Identifier: Apache-2.0

// Package token is an example of a scheme. A client sends a random token, and gets the names
// that the file token.file lists for it. A line of the file has the SHA-256 hash of a token in
// hex, and a name. An entry of an ACL is a pattern of path.Match, such as "billing/*".
//
// The build tag token compiles it into the program.
package token

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"path"
	"strings"

	"paddock/auth"
)

const fileKey = "token.file"

func init() {
	auth.Register(auth.Provider{Name: "token", Keys: []string{fileKey}, New: load})
}

// scheme has the names for each hash. The duration of a lookup can reveal a part of a hash,
// which does not help to find a random token.
type scheme map[[sha256.Size]byte][]string

func load(settings map[string]string, log *slog.Logger) (auth.Scheme, error) {
	file := settings[fileKey]
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", fileKey, err)
	}
	s := scheme{}
	for i, line := range strings.Split(string(text), "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 {
			continue
		}
		hash, err := hex.DecodeString(fields[0])
		if err != nil || len(hash) != sha256.Size || len(fields) != 2 || strings.ContainsAny(fields[1], `*?[\`) {
			return nil, fmt.Errorf("%s:%d: expected a token's SHA-256 hash in hex, "+
				"followed by a user name without wildcards", file, i+1)
		}
		key := [sha256.Size]byte(hash)
		s[key] = append(s[key], fields[1])
	}
	log.Info("tokens loaded", "count", len(s))
	return s, nil
}

func (scheme) Name() string { return "token" }

func (s scheme) Authenticate(r auth.Request) []string { return s[sha256.Sum256(r.Credentials)] }

func (scheme) Valid(entry string) bool {
	_, err := path.Match(entry, "")
	return entry != "" && err == nil
}

func (scheme) Matches(id, entry string) bool {
	ok, _ := path.Match(entry, id)
	return ok
}
