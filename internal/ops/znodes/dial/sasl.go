// SPDX-License-Identifier: Apache-2.0

package dial

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"iter"
	"net"
	"os"
	"slices"
	"strings"

	"paddock/internal/security/jaas"
	"paddock/internal/security/kerberos"
	"paddock/internal/security/secret"
	"paddock/internal/sys/textfile"
	"paddock/zk"
)

// sasl holds the flags for SASL, and the mechanism that they lead to.
type sasl struct {
	user, passwordFile string
	kerberos           bool
	keytab, principal  string
	serverPrincipal    string
	jaasFile           string

	mechanism zk.Mechanism    // nil without SASL
	tickets   *kerberos.Login // nil without Kerberos
}

func (l *sasl) define(fs *flag.FlagSet) {
	fs.StringVar(&l.user, "sasl-user", "", "log in with DIGEST-MD5 as `NAME`")
	fs.StringVar(&l.passwordFile, "sasl-password-file", "", "the `FILE` with that user's password")
	fs.BoolVar(&l.kerberos, "kerberos", false, "log in with the ticket from kinit")
	fs.StringVar(&l.keytab, "keytab", "", "log in with this keytab `FILE`")
	fs.StringVar(&l.principal, "principal", "", "the principal `NAME` in the keytab")
	fs.StringVar(&l.serverPrincipal, "server-principal", "", "the server's Kerberos `NAME` (default zookeeper/_HOST)")
	fs.StringVar(&l.jaasFile, "jaas", "", "log in with the Client section of this JAAS `FILE`")
}

// chooseMechanism follows the flags, or else zkCli's properties. The settings must be loaded.
func (l *Login) chooseMechanism() (err error) {
	byPassword, byTicket := l.user != "" || l.passwordFile != "", l.kerberos || l.keytab != "" || l.principal != ""
	switch {
	case byPassword && byTicket, l.jaasFile != "" && (byPassword || byTicket):
		return errors.New("give only one of -sasl-user, -jaas and the options for Kerberos")
	case l.keytab != "" && l.principal == "":
		return errors.New("-keytab needs -principal")
	case byPassword:
		err = l.usePassword()
	case byTicket:
		err = l.useKerberos(l.kerberosEntry())
	case l.jaasFile != "":
		err = l.useJAAS(l.jaasFile)
	default:
		err = l.useProperties()
	}
	if err == nil && l.serverPrincipal != "" && l.tickets == nil {
		return errors.New("-server-principal needs a login with Kerberos")
	}
	return err
}

// FallBackToJAAS logs in by a JAAS file, unless path is "" or the flags or properties have decided on SASL. Call it after Load.
func (l *Login) FallBackToJAAS(path string) error {
	if path == "" || l.mechanism != nil {
		return nil
	}
	if on, err := l.boolean("zookeeper.sasl.client", true); !on || err != nil {
		return err
	}
	return l.useJAAS(path)
}

func (l *Login) usePassword() error {
	if l.user == "" || l.passwordFile == "" {
		return errors.New("-sasl-user and -sasl-password-file must be used together")
	}
	text, err := textfile.Read(l.passwordFile)
	if err != nil {
		return fmt.Errorf("-sasl-password-file: %w", err)
	}
	secret.Warn(l.log, l.passwordFile)
	l.mechanism = zk.DigestMD5(l.user, strings.TrimRight(string(text), "\r\n"))
	return nil
}

// useProperties logs in with the JAAS file that the properties name. Like zkCli it continues
// without SASL if that fails: JVMFLAGS often names a file that only the server can use.
func (l *Login) useProperties() error {
	path := l.props["java.security.auth.login.config"]
	if path == "" {
		return nil
	}
	if on, err := l.boolean("zookeeper.sasl.client", true); !on || err != nil {
		return err
	}
	if err := l.useJAAS(path); err != nil {
		l.log.Warn("continuing without SASL", "err", err)
	}
	return nil
}

func (l *Login) useJAAS(path string) error {
	file, err := jaas.LoadWith(path, l.props)
	if err != nil {
		return err
	}
	section := cmp.Or(l.props["zookeeper.sasl.clientconfig"], "Client")
	if entry, ok := file.Kerberos(section); ok {
		return l.useKerberos(entry)
	}
	user, password, ok := file.Credentials(section)
	if !ok {
		return fmt.Errorf("JAAS file %s: no section %s with a username and a password, or with a Krb5LoginModule", path, section)
	}
	secret.Warn(l.log, jaas.Path(path))
	l.mechanism = zk.DigestMD5(user, password)
	return nil
}

// kerberosEntry returns the JAAS entry that the flags stand for.
func (l *Login) kerberosEntry() jaas.Entry {
	options := map[string]string{"useTicketCache": "true"}
	if l.keytab != "" {
		options = map[string]string{"useKeyTab": "true", "keyTab": l.keytab}
	}
	options["principal"] = l.principal
	return jaas.Entry{Module: "com.sun.security.auth.module.Krb5LoginModule", Options: options}
}

func (l *Login) useKerberos(entry jaas.Entry) error {
	canonical, err := l.boolean("zookeeper.sasl.client.canonicalize.hostname", true)
	if err != nil {
		return err
	}
	const krb5 = "java.security.krb5."
	conf := kerberos.Config{File: l.props[krb5+"conf"], Realm: l.props[krb5+"realm"], KDC: l.props[krb5+"kdc"]}
	if l.tickets, err = kerberos.NewLogin(entry, conf, l.log); err != nil {
		return err
	}
	l.mechanism = func(ctx context.Context, server string) (zk.Exchange, error) {
		host, _, _ := net.SplitHostPort(server) // the client has connected to it
		var err error
		for name := range l.kerberosHosts(ctx, host, canonical) {
			client := l.tickets.Client(ctx, l.service(name))
			_, noTicket := client.Start() // the ticket is cached for the real exchange
			if noTicket == nil {
				return client, nil
			}
			err = cmp.Or(err, noTicket)
		}
		return nil, err
	}
	return nil
}

// kerberosHosts yields the values of _HOST to try. A server on loopback is normally named after this machine,
// but some realms have a principal for localhost.
func (l *Login) kerberosHosts(ctx context.Context, host string, canonical bool) iter.Seq[string] {
	hosts := []string{host}
	own, err := os.Hostname()
	if err == nil && IsLoopback(host) {
		hosts = append(hosts, own)
	}
	if l.local {
		slices.Reverse(hosts)
	}
	return func(yield func(string) bool) {
		for _, name := range hosts {
			if canonical && !yield(kerberos.CanonicalHost(ctx, net.DefaultResolver, name)) {
				return
			}
			if (!canonical || name != host) && !yield(name) { // a server expands its own _HOST without DNS
				return
			}
		}
	}
}

// service returns the principal of the server on host.
func (l *Login) service(host string) string {
	usual := cmp.Or(l.props["zookeeper.sasl.client.username"], "zookeeper") + "/_HOST"
	name := kerberos.ReplaceHost(cmp.Or(l.serverPrincipal, l.props["zookeeper.server.principal"], usual), host)
	if realm := l.props["zookeeper.server.realm"]; realm != "" && !strings.Contains(name, "@") {
		name += "@" + realm
	}
	return name
}
