// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/config/limit"
	"paddock/internal/data/znodepath"
	"paddock/internal/security/acl"
)

// LimitPrefix begins the key of a rule.
const LimitPrefix = "limit."

const exampleRules = `a limit looks like "path:/billing writes=500 bytes=5M" or "ip:10.2.0.0/16 requests=2000 connections=200"`

var (
	figureNames = []string{"requests", "writes", "bytes", "connections"}
	ruleName    = regexp.MustCompile(`^[\w-]{1,64}$`) // it becomes a part of the names in mntr

	// A comma may separate the figures, because ZOO_CFG_EXTRA ends a setting at a space. A subject
	// has commas of its own, but the names of its attributes are in upper case.
	endOfWho     = regexp.MustCompile(`[\s,]|$`)
	endOfSubject = regexp.MustCompile(`\s|,[a-z]+=|$`)

	// A separator other than a space or a comma becomes part of the path or name, where it is legal.
	strayFigure = regexp.MustCompile(`;$|\W(` + strings.Join(figureNames, "|") + `)=`)
)

// resolveLimits reads the rules, in the order of their names.
func (l *loader) resolveLimits() {
	c := l.cfg
	c.Limits = nil
	for _, key := range slices.Sorted(maps.Keys(c.Given)) {
		name, isRule := strings.CutPrefix(key, LimitPrefix)
		if !isRule {
			continue
		}
		rule, err := ParseLimit(name, c.Given[key].Value)
		if err == nil {
			err = c.checkWho(rule.Who)
		}
		if err != nil {
			l.refuseGiven(key, err.Error()+"; "+exampleRules)
			continue
		}
		if strayFigure.MatchString(rule.Who.ID) {
			l.warn("%s: %s applies only to %s:%q, which probably matches nothing: put a space or a comma before each limit",
				c.Given[key].Origin, key, rule.Who.Scheme, rule.Who.ID)
		}
		c.Limits = append(c.Limits, rule)
	}
}

// ParseLimit reads the value of the key limit.NAME. It does not check that a client can match the rule.
func ParseLimit(name, text string) (limit.Rule, error) {
	rule := limit.Rule{Name: name, Connections: limit.Unlimited}
	if !ruleName.MatchString(name) {
		return rule, errors.New("the name must be at most 64 letters, digits, hyphens and underscores")
	}
	who, figures, err := cutWho(text)
	if err != nil {
		return rule, err
	}
	if who.Scheme == limit.Path {
		who.ID = subtreeRoot(who.ID)
	}
	rule.Who = who
	seen := map[string]bool{}
	for _, figure := range strings.Fields(strings.ReplaceAll(figures, ",", " ")) {
		name, value, _ := strings.Cut(figure, "=")
		if seen[name] {
			return rule, fmt.Errorf("%s is there twice", name)
		}
		seen[name] = true
		if err := setFigure(&rule, name, value); err != nil {
			return rule, err
		}
	}
	return rule, nil
}

// subtreeRoot returns /app for /app/** and /app/*, as paddock top and shells write what is below /app.
func subtreeRoot(path string) string {
	for _, all := range []string{"/**", "/*"} {
		if root, ok := strings.CutSuffix(path, all); ok {
			return cmp.Or(root, "/")
		}
	}
	return path
}

// cutWho splits a rule after its subtree or identity.
func cutWho(text string) (who acl.ID, figures string, err error) {
	scheme, rest, _ := strings.Cut(text, ":")
	if !slices.Contains([]string{limit.Path, acl.IP, acl.SASL, acl.X509, acl.Digest}, scheme) {
		return who, "", errors.New("must begin with path:, ip:, sasl:, x509: or digest:USER")
	}
	if quoted, ok := strings.CutPrefix(rest, `"`); ok {
		end := strings.LastIndexByte(quoted, '"')
		if end < 0 {
			return who, "", errors.New("lacks a closing quote")
		}
		return acl.ID{Scheme: scheme, ID: quoted[:end]}, quoted[end+1:], nil
	}
	ending := endOfWho
	if scheme == acl.X509 {
		ending = endOfSubject
	}
	end := ending.FindStringIndex(rest)[0]
	return acl.ID{Scheme: scheme, ID: rest[:end]}, rest[end:], nil
}

func setFigure(rule *limit.Rule, name, value string) error {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		n = -1
	}
	switch name {
	case "requests":
		rule.Requests = n
	case "writes":
		rule.Writes = n
	case "bytes":
		n = max(fileSize(value), fileSize(value+"B"))
		if n < 1 {
			return errors.New("bytes must be a number above 0, which K, M or G may follow")
		}
		rule.Bytes = n
	case "connections":
		if rule.Who.Scheme == limit.Path {
			return errors.New("connections= works only with ip:, sasl:, x509: or digest:, not with a path")
		}
		if n < 0 {
			return errors.New("connections must be a whole number, 0 or more")
		}
		rule.Connections = n
		return nil
	default:
		return fmt.Errorf(`%q is not one of %s (a path or a name with a space or a comma needs quotes, as in path:"/my app")`,
			printable(name), strings.Join(figureNames, ", "))
	}
	if n < 1 {
		return fmt.Errorf("%s must be a whole number above 0, because a request would wait for ever at 0", name)
	}
	return nil
}

// checkWho refuses a subtree or an identity that no client could match.
func (c *Config) checkWho(who acl.ID) error {
	switch {
	case who.ID == "":
		return errors.New("nothing follows the colon")
	case who.Scheme == limit.Path:
		if problem := znodepath.Problem(who.ID); problem != "" {
			return errors.New(problem)
		}
		return nil
	case who.Scheme == acl.Digest && strings.Contains(who.ID, ":"):
		return errors.New("must be digest:USER, without a password or a hash")
	case who.Scheme == acl.Digest || who.Scheme == acl.SASL:
		return nil
	}
	var opt acl.Options
	if c.X509.FromSAN() {
		opt.X509SAN = new(acl.SANRule)
	}
	authority, err := acl.New(opt)
	if err != nil {
		return err
	}
	return authority.CheckNamed(who.Scheme, who.ID)
}

// hintFigure explains a key that is a figure which has lost its rule.
func hintFigure(key string) string {
	if !slices.Contains(figureNames, key) {
		return ""
	}
	return "; a limit must be one value: separate its parts with commas, as in limit.billing=path:/billing,writes=500"
}
