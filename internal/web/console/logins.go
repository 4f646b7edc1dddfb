// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"paddock/internal/web/console/api"
)

const (
	maxVisits = 1000           // the one that has been idle longest makes room
	visitTime = 12 * time.Hour // without a request, after which a browser must log in again
)

// A visit is a caller that a cookie stands for.
type visit struct {
	caller
	ctx  context.Context // ends with the visit
	end  context.CancelCauseFunc
	last time.Time // of a request; the register's mutex guards it
}

// errCredentialsChanged ends a visit whose cookie goes on with other credentials.
var errCredentialsChanged = errors.New("the credentials have changed")

// A register holds the visits.
type register struct {
	mu     sync.Mutex
	visits map[string]*visit // by the cookie's value
}

// cookieName has the port, because a browser sends a host's cookies to all of its ports.
func cookieName(r *http.Request) string {
	_, port, _ := net.SplitHostPort(r.Host)
	return "paddock-console" + port
}

func cookieOf(r *http.Request) string {
	if cookie, err := r.Cookie(cookieName(r)); err == nil {
		return cookie.Value
	}
	return ""
}

// remember ends the request's visit, and begins one for who unless that is nil. A login needs a new
// cookie. Other changes keep it, because the browser's other tabs are about to send it.
func (c *Console) remember(w http.ResponseWriter, r *http.Request, who *caller, newCookie bool) {
	cookie := &http.Cookie{
		Name: cookieName(r), Path: c.opt.Prefix + "/", HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: api.IsHTTPS(r),
	}
	if old := c.register.find(cookieOf(r)); old != nil {
		for e, credentials := range old.credentials {
			if who == nil || !slices.Equal(who.credentials[e], credentials) {
				c.pool.Forget(e, credentials)
			}
		}
	}
	if cookie.Value = c.register.replace(cookieOf(r), who, newCookie); who == nil {
		cookie.MaxAge = -1
	}
	http.SetCookie(w, cookie)
}

func (d *register) find(id string) *visit {
	d.mu.Lock()
	defer d.mu.Unlock()
	v := d.visits[id]
	if v == nil || time.Since(v.last) > visitTime {
		d.drop(id)
		return nil
	}
	v.last = time.Now()
	return v
}

func (d *register) replace(old string, who *caller, newID bool) (id string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if id = old; newID || d.visits[old] == nil {
		id = rand.Text()
	}
	if id == old {
		d.visits[old].end(errCredentialsChanged)
	}
	if d.drop(old); who == nil {
		return ""
	}
	if len(d.visits) >= maxVisits {
		d.drop(slices.MinFunc(slices.Collect(maps.Keys(d.visits)), func(a, b string) int { return d.visits[a].last.Compare(d.visits[b].last) }))
	}
	v := &visit{caller: *who, last: time.Now()}
	v.ctx, v.end = context.WithCancelCause(context.Background())
	d.visits[id] = v
	return id
}

func (d *register) drop(id string) {
	if v := d.visits[id]; v != nil {
		v.end(nil)
		delete(d.visits, id)
	}
}
