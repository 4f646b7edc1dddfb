// SPDX-License-Identifier: Apache-2.0

package console

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"paddock/internal/ops/znodes/dial"
	"paddock/internal/web/console/api"
)

const maxLoginBody = 16 << 10

func (c *Console) loginRoutes() []api.Route {
	return []api.Route{
		{Pattern: "GET /api/v1/console", Public: true, Serve: c.about},
		{Pattern: "POST /api/v1/login", Public: true, MaxBody: maxLoginBody, Serve: c.logIn},
		{Pattern: "DELETE /api/v1/login", Public: true, Serve: c.logOut},
		{Pattern: "PUT /api/v1/name", Writes: true, MaxBody: maxLoginBody, Serve: c.setName},
		{Pattern: "GET /api/v1/connection", Serve: checkConnection},
		{Pattern: "POST /api/v1/credentials", MaxBody: maxLoginBody, Serve: c.addCredential},
		{Pattern: "DELETE /api/v1/credentials", Serve: func(call *api.Call) error { return c.keepCredentials(call, nil) }},
	}
}

type aboutJSON struct {
	Version   string         `json:"version"`
	ReadOnly  bool           `json:"readOnly"`
	Logins    []string       `json:"logins"`
	LoggedIn  bool           `json:"loggedIn"`
	User      string         `json:"user,omitempty"`
	Name      *string        `json:"name,omitempty"` // nil unless the token is the caller's only login
	Ensembles []ensembleJSON `json:"ensembles"`
	Refusal   *api.Error     `json:"refusal,omitempty"`
}

type ensembleJSON struct {
	Name        string           `json:"name"`
	Servers     string           `json:"servers"`
	Chroot      string           `json:"chroot"`
	History     bool             `json:"history"`
	Credentials []credentialJSON `json:"credentials"`
	Binding     string           `json:"binding"`
}

type credentialJSON struct {
	Scheme string `json:"scheme"`
	User   string `json:"user"`
}

func (c *Console) about(call *api.Call) error {
	who, _ := c.identify(call.R)
	a := aboutJSON{Version: c.opt.Version, ReadOnly: c.opt.ReadOnly, Logins: []string{}, Ensembles: []ensembleJSON{}}
	if c.opt.Token != "" {
		a.Logins = append(a.Logins, "token")
	}
	if c.hasUsers() {
		a.Logins = append(a.Logins, "password")
	}
	a.Refusal = c.checkPage(call.R)
	a.LoggedIn, a.User = who.token || who.user != "", userOf(who.user)
	if who.token && who.user == "" {
		a.Name = &who.name
	}
	for _, e := range c.opt.Ensembles {
		if !c.mayUse(who, e) {
			continue
		}
		a.Ensembles = append(a.Ensembles, ensembleJSON{e.Name, e.Login.Servers, e.Chroot(), c.hasFiles(who, e),
			shownCredentials(who, e), c.bindingOf(who, e)})
	}
	return call.JSON(a)
}

func shownCredentials(who caller, e *api.Ensemble) []credentialJSON {
	list := []credentialJSON{}
	for _, own := range who.credentials[e] {
		shown := credentialJSON{Scheme: own.Scheme}
		if own.Scheme == "digest" || own.Scheme == "sasl" { // the data of another scheme may be all secret
			shown.User = userOf(own.Data)
		}
		list = append(list, shown)
	}
	return list
}

func userOf(login string) string {
	user, _, _ := strings.Cut(login, ":")
	return user
}

func (c *Console) logIn(call *api.Call) error {
	var in struct{ Token, User, Password string }
	if err := call.Decode(&in); err != nil {
		return err
	}
	var who caller
	wrong := "the token"
	if in.User != "" {
		in.User += ":" + in.Password
		wrong = "the user or the password"
	}
	if !c.prove(call.R, &who, in.Token, in.User) {
		return api.Errorf(http.StatusUnauthorized, "LoginFailed", "%s is wrong", wrong)
	}
	c.remember(call.W, call.R, &who, true)
	return call.Reply(http.StatusNoContent, nil)
}

// followLink logs in by the printed link, and takes the token out of the browser's address.
func (c *Console) followLink(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	who, _ := c.identify(r)
	fragment := ""
	switch {
	case who.token:
	case c.prove(r, &who, query.Get("token"), ""):
		c.remember(w, r, &who, true)
	default:
		fragment = "old-link" // the login form explains it
	}
	query.Del("token")
	path := "/" + strings.TrimLeft(r.URL.Path, "/") // two slashes would name another host
	target := url.URL{Path: path, RawQuery: query.Encode(), Fragment: fragment}
	http.Redirect(w, r, target.String(), http.StatusSeeOther)
}

func (c *Console) logOut(call *api.Call) error {
	c.remember(call.W, call.R, nil, true)
	return call.Reply(http.StatusNoContent, nil)
}

// setName keeps the name under which the writes of a person with the token are logged. All share the token.
func (c *Console) setName(call *api.Call) error {
	var in struct{ Name string }
	if err := call.Decode(&in); err != nil {
		return err
	}
	who, _ := c.identify(call.R)
	who.name = strings.TrimSpace(in.Name)
	switch {
	case !who.token || who.user != "":
		return api.BadRequest("a display name can be set only after logging in with the token")
	case len(who.name) > maxLoginName || strings.ContainsFunc(who.name, func(r rune) bool { return !unicode.IsGraphic(r) }):
		return api.BadRequest("a name can have %d bytes of visible characters", maxLoginName)
	}
	c.remember(call.W, call.R, &who, false)
	return call.Reply(http.StatusNoContent, nil)
}

func checkConnection(call *api.Call) error {
	if _, err := call.Session(); err != nil {
		return err
	}
	return call.Reply(http.StatusNoContent, nil)
}

// addCredential keeps a credential if a server takes it. A new password of a user replaces the old one.
func (c *Console) addCredential(call *api.Call) error {
	var in dial.Credential
	if err := call.Decode(&in); err != nil {
		return err
	}
	if in.Scheme == "" {
		return api.BadRequest("a credential needs a scheme")
	}
	call.Credentials = append(slices.DeleteFunc(call.Credentials, func(old dial.Credential) bool {
		return old.Scheme == in.Scheme && (in.Scheme == "sasl" || userOf(old.Data) == userOf(in.Data))
	}), in)
	if err := checkCredentials(call.Credentials); err != nil {
		return err
	}
	if _, err := call.Session(); err != nil {
		return err
	}
	return c.keepCredentials(call, call.Credentials)
}

func (c *Console) keepCredentials(call *api.Call, list []dial.Credential) error {
	who, _ := c.identify(call.R)
	all := map[*api.Ensemble][]dial.Credential{}
	maps.Copy(all, who.credentials)
	all[call.Ensemble], who.credentials = list, all
	c.remember(call.W, call.R, &who, false)
	return call.Reply(http.StatusNoContent, nil)
}
