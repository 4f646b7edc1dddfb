// SPDX-License-Identifier: Apache-2.0

package target

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// A flag replaces the variables of its whole group. Otherwise a key could be paired with another key's certificate,
// or a login added to the operator's.
var (
	trustStoreFlags = []string{"tls-truststore", "tls-truststore-password-file"}
	keyStoreFlags   = []string{"tls-keystore", "tls-cert", "tls-keystore-password-file"}
	LoginFlags      = []string{"auth", "auth-file", "sasl-user", "sasl-password-file",
		"kerberos", "keytab", "principal", "server-principal", "jaas"}

	TLSFlags = slices.Concat([]string{"client-configuration", "tls"}, trustStoreFlags, keyStoreFlags)
)

// Variable returns the name of a flag's environment variable, or "" if it has none.
func Variable(flag string) string {
	if flag == "auth" || !slices.Contains(slices.Concat([]string{"server"}, TLSFlags, LoginFlags), flag) {
		return ""
	}
	return "PADDOCK_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// VariableHelp returns the suffix for a flag's usage text.
func VariableHelp(flag string) string {
	if name := Variable(flag); name != "" {
		return " [" + name + "]"
	}
	return ""
}

// ReadVariables sets the TLS and login flags from their variables. Load calls it.
func (r *Resolver) ReadVariables() error {
	for _, flag := range slices.Concat(TLSFlags, LoginFlags) {
		if r.ignoresVariable(flag) {
			continue
		}
		value := r.variable(flag)
		if value == "" {
			continue
		}
		if err := r.flags.Lookup(flag).Value.Set(value); err != nil { // only the boolean flags can fail
			return fmt.Errorf("%s must be true or false", Variable(flag))
		}
	}
	return nil
}

// ignoresVariable reports whether the command line replaces a flag's variable, or the command has no use for it.
func (r *Resolver) ignoresVariable(flag string) bool {
	plaintext := r.Given("tls") && r.flags.Lookup("tls").Value.String() == "false"
	switch {
	case plaintext, r.Given("client-configuration"): // a password that is meant for TLS must not be sent without it
		return true
	case slices.Contains(trustStoreFlags, flag):
		return slices.ContainsFunc(trustStoreFlags, r.Given)
	case slices.Contains(keyStoreFlags, flag):
		return slices.ContainsFunc(keyStoreFlags, r.Given)
	case slices.Contains(LoginFlags, flag):
		usable := r.Kind == Session || r.Kind == Operator && flag == "auth-file"
		return !usable || slices.ContainsFunc(LoginFlags, r.Given)
	}
	return flag == "tls" && slices.ContainsFunc(TLSFlags, r.Given)
}

// variable returns the value of a flag's variable, unless the flag is given, and records its use.
func (r *Resolver) variable(flag string) string {
	name := Variable(flag)
	value := os.Getenv(name)
	if value == "" || r.Kind == Script || r.Given(flag) {
		return ""
	}
	if !slices.Contains(r.variables, name) {
		r.variables = append(r.variables, name)
	}
	return value
}

// Origin names the variables in use, or is "". Errors include it, because an exported variable is easy to forget.
func (r *Resolver) Origin() string {
	if r.variables == nil {
		return ""
	}
	return "using " + strings.Join(r.variables, ", ")
}

// Explain adds Origin to an error that has a message.
func (r *Resolver) Explain(err error) error {
	if err == nil || err.Error() == "" || r.variables == nil {
		return err
	}
	return fmt.Errorf("%w\n(%s)", err, r.Origin())
}
