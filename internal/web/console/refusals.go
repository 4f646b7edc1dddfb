// SPDX-License-Identifier: Apache-2.0

package console

import (
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"paddock/internal/web/console/api"
	"paddock/internal/web/httpport"
)

// checkSite refuses what a foreign web page makes a browser send. A link from elsewhere may open
// the page, whose files hold no data. Its scripts pass with any Origin: behind a proxy that replaces
// Host they would all be refused, and nothing could say why.
func (c *Console) checkSite(r *http.Request, isRoute, isPageFile bool) error {
	err := c.guard.Check(r.Host, r.Header)
	if err == nil && r.Header.Get("Sec-Fetch-Site") == "same-site" { // another port of this host gets the cookie too
		err = httpport.ErrCrossSite
	}
	switch {
	case errors.Is(err, httpport.ErrHost):
		return c.logRefusal(r, foreignSite("the header Host does not name this machine", "//"+r.Host))
	case errors.Is(err, httpport.ErrOrigin) && !isPageFile:
		return c.logRefusal(r, foreignSite("the header Origin names another site", r.Header.Get("Origin")))
	case err != nil && isRoute:
		return c.logRefusal(r, api.Errorf(http.StatusForbidden, "ForeignSite", "%v", err))
	}
	return nil
}

// checkPage returns the refusal that awaits the page which has sent r, or nil. A browser sends no
// Origin with a GET, so the page would otherwise start, and fail at each POST.
func (c *Console) checkPage(r *http.Request) *api.Error {
	if r.Referer() == "" || c.guard.Check(r.Host, http.Header{"Origin": {r.Referer()}}) == nil {
		return nil
	}
	return c.logRefusal(r, foreignSite("the page's address differs from the header Host, as it does behind a proxy", r.Referer()))
}

// hostName matches what --allow-host takes. A stranger chooses the text, so no other text gets into advice.
var hostName = regexp.MustCompile(`^[\w.-]{1,253}$`)

// foreignSite returns the refusal of the site at a URL.
func foreignSite(message, site string) *api.Error {
	name := "and that name"
	if u, err := url.Parse(site); err == nil && hostName.MatchString(u.Hostname()) {
		name = u.Hostname()
	}
	return api.Errorf(http.StatusForbidden, "ForeignSite", "%s", message).
		WithHint("If the name is yours, start the console with --allow-host " + name + ".")
}

// outsidePrefix returns the refusal for a browser whose address lacks --path-prefix when it arrives.
func (c *Console) outsidePrefix(r *http.Request) error {
	return c.logRefusal(r, api.Errorf(http.StatusNotFound, "NoRoute", "the console serves only below %s/", c.opt.Prefix).
		WithHint("A proxy must pass the whole path on, with the console's --path-prefix."))
}

// logRefusal logs e and returns it. The operator of a proxy sees the log, and often not the answer.
func (c *Console) logRefusal(r *http.Request, e *api.Error) *api.Error {
	if leftOut, ok := c.refusals.Allow(time.Now(), 1); ok {
		c.opt.Log.Warn("a request is refused", append([]any{"reason", e.Message, "hint", e.Hint, "address", r.RemoteAddr}, leftOut...)...)
	}
	return e
}

// isNavigation reports whether a browser will show the answer to a person. Only then does it ask for XHTML.
func isNavigation(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "application/xhtml+xml")
}

// showRefusal answers in sentences, in place of the page.
func showRefusal(w http.ResponseWriter, e *api.Error) {
	http.Error(w, "paddock console refuses this request: "+e.Message+".\n\n"+e.Hint, e.Status)
}
