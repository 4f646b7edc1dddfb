// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Names maps principals to the identities of the sasl scheme (docs/security/kerberos.md#identities).
type Names struct {
	rules                   []rule
	removeHost, removeRealm bool
}

// A rule returns the short name for a realm and the components of a name, if it applies.
type rule func(parts []string) (short string, ok bool)

var (
	ruleSyntax = regexp.MustCompile(`^RULE:\[(\d+):(.*?)\](\(.*?\))?(?:(s)/(.*?)/(.*?)/(g?))?`)
	component  = regexp.MustCompile(`\$\d*`)
	// In a replacement, Java reads $1x as group 1 and an x, and \ as an escape.
	javaReference = regexp.MustCompile(`\\.|\$\d`)
)

// NewNames parses the auth_to_local rules in text. No rules mean DEFAULT.
func NewNames(text string, removeHost, removeRealm bool, c Config) (*Names, error) {
	var defaultRealm string
	// A server without Kerberos must start whatever the machine's krb5.conf holds.
	if conf, err := c.load(); err == nil {
		defaultRealm = conf.LibDefaults.DefaultRealm
	} else if c.File != "" || c.Realm != "" || c.KDC != "" {
		return nil, err
	}
	rules, err := parseRules(text, defaultRealm)
	if err != nil {
		return nil, err
	}
	return &Names{rules, removeHost, removeRealm}, nil
}

// Identity returns the identity of an authenticated name. A name without a realm, or one
// that no rule shortens, is its own identity.
func (n *Names) Identity(principal string) (string, error) {
	name, realm, hasRealm := strings.Cut(principal, "@")
	if !hasRealm {
		return principal, nil
	}
	parts := append([]string{realm}, strings.Split(name, "/")...)
	if len(parts) > 3 || strings.ContainsAny(realm, "/@") {
		return "", fmt.Errorf("%.200q is neither name@REALM nor name/host@REALM", principal)
	}
	id := n.shorten(parts)
	if id == "" || strings.ContainsAny(id, "/@") {
		return principal, nil
	}
	if len(parts) == 3 && !n.removeHost {
		id += "/" + parts[2]
	}
	if !n.removeRealm {
		id += "@" + realm
	}
	return id, nil
}

func (n *Names) shorten(parts []string) string {
	for _, apply := range n.rules {
		if short, ok := apply(parts); ok {
			return short
		}
	}
	return ""
}

func parseRules(text, defaultRealm string) ([]rule, error) {
	var rules []rule
	for text = cmp.Or(strings.TrimSpace(text), "DEFAULT"); text != ""; text = strings.TrimSpace(text) {
		if rest, ok := strings.CutPrefix(text, "DEFAULT"); ok {
			rules = append(rules, func(parts []string) (string, bool) { return parts[1], parts[0] == defaultRealm })
			text = rest
			continue
		}
		m := ruleSyntax.FindStringSubmatch(text)
		if m == nil {
			return nil, fmt.Errorf("auth_to_local: %q is neither DEFAULT nor RULE:[n:format](pattern)s/from/to/", text)
		}
		r, err := newRule(m[1], m[2], cmp.Or(m[3], "(?s:.*)"))
		if err == nil && m[4] != "" {
			r, err = r.replacing(m[5], m[6], m[7] != "")
		}
		if err != nil {
			return nil, fmt.Errorf("auth_to_local: %s: %w", m[0], err)
		}
		rules, text = append(rules, r), text[len(m[0]):]
	}
	return rules, nil
}

// newRule returns the rule RULE:[count:format]pattern.
func newRule(count, format, pattern string) (rule, error) {
	components, err := strconv.Atoi(count)
	if err != nil {
		return nil, err
	}
	for _, ref := range component.FindAllString(format, -1) {
		if i, err := strconv.Atoi(ref[1:]); err != nil || i > components {
			return nil, fmt.Errorf("%s is not one of $0 to $%d", ref, components)
		}
	}
	filter, err := regexp.Compile("^" + pattern + "$")
	return func(parts []string) (string, bool) {
		if len(parts)-1 != components {
			return "", false
		}
		short := component.ReplaceAllStringFunc(format, func(ref string) string {
			i, _ := strconv.Atoi(ref[1:])
			return parts[i]
		})
		return short, filter.MatchString(short)
	}, err
}

// replacing returns r followed by s/from/to/, with g if all is set.
func (r rule) replacing(from, to string, all bool) (rule, error) {
	pattern, err := regexp.Compile(from)
	to = javaReference.ReplaceAllStringFunc(to, func(ref string) string {
		if ref[0] == '$' {
			return "${" + ref[1:] + "}"
		}
		return strings.ReplaceAll(ref[1:], "$", "$$")
	})
	return func(parts []string) (string, bool) {
		short, ok := r(parts)
		if all {
			return pattern.ReplaceAllString(short, to), ok
		}
		if at := pattern.FindStringSubmatchIndex(short); at != nil {
			short = short[:at[0]] + string(pattern.ExpandString(nil, to, short, at)) + short[at[1]:]
		}
		return short, ok
	}, err
}
