// SPDX-License-Identifier: Apache-2.0

package console

import (
	"cmp"
	"context"
	"net/http"

	"paddock/internal/web/console/api"
	"paddock/internal/web/httpport"
)

func (c *Console) serveRoute(route api.Route, x *exchange, r *http.Request) {
	call := &api.Call{W: x, R: r, Prefix: c.opt.Prefix, ReadOnly: c.opt.ReadOnly, Log: c.opt.Log, Pool: c.pool, Writes: c.opt.Writes, Route: route.Pattern}
	err := c.run(route, call)
	if err == nil {
		return
	}
	if x.begun { // the caller must not take half of an answer for the whole
		panic(http.ErrAbortHandler)
	}
	x.drain(r)
	e := api.ErrorOf(err)
	x.Header().Del("Content-Disposition")
	if e.Status == http.StatusTooManyRequests {
		x.Header().Set("Retry-After", "1")
	}
	if route.Fail != nil {
		route.Fail(call, e)
	} else {
		call.Reply(e.Status, e)
	}
}

// run calls the handler if the caller may, within the route's limits.
func (c *Console) run(route api.Route, call *api.Call) error {
	defer call.End()
	ctx, cancel := context.WithCancel(call.Context())
	defer cancel()
	if route.KindOf != nil {
		route.Kind = route.KindOf(call)
	}
	limit := api.Limits[route.Kind]
	if !route.Public { // strangers take no place, so they cannot lock out those who have logged in
		visit, err := c.admit(call)
		if err != nil {
			return err
		}
		if route.Writes && c.opt.ReadOnly {
			return api.Errorf(http.StatusForbidden, "ReadOnly", "the console runs with --read-only")
		}
		if route.Writes && !route.Lenient {
			if err := call.Only(route.Params...); err != nil {
				return err
			}
		}
		if !route.Writes { // a login in another tab must not leave an import half done
			defer cancelReadAfter(visit, route.Kind, cancel)()
		}
		select {
		case c.running[route.Kind] <- struct{}{}:
			defer func() { <-c.running[route.Kind] }()
		default:
			return api.Busy("the console has reached its limit of %d %s", limit.Calls, limit.Name)
		}
	}
	maxBody := cmp.Or(route.MaxBody, api.MaxBody)
	if call.R.ContentLength > maxBody {
		return &http.MaxBytesError{Limit: maxBody}
	}
	if limit.Time > 0 {
		ctx, cancel = context.WithTimeout(ctx, limit.Time)
		defer cancel()
	}
	if route.Kind != api.Quick {
		defer httpport.Keep(call.R)()
	}
	call.R = call.R.WithContext(call.LogWrites(ctx))
	if call.R.ContentLength != 0 {
		call.R.Body = http.MaxBytesReader(nil, &body{ReadCloser: call.R.Body, ctx: ctx, control: http.NewResponseController(call.W), patience: c.opt.Patience}, maxBody)
	}
	return route.Serve(call)
}

// cancelReadAfter cancels a read when its visit ends. A quick read outlives a change of credentials: the page
// polls while its user adds credentials, and would take a cancelled read for an outage of the ensemble. A longer
// read ends, since it would go on for minutes with credentials that its user may have removed.
func cancelReadAfter(visit context.Context, kind api.Kind, cancel func()) (stop func() bool) {
	return context.AfterFunc(visit, func() {
		if kind != api.Quick || context.Cause(visit) != errCredentialsChanged {
			cancel()
		}
	})
}
