// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/xml"
	"mime"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"paddock/internal/web/console/api"
)

// The media types of answers.
const (
	asJSON   = "application/json"
	asXML    = "application/xml"
	asScript = "application/javascript"
	asBytes  = "application/octet-stream"
)

// choose returns the offer with the most weight in the header Accept, or "". Of equal ones it takes
// that which is named exactly, and then the first in the header.
func choose(r *http.Request, offers ...string) (best string) {
	type rank struct {
		weight       float64
		exact, place int
	}
	var top rank
	ranges := strings.Split(cmp.Or(strings.Join(r.Header.Values("Accept"), ","), "*/*"), ",")
	for _, offer := range offers {
		var own rank
		for i, text := range ranges {
			kind, params, _ := mime.ParseMediaType(text)
			exact := map[string]int{"*": 1, "*/*": 1, "application/*": 2, offer: 3}[kind] // Java sends "*"
			if weight, _ := strconv.ParseFloat(cmp.Or(params["q"], "1"), 64); exact > own.exact {
				own = rank{weight, exact, i}
			}
		}
		if own.weight > 0 && cmp.Or(cmp.Compare(own.weight, top.weight), own.exact-top.exact, top.place-own.place) > 0 {
			best, top = offer, own
		}
	}
	return best
}

// A form is how a caller wants its answer.
type form struct{ media, callback string }

var callbackName = regexp.MustCompile(`^\w+$`)

// formOf reads Accept. A script tag sends "*/*", which gets JSON, so no other site can read znodes with one.
func formOf(c *api.Call, offers ...string) (form, error) {
	f := form{choose(c.R, offers...), cmp.Or(c.Query("callback"), "callback")}
	switch {
	case f.media == "":
		return f, api.Errorf(http.StatusNotAcceptable, "BadRequest", "Accept must allow one of %s", strings.Join(offers, ", "))
	case f.media == asScript && !callbackName.MatchString(f.callback):
		return f, api.BadRequest("callback must consist of letters, digits and _")
	}
	return f, nil
}

// send answers with v, which has tags for JSON and for XML.
func (f form) send(c *api.Call, status int, v any) error {
	var body bytes.Buffer
	var err error
	if f.media == asXML {
		body.WriteString(`<?xml version="1.0" encoding="UTF-8" standalone="yes"?>`)
		err = xml.NewEncoder(&body).Encode(v)
	} else {
		e := json.NewEncoder(&body)
		e.SetEscapeHTML(false)
		err = e.Encode(v)
	}
	if err != nil {
		return err
	}
	text := bytes.TrimSuffix(body.Bytes(), []byte("\n"))
	if f.media == asScript {
		text = []byte(f.callback + "(" + string(text) + ")")
	}
	c.Send(status, f.media, text)
	return nil
}

// root returns the absolute URL before the route's pattern.
func root(c *api.Call) string {
	if api.IsHTTPS(c.R) {
		return "https://" + c.R.Host + c.Prefix
	}
	return "http://" + c.R.Host + c.Prefix
}

// uri returns the request's URL without its query.
func uri(c *api.Call) string { return root(c) + c.R.URL.EscapedPath() }

type errorBody struct {
	XMLName xml.Name `json:"-" xml:"error"`
	Request string   `json:"request" xml:"request"`
	Message string   `json:"message" xml:"message"`
}

// reasons are Apache's messages, which follow the path.
var reasons = map[string]string{
	"BadArguments": "bad arguments", "InvalidACL": "invalid acl", "NoNode": "not found", "NodeExists": "already exists",
	"NotEmpty": "not empty", "BadVersion": "bad version", "NoAuth": "not authorized",
}

// Fail writes an error in Apache's form.
func Fail(c *api.Call, e *api.Error) {
	body := errorBody{Request: uri(c), Message: e.Message}
	if c.R.URL.RawQuery != "" {
		body.Request += "?" + c.R.URL.RawQuery
	}
	if reason, ok := reasons[e.Code]; ok && e.Path != "" {
		body.Message = e.Path + " " + reason
	}
	if e.Hint != "" {
		body.Message += ". " + e.Hint
	}
	switch media := choose(c.R, asBytes, asJSON, asXML, asScript); {
	case e.Code == noSession && e.Status == http.StatusUnauthorized:
		c.W.WriteHeader(e.Status)
	case media == asXML:
		form{media: asXML}.send(c, e.Status, body)
	case media == asJSON || media == asScript:
		form{media: asJSON}.send(c, e.Status, body)
	default:
		c.Send(e.Status, asBytes, []byte("Request "+body.Request+" failed due to "+body.Message))
	}
}
