// SPDX-License-Identifier: Apache-2.0

// Package jaas reads the login configuration files of Java programs:
//
//	Server {
//	    org.apache.zookeeper.server.auth.DigestLoginModule required
//	    user_bob="secret";
//	};
//
// The files hold passwords, so an error names a line and never quotes it.
package jaas

import (
	"fmt"
	"net/url"
	"strings"

	"paddock/internal/sys/textfile"
)

// File holds the entries of each section.
type File map[string][]Entry

// Entry is one login module of a section.
type Entry struct {
	Module  string // the name of a Java class
	Flag    string // required, requisite, sufficient or optional
	Options map[string]string
}

// LoadWith reads a file. The path is a value of java.security.auth.login.config; see Path.
// Options may refer to the system properties as ${name}.
// The properties user.home, user.name, user.dir, java.io.tmpdir and file.separator have defaults.
func LoadWith(path string, properties map[string]string) (File, error) {
	path = Path(path)
	text, err := textfile.ReadRaw(path)
	if err != nil {
		return nil, fmt.Errorf("JAAS file: %w", err)
	}
	if err := textfile.Check(text); err != nil {
		return nil, fmt.Errorf("JAAS file %s: %w", path, err)
	}
	f, err := parse(string(text), properties)
	if err != nil {
		return nil, fmt.Errorf("JAAS file %s: %w", path, err)
	}
	return f, nil
}

// Path returns the file that a value of java.security.auth.login.config names.
// Java accepts a file: URL, and an = before either form.
func Path(value string) string {
	value = strings.TrimPrefix(value, "=")
	if u, err := url.Parse(value); err == nil && u.Scheme == "file" {
		return u.Path + u.Opaque // a relative path is opaque
	}
	return value
}

// Kerberos returns the first entry of a section that logs in with Kerberos.
func (f File) Kerberos(section string) (Entry, bool) {
	for _, e := range f[section] {
		if strings.HasSuffix(e.Module, ".Krb5LoginModule") {
			return e, true
		}
	}
	return Entry{}, false
}

// Users returns the passwords that the user_NAME options of a section give, by name.
// The module does not matter: many files for Kafka name its PlainLoginModule.
func (f File) Users(section string) map[string]string {
	users := map[string]string{}
	for _, e := range f[section] {
		for key, password := range e.Options {
			if name, ok := strings.CutPrefix(key, "user_"); ok {
				users[name] = password
			}
		}
	}
	return users
}

// Credentials returns the options username and password of the first entry of a section that has both.
func (f File) Credentials(section string) (user, password string, ok bool) {
	for _, e := range f[section] {
		if password, ok := e.Options["password"]; ok && e.Options["username"] != "" {
			return e.Options["username"], password, true
		}
	}
	return "", "", false
}

// HasReference reports whether value contains ${name}, which a file has no way to escape.
func HasReference(value string) bool { return reference.MatchString(value) }
