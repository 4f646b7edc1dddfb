// SPDX-License-Identifier: Apache-2.0

package sasl

import (
	"errors"
	"strings"
)

// maxToken is the bound of RFC 2831 on a response, in bytes. A challenge is shorter.
const maxToken = 4096

const space = " \t\r\n"

var errSyntax = errors.New("DIGEST-MD5: the token is malformed")

// parseDirectives reads a list such as `realm="a",nc=1`. The names are returned in lower case.
// No name may occur twice: a ZooKeeper server has one realm.
func parseDirectives(token []byte) (map[string]string, error) {
	if len(token) > maxToken {
		return nil, errors.New("DIGEST-MD5: the token is too long")
	}
	all := map[string]string{}
	for rest := string(token); ; {
		if rest = strings.TrimLeft(rest, space+","); rest == "" {
			return all, nil
		}
		name, after, ok := strings.Cut(rest, "=")
		name = strings.ToLower(strings.TrimRight(name, space))
		if _, twice := all[name]; !ok || twice || name == "" || strings.ContainsAny(name, space+`,"`) {
			return nil, errSyntax
		}
		all[name], rest, ok = cutValue(strings.TrimLeft(after, space))
		if rest = strings.TrimLeft(rest, space); !ok || rest != "" && rest[0] != ',' {
			return nil, errSyntax
		}
	}
}

// cutValue removes a word or a quoted string from the start of s.
func cutValue(s string) (value, rest string, ok bool) {
	if !strings.HasPrefix(s, `"`) {
		end := strings.IndexAny(s, space+",")
		if end < 0 {
			end = len(s)
		}
		return s[:end], s[end:], true
	}
	var b strings.Builder
	for i := 1; i < len(s); i++ {
		if s[i] == '"' {
			return b.String(), s[i+1:], true
		}
		if s[i] == '\\' && i+1 < len(s) {
			i++
		}
		b.WriteByte(s[i])
	}
	return "", "", false
}

var escaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func quote(s string) string { return `"` + escaper.Replace(s) + `"` }
