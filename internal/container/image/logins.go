// SPDX-License-Identifier: Apache-2.0

package image

import (
	"os"
	"path/filepath"
	"strings"

	"paddock/internal/security/jaas"
)

const jaasKey = "java.security.auth.login.config"

// logins translates bitnami's variables for SASL. Users may log in whenever they are listed, and
// the two switches make that a duty.
func (s *Setup) logins() {
	const forClients, forServers, anonymous = "ZOO_ENABLE_AUTH", "ZOO_ENABLE_QUORUM_AUTH", "ALLOW_ANONYMOUS_LOGIN"
	users, err := usersOf(s.value, "ZOO_SERVER_")
	for _, u := range users {
		s.set("saslUser."+u.name, u.password, "ZOO_SERVER_USERS")
	}
	switch on := s.on(forClients); {
	case err != nil:
		s.refuse("%w", err)
	case on && users == nil:
		s.refuse("%s needs ZOO_SERVER_USERS and ZOO_SERVER_PASSWORDS", forClients)
	case on:
		// That image closes the root znode at the first start. This also covers a tree that is open.
		s.fill("sessionRequireClientSASLAuth", "true", forClients)
	case !s.on(anonymous) && s.vars[anonymous] != "":
		s.refuse("%s=%s needs %s=yes", anonymous, s.vars[anonymous], forClients)
	}

	s.jaas, err = quorumLogins(s.value)
	switch on := s.on(forServers); {
	case err != nil:
		s.refuse("%w", err)
	case on && s.jaas == "":
		s.refuse("%s needs ZOO_QUORUM_LEARNER_USER, ZOO_QUORUM_SERVER_USERS and their passwords", forServers)
	case on:
		for _, key := range []string{"enableSasl", "learnerRequireSasl", "serverRequireSasl"} {
			s.fill("quorum.auth."+key, "true", forServers)
		}
	}
	if s.jaas != "" {
		s.fill(jaasKey, s.JAASFile(), "ZOO_QUORUM_SERVER_USERS")
	}
	own, ok := clientLogin(s.value)
	if ok {
		s.jaas += own.section("Client") // for zkCli.sh
	}
}

// clientLogin returns the login of the container's own tools. The chart sets the user even if its Secret has no
// password, and the tools then connect anonymously. A Secret that was created from a file often ends with a newline.
func clientLogin(env func(string) string) (own user, ok bool) {
	own = user{env("ZOO_CLIENT_USER"), strings.TrimRight(env("ZOO_CLIENT_PASSWORD"), "\r\n")}
	// JAAS cannot escape ${...} in a password, and a server with quorum SASL needs a valid file to start.
	return own, own.name != "" && own.password != "" && !jaas.HasReference(own.password)
}

// JAASFile returns the file in which Prepare puts the logins of the variables, if there are any.
func (s *Setup) JAASFile() string {
	return filepath.Join(filepath.Dir(ConfigFile(s.Get)), ".paddock.jaas")
}

// ClientJAASFile returns JAASFile if it has a login for the container's own tools, and otherwise "".
func (s *Setup) ClientJAASFile() string {
	_, hasLogin := clientLogin(s.Get)
	if _, err := os.Stat(s.JAASFile()); err != nil || !hasLogin {
		return ""
	}
	return s.JAASFile()
}
