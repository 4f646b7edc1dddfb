// SPDX-License-Identifier: Apache-2.0

package image

import (
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf16"

	"paddock/internal/security/acl"
	"paddock/internal/security/fips"
)

// user is an entry of two lists in variables. Their names and their form are those of bitnami's image,
// so that its Secrets still fit.
type user struct{ name, password string }

// usersOf returns the users of the variables prefix+"USERS" and prefix+"PASSWORDS".
func usersOf(env func(string) string, prefix string) (users []user, err error) {
	names, passwords := split(env(prefix+"USERS")), split(env(prefix+"PASSWORDS"))
	if len(names) != len(passwords) {
		return nil, fmt.Errorf("%sUSERS has %d entries, and %[1]sPASSWORDS has %[3]d: each user needs one password", prefix, len(names), len(passwords))
	}
	for i, name := range names {
		users = append(users, user{name, passwords[i]})
	}
	return users, nil
}

// escape returns s as a key or a value of Java's properties.
func escape(s string) string {
	var b strings.Builder
	for _, c := range utf16.Encode([]rune(s)) {
		if c <= ' ' || c > '~' || strings.ContainsRune(`\=:`, rune(c)) {
			fmt.Fprintf(&b, `\u%04x`, c)
		} else {
			b.WriteByte(byte(c))
		}
	}
	return b.String()
}

// quorumLogins returns a JAAS file for SASL between servers, or "" if the variables name no user.
func quorumLogins(env func(string) string) (string, error) {
	users, err := usersOf(env, "ZOO_QUORUM_SERVER_")
	own := user{env("ZOO_QUORUM_LEARNER_USER"), strings.TrimSpace(env("ZOO_QUORUM_LEARNER_PASSWORD"))}
	switch {
	case err != nil || users == nil && own == user{}:
		return "", err
	case users == nil || own.name == "" || own.password == "":
		return "", errors.New("SASL between servers needs all of ZOO_QUORUM_SERVER_USERS, ZOO_QUORUM_LEARNER_USER and ZOO_QUORUM_LEARNER_PASSWORD")
	}
	text := "QuorumServer" + module
	for _, u := range users {
		text += "\n  " + quote("user_"+u.name) + "=" + quote(u.password)
	}
	return text + ";\n};\n" + own.section("QuorumLearner"), nil
}

const module = " {\n  org.apache.zookeeper.server.auth.DigestLoginModule required"

// section returns a section of a JAAS file with which u logs in.
func (u user) section(name string) string {
	return name + module + "\n  username=" + quote(u.name) + " password=" + quote(u.password) + ";\n};\n"
}

func quote(s string) string { return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"` }

var digestAlg = regexp.MustCompile(`DigestAuthenticationProvider\.digestAlg=([\w/-]+)`)

// withOperator adds the user "operator" to admin.operators in the lines of a zoo.cfg. A deployment has
// only the password in a Secret, and cannot compute the hash.
func withOperator(lines string, env func(string) string) (string, error) {
	password := strings.TrimSpace(env("ZOO_OPERATOR_PASSWORD"))
	if password == "" {
		return lines, nil
	}
	if strings.ContainsFunc(password, unicode.IsSpace) {
		return "", errors.New("ZOO_OPERATOR_PASSWORD contains a blank, which the admin server cannot take")
	}
	name := "SHA1"
	for _, m := range digestAlg.FindAllStringSubmatch(env("SERVER_JVMFLAGS")+" "+env("JVMFLAGS")+" "+lines, -1) {
		name = m[1]
	}
	alg, err := acl.DigestAlg(name)
	if err != nil {
		return lines, nil // the server reports it
	}
	if err := fips.CheckHash(alg); err != nil {
		return "", fmt.Errorf("ZOO_OPERATOR_PASSWORD: %w: "+
			"add DigestAuthenticationProvider.digestAlg=SHA-256 to ZOO_CFG_EXTRA", err)
	}
	h := alg.New()
	h.Write([]byte("operator:" + password))
	const key = "\nadmin.operators="
	entry := key + "digest:operator:" + base64.StdEncoding.EncodeToString(h.Sum(nil))
	if !strings.Contains(lines, key) {
		return lines + entry[1:] + "\n", nil
	}
	return strings.NewReplacer(key+"\n", entry+"\n", key, entry+",").Replace(lines), nil
}
