// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/web/console/api"
	"paddock/internal/web/console/gateway"
)

// policy lets the page load only the console's own files, and lets no text become markup.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'self'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

var safeHeaders = map[string]string{
	"Content-Security-Policy":      policy,
	"X-Content-Type-Options":       "nosniff",
	"Referrer-Policy":              "same-origin",
	"Cross-Origin-Resource-Policy": "same-origin",
	"Cross-Origin-Opener-Policy":   "same-origin",
	"Cache-Control":                "no-store",
}

// The first names of the routes' paths. All other paths belong to the page.
var (
	apacheRoots  = []string{"znodes", "sessions", "application.wadl"}
	gatewayRoots = append([]string{"watch", "acls", "children", "multi"}, apacheRoots...)
	routeRoots   = append([]string{"api"}, gatewayRoots...)
)

func rootOf(path string) string {
	root, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return root
}

// endpointKey is the key in a request's context of the ensemble whose Prefix it had.
type endpointKey struct{}

func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range safeHeaders {
		w.Header().Set(name, value)
	}
	x := newExchange(w, c.opt.Patience)
	defer x.hurry() // for what is still in the buffer
	inner, root := below(r, c.opt.Prefix), ""
	if inner != nil {
		inner = c.atEndpoint(inner)
		root = rootOf(inner.URL.Path)
	}
	err := c.dispatch(x, r, inner, root)
	if err == nil {
		return
	}
	call, e := &api.Call{W: x, R: r}, api.ErrorOf(err)
	switch {
	case slices.Contains(apacheRoots, root):
		gateway.Fail(call, e)
	case isNavigation(r) && !slices.Contains(routeRoots, root):
		showRefusal(x, e)
	default:
		call.Reply(e.Status, e)
	}
}

// dispatch gets r also without its prefixes, as inner, and root is its first name. inner is nil if r lacks the console's prefix.
func (c *Console) dispatch(w *exchange, r, inner *http.Request, root string) error {
	isRoute := slices.Contains(routeRoots, root)
	isPageFile := root == "static" && !r.URL.Query().Has("token")
	if err := c.checkSite(r, isRoute, isPageFile); err != nil {
		return err
	}
	switch {
	case isRoute:
		return c.findRoute(w, inner)
	case r.URL.Path == c.opt.Prefix && r.URL.Path != "" && r.Method == http.MethodGet:
		http.Redirect(w, r, (&url.URL{Path: c.opt.Prefix + "/", RawQuery: r.URL.RawQuery}).String(), http.StatusFound)
	case inner == nil && isNavigation(r):
		return c.outsidePrefix(r)
	case inner == nil || r.Method != http.MethodGet && r.Method != http.MethodHead, misaddressed(r):
		return c.noRoute(r)
	case r.URL.Query().Has("token"):
		c.followLink(w, r)
	default:
		c.page.ServeHTTP(w, inner)
	}
	return nil
}

var gatewayPath = regexp.MustCompile(`/(` + strings.Join(gatewayRoots, "|") + `)/v1(/|$)`)

// misaddressed reports whether a program calls the gateway below a wrong prefix. It would take the
// page for a znode that exists. A browser may mean a znode with such a name.
func misaddressed(r *http.Request) bool {
	return gatewayPath.MatchString(r.URL.Path) && !isNavigation(r)
}

// below returns r with a path that lacks the prefix, or nil if it has another.
func below(r *http.Request, prefix string) *http.Request {
	escaped, ok := strings.CutPrefix(r.URL.EscapedPath(), prefix)
	if !ok || !strings.HasPrefix(escaped, "/") {
		return nil
	}
	inner := r.WithContext(r.Context())
	inner.URL = &url.URL{Path: r.URL.Path[len(prefix):], RawPath: escaped, RawQuery: r.URL.RawQuery}
	return inner
}

// atEndpoint takes off the prefix of an endpoint of rest.properties.
func (c *Console) atEndpoint(r *http.Request) *http.Request {
	for _, e := range c.opt.Ensembles {
		if inner := below(r, e.Prefix); inner != nil && e.Prefix != "" && slices.Contains(gatewayRoots, rootOf(inner.URL.Path)) {
			return inner.WithContext(context.WithValue(r.Context(), endpointKey{}, e))
		}
	}
	return r
}

// findRoute keeps the mux from answering by itself. It would redirect "/a/../b" to another znode.
func (c *Console) findRoute(w *exchange, r *http.Request) error {
	path := r.URL.EscapedPath() + "/"
	if strings.Contains(r.URL.EscapedPath(), "//") || strings.Contains(path, "/../") || strings.Contains(path, "/./") {
		return api.BadRequest(`a path must not have an empty name, "." or ".."`)
	}
	if _, err := url.ParseQuery(r.URL.RawQuery); err != nil { // a dropped "version" would make a write unconditional
		return api.BadRequest("the parameters are not encoded as a URL needs: %v", err)
	}
	if _, pattern := c.mux.Handler(r); pattern != "" && !strings.HasSuffix(pattern, path+"{path...}") {
		c.mux.ServeHTTP(w, r)
		return nil
	}
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodOptions} {
		if _, pattern := c.mux.Handler(&http.Request{Method: method, URL: r.URL}); pattern != "" && !strings.HasSuffix(pattern, path+"{path...}") {
			allowed = append(allowed, method)
		}
	}
	if allowed == nil {
		return c.noRoute(r)
	}
	w.Header().Set("Allow", strings.Join(allowed, ", "))
	return api.Errorf(http.StatusMethodNotAllowed, "NoRoute", "%s takes only %s", r.URL.Path, strings.Join(allowed, ", "))
}

func (c *Console) noRoute(r *http.Request) error {
	return api.Errorf(http.StatusNotFound, "NoRoute", "there is no route %s %s", r.Method, r.URL.Path).
		WithHint(c.opt.Prefix + "/api/v1/openapi.yaml lists the routes.")
}
