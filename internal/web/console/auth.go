// SPDX-License-Identifier: Apache-2.0

package console

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"paddock/internal/observe/audit"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/security/secret"
	"paddock/internal/web/console/api"
)

const (
	maxCredentials = 8 // of a caller, for one ensemble
	maxGuessDelay  = 2 * time.Second

	credentialHeader = "X-ZooKeeper-Auth"
)

// A caller is what a request has shown. It is immutable.
type caller struct {
	token       bool   // it knows Options.Token
	name        string // what a person with the token has called themselves
	user        string // "user:password", if an ensemble has that user
	credentials map[*api.Ensemble][]dial.Credential
}

// mayUse reports whether who has the login that e demands.
func (c *Console) mayUse(who caller, e *api.Ensemble) bool {
	open := c.opt.Token == "" || c.opt.TokenOnlyForFiles
	return who.token || slices.Contains(e.Users, who.user) || len(e.Users) == 0 && open
}

// hasFiles reports whether who, who may use e, may read its past.
func (c *Console) hasFiles(who caller, e *api.Ensemble) bool {
	return e.From != "" && (who.token || !c.opt.TokenOnlyForFiles)
}

// admit sets the ensemble and the credentials of a call. The result ends when they no longer hold.
func (c *Console) admit(call *api.Call) (context.Context, error) {
	who, valid := c.identify(call.R)
	e, err := c.ensembleOf(call)
	if err != nil && slices.ContainsFunc(c.opt.Ensembles, func(e *api.Ensemble) bool { return c.mayUse(who, e) }) {
		return nil, cmp.Or(c.checkBinding(call.R, who, nil), err)
	}
	if err != nil || !c.mayUse(who, e) {
		return nil, c.demandLogin(call)
	}
	if err := c.checkBinding(call.R, who, e); err != nil {
		return nil, err
	}
	call.Ensemble, call.Credentials = e, slices.Clone(who.credentials[e])
	call.HasFiles = c.hasFiles(who, e)
	for _, text := range call.R.Header.Values(credentialHeader) {
		scheme, data, ok := strings.Cut(text, ":")
		if !ok || scheme == "" {
			return nil, api.BadRequest("%s must be SCHEME:DATA, such as digest:user:password", credentialHeader)
		}
		call.Credentials = append(call.Credentials, dial.Credential{Scheme: scheme, Data: data})
	}
	call.Caller = audit.Caller{Login: loginOf(who, call.Credentials), Address: call.R.RemoteAddr}
	call.Name = loginOf(who, nil)
	call.Who = strings.TrimPrefix(call.Caller.Login+" at "+call.Caller.Address, " at ")
	return valid, checkCredentials(call.Credentials)
}

// maxLoginName bounds, in bytes, what the log of writes keeps of a name that a caller has chosen.
const maxLoginName = 64

// loginOf names a caller: by the user of rest.properties, or else by the name given with the token and the users of
// the caller's own credentials. Those have their scheme, because anybody can take any name for the token or for digest.
func loginOf(who caller, own []dial.Credential) string {
	if who.user != "" {
		return userOf(who.user)
	}
	var names []string
	add := func(scheme, name string) {
		name = strings.ReplaceAll(name, ",", "%2C") // one name must not read as several
		names = append(names, scheme+":"+name[:min(len(name), maxLoginName)])
	}
	if who.name != "" {
		add("token", who.name)
	}
	for _, c := range own {
		if c.Scheme == "digest" || c.Scheme == "sasl" { // the data of another scheme may be all secret
			add(c.Scheme, userOf(c.Data))
		}
	}
	return strings.Join(names, ",")
}

func checkCredentials(list []dial.Credential) error {
	sasl := 0
	for _, c := range list {
		if c.Scheme == "sasl" {
			sasl++
		}
		if (c.Scheme == "sasl" || c.Scheme == "digest") && strings.Index(c.Data, ":") < 1 {
			return api.BadRequest("a credential of the scheme %s must be user:password", c.Scheme)
		}
	}
	if sasl > 1 || len(list) > maxCredentials {
		return api.BadRequest("a session can have at most %d credentials, and at most one of them for sasl",
			maxCredentials)
	}
	return nil
}

func (c *Console) ensembleOf(call *api.Call) (*api.Ensemble, error) {
	name := call.Query("ensemble")
	if e, ok := call.Context().Value(endpointKey{}).(*api.Ensemble); ok {
		if call.Prefix += e.Prefix; name != "" && name != e.Name {
			return nil, api.BadRequest("the URL path selects the ensemble %s, but the ensemble parameter selects %s",
				e.Name, name)
		}
		return e, nil
	}
	for _, e := range c.opt.Ensembles {
		if name == e.Name || !call.R.URL.Query().Has("ensemble") {
			return e, nil
		}
	}
	return nil, api.Errorf(http.StatusNotFound, "NoEnsemble", "the console has no ensemble %q", name)
}

func (c *Console) demandLogin(call *api.Call) error {
	hint := `Open the link that the console printed, or send its token as "Authorization: Bearer TOKEN".`
	challenge := `Bearer realm="Restricted"`
	if c.hasUsers() {
		hint = "Log in as a user that rest.properties names for this ensemble."
		if mode := call.R.Header.Get("Sec-Fetch-Mode"); mode == "" || mode == "navigate" { // the page has its own form
			challenge = `Basic realm="Restricted"`
		}
	}
	call.W.Header().Set("WWW-Authenticate", challenge)
	return api.Errorf(http.StatusUnauthorized, "LoginRequired", "the console demands a login").WithHint(hint)
}

func (c *Console) hasUsers() bool {
	return slices.ContainsFunc(c.opt.Ensembles, func(e *api.Ensemble) bool { return len(e.Users) > 0 })
}

// identify reads the cookie and the header Authorization. The context ends with the cookie's visit.
func (c *Console) identify(r *http.Request) (caller, context.Context) {
	who, valid := caller{}, context.Background()
	if v := c.register.find(cookieOf(r)); v != nil {
		who, valid = v.caller, v.ctx
	}
	if user, password, ok := r.BasicAuth(); ok {
		c.prove(r, &who, "", user+":"+password)
	} else if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		c.prove(r, &who, token, "")
	}
	return who, valid
}

// prove adds a token or a "user:password" to who, if it is right. After wrong ones an address waits
// for every verdict, so that a quick answer does not tell the right one.
func (c *Console) prove(r *http.Request, who *caller, token, user string) (ok bool) {
	demandsNone := c.opt.Token == "" || c.opt.TokenOnlyForFiles && token == ""
	if demandsNone && !c.hasUsers() { // the header is meant for a proxy
		return false
	}
	address, _, _ := net.SplitHostPort(r.RemoteAddr)
	if delay := c.failures.Delay(address, time.Since(c.started)); delay > 0 && token == "" { // nobody guesses a token
		select {
		case <-time.After(min(delay, maxGuessDelay)):
		case <-r.Context().Done():
			return false
		}
	}
	if token != "" && secret.Equal(token, c.opt.Token) {
		who.token, ok = true, true
	}
	for _, e := range c.opt.Ensembles {
		for _, known := range e.Users {
			if secret.Equal(user, known) {
				who.user, ok = user, true
			}
		}
	}
	if !ok && user != "" && !c.failures.Add(address, "", time.Since(c.started)) {
		c.opt.Log.Warn("a login has failed", "address", address)
	}
	return ok
}
