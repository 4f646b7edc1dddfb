// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"paddock/internal/ops/znodes/dial"
	"paddock/internal/sys/buildinfo"
)

const usageLine = "usage: paddock cli [options] CMD [arguments]"

// Usage prints the shell's options and commands.
func Usage(w io.Writer) {
	fmt.Fprint(w, usageLine+`
       paddock cli [options] <FILE      run one command per line
       paddock cli [options]            start an interactive shell
       paddock cli CMD --help           explain a command

options:
	-server H:P[,H:P...][/chroot]  servers to try (default `+dial.DefaultServer+`) [PADDOCK_SERVER]
	-timeout TIME                  session timeout: 10s, or milliseconds (default 30s)
	-auth scheme:data              a credential, e.g. digest:user:password; may be repeated
	-auth-file FILE                one credential per line, hidden from ps [PADDOCK_AUTH_FILE]
	-r                             accept a read-only server
	-waitforconnection             wait up to -timeout for a connection
	-stop-on-error                 stop at the first failed line of FILE
	--json                         print each result as a JSON line; may follow CMD
	-acl-subtrees LIST|none        the servers' acl.subtrees; needed only if a message asks for it
	-client-configuration FILE     zkCli's properties, as in CLIENT_JVMFLAGS [PADDOCK_CLIENT_CONFIGURATION]

TLS (a key store or trust store is PEM, PKCS#12 or JKS, and implies -tls):
	-tls                                connect with TLS [PADDOCK_TLS]
	-tls-truststore FILE                trusted CAs (default: the system's) [PADDOCK_TLS_TRUSTSTORE]
	-tls-truststore-password-file FILE  its password [PADDOCK_TLS_TRUSTSTORE_PASSWORD_FILE]
	-tls-keystore FILE                  the client's key and certificate [PADDOCK_TLS_KEYSTORE]
	-tls-keystore-password-file FILE    its password [PADDOCK_TLS_KEYSTORE_PASSWORD_FILE]
	-tls-cert FILE                      the certificate, if not in the key store [PADDOCK_TLS_CERT]

SASL:
	-sasl-user NAME           DIGEST-MD5 [PADDOCK_SASL_USER]
	-sasl-password-file FILE  that user's password [PADDOCK_SASL_PASSWORD_FILE]
	-kerberos                 Kerberos, with the ticket from kinit [PADDOCK_KERBEROS]
	-keytab FILE              Kerberos, with a keytab [PADDOCK_KEYTAB]
	-principal NAME           the principal in the keytab [PADDOCK_PRINCIPAL]
	-server-principal NAME    for Kerberos (default zookeeper/_HOST) [PADDOCK_SERVER_PRINCIPAL]
	-jaas FILE                either, from a JAAS file's Client section [PADDOCK_JAAS]

commands:
`)
	for _, c := range commands {
		for _, form := range c.forms() {
			fmt.Fprintf(w, "\t%s\n", form)
		}
	}
}

// optionTables explain the options of the commands for which zkCli does so.
var optionTables = map[string]string{
	"addWatch": " # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE",
	"get": `
 -b   Output data in base64 format
 -s   Print znode stats additionally
 -w   Watch for changes on the znode
 -x   Output data in hexdump format`,
	"set": `
 -b         Supply data in base64 format
 -s         Print znode stats additionally
 -v <arg>   Set with an expected version`,
}

// usage returns zkCli's answer to wrong arguments.
func (c *command) usage() string {
	if c.name == "removewatches" {
		return "removewatches path [-c|-d|-a] [-l]"
	}
	return c.synopsis() + optionTables[c.name]
}

// explain answers the option -?. In zkCli only ls has it.
func (s *shell) explain(c *command) error {
	if c.name != "ls" || s.json {
		defer s.describe(c)
		return s.answer(helpJSON(*c), strings.Join(c.forms(), "\n")+optionTables[c.name])
	}
	fmt.Fprint(s.out, "usage: ls [options] path\n -?   help\n -R   recurse\n -s   stat\n -w   watch\n")
	fmt.Fprintln(s.err, c.synopsis())
	return nil
}

// printHelp answers --help. No script for zkCli reads that, so all of it goes to stdout.
func (s *shell) printHelp(c *command) error {
	lines := append(c.forms(), "", Description(c.name))
	var pairs []string
	for _, long := range slices.Sorted(maps.Keys(c.long)) {
		pairs = append(pairs, long+" is "+c.long[long])
	}
	if pairs != nil {
		lines = append(lines, "Long options: "+strings.Join(pairs, ", ")+".")
	}
	return s.answer(helpJSON(*c), s.wrap(s.out, strings.Join(lines, "\n")))
}

// describe follows the syntax of a command with its meaning. That goes to stderr, because scripts read the syntax.
func (s *shell) describe(c *command) {
	if !s.json {
		fmt.Fprintln(s.err, s.wrap(s.err, Description(c.name)))
	}
}

func helpJSON(commands ...command) object {
	var list []object
	for _, c := range commands {
		list = append(list, object{"name": c.name, "usage": c.synopsis()})
	}
	return object{"commands": list}
}

func runHelp(_ context.Context, s *shell, a *arguments) error {
	if len(a.words) == 0 {
		if s.json {
			return writeJSON(s.out, helpJSON(commands...))
		}
		if s.out.terminal {
			printOverview(s.out)
			return nil
		}
		Usage(s.out)
		return nil
	}
	cmd := find(a.word(0))
	if cmd == nil {
		return s.withAdvice(badf("Command not found: %s", a.word(0)), commandAdvice(a.word(0)))
	}
	defer s.describe(cmd)
	return s.answer(helpJSON(*cmd), s.wrap(s.out, strings.Join(cmd.forms(), "\n")))
}

func runVersion(_ context.Context, s *shell, _ *arguments) error {
	return s.answer(object{"version": buildinfo.Version}, "paddock CLI version: "+buildinfo.Version)
}
