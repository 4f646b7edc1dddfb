// SPDX-License-Identifier: Apache-2.0

package consoletest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"

	"paddock/internal/web/console"
)

// Described returns the operations of openapi.yaml, by their patterns for http.ServeMux. An object with
// properties may have no others, unless it says so or is part of an allOf.
var Described = sync.OnceValues(func() (map[string]*routers.Route, error) {
	doc, err := openapi3.NewLoader().LoadFromData(console.OpenAPI)
	if err == nil {
		err = doc.Validate(context.Background())
	}
	if err != nil {
		return nil, fmt.Errorf("openapi.yaml: %w", err)
	}
	routes, open := map[string]*routers.Route{}, map[*openapi3.Schema]bool{}
	for _, schema := range doc.Components.Schemas {
		collect(schema, open, false)
	}
	for path, item := range doc.Paths.Map() {
		pattern := strings.Replace(path, "{path}", "{path...}", 1)
		if strings.HasSuffix(pattern, "/") {
			pattern += "{$}"
		}
		for method, op := range item.Operations() {
			routes[method+" "+pattern] = &routers.Route{Spec: doc, Path: path, PathItem: item, Method: method, Operation: op}
			for _, response := range op.Responses.Map() {
				for _, media := range response.Value.Content {
					collect(media.Schema, open, false)
				}
			}
		}
	}
	for s, isOpen := range open {
		if more := &s.AdditionalProperties; !isOpen && len(s.Properties) > 0 && more.Has == nil && more.Schema == nil {
			more.Has = new(false)
		}
	}
	return routes, nil
})

// collect adds the schemas at and below ref to open, with whether they take part in an allOf.
func collect(ref *openapi3.SchemaRef, open map[*openapi3.Schema]bool, part bool) {
	if ref == nil {
		return
	}
	s := ref.Value
	was, seen := open[s]
	if open[s] = was || part || len(s.AllOf) > 0; seen {
		return
	}
	for _, sub := range s.AllOf {
		collect(sub, open, len(s.AllOf) > 1 || len(s.Properties) > 0)
	}
	for _, sub := range s.Properties {
		collect(sub, open, false)
	}
	for _, sub := range slices.Concat(s.OneOf, s.AnyOf, openapi3.SchemaRefs{s.Items, s.AdditionalProperties.Schema}) {
		collect(sub, open, false)
	}
}

// A checker stands before a console. It fails the test if an answer is not as described, or if a
// request that is not as described succeeds.
type checker struct {
	t       testing.TB
	console http.Handler
	mux     http.ServeMux
}

func newChecker(t testing.TB, c http.Handler, opt console.Options) http.Handler {
	routes, err := Described()
	if err != nil {
		t.Fatal(err)
	}
	k := &checker{t: t, console: c}
	prefixes := map[string]bool{opt.Prefix: true}
	for _, e := range opt.Ensembles {
		prefixes[opt.Prefix+e.Prefix] = true
	}
	for pattern, route := range routes {
		for prefix := range prefixes {
			k.mux.HandleFunc(strings.Replace(pattern, " ", " "+prefix, 1), func(w http.ResponseWriter, r *http.Request) { k.check(route, w, r) })
		}
	}
	return k
}

func (k *checker) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h, pattern := k.mux.Handler(r)
	if _, own := h.(http.HandlerFunc); own && pattern != "" { // not one of the mux's redirects
		k.mux.ServeHTTP(w, r)
	} else {
		k.console.ServeHTTP(w, r)
	}
}

func (k *checker) check(route *routers.Route, w http.ResponseWriter, r *http.Request) {
	var sent bytes.Buffer
	served, answer := r.Clone(r.Context()), &recorder{ResponseWriter: w, status: http.StatusOK}
	served.Body = io.NopCloser(io.TeeReader(r.Body, &sent))
	k.console.ServeHTTP(answer, served)

	r = r.Clone(context.Background())
	r.Body = io.NopCloser(&sent)
	in := &openapi3filter.RequestValidationInput{Request: r, Route: route, PathParams: map[string]string{}, Options: &openapi3filter.Options{
		AuthenticationFunc: openapi3filter.NoopAuthenticationFunc, SkipSettingDefaults: true, ExcludeRequestBody: !isJSON(r.Header),
	}}
	if answer.status < http.StatusBadRequest {
		if err := checkRequest(in); err != nil {
			k.t.Errorf("%s %.200s succeeded, but openapi.yaml does not allow it: %.1000v", r.Method, r.URL, err)
		}
	}
	if err := checkAnswer(in, answer); err != nil {
		k.t.Errorf("%s %.200s: the answer %d is not as openapi.yaml says: %.1000v", r.Method, r.URL, answer.status, err)
	}
}

func checkRequest(in *openapi3filter.RequestValidationInput) error {
	described := slices.Concat(in.Route.PathItem.Parameters, in.Route.Operation.Parameters)
	for _, p := range described {
		if p.Value.In == openapi3.ParameterInPath {
			in.PathParams[p.Value.Name] = cmp.Or(in.Request.PathValue(p.Value.Name), "/")
		}
	}
	for name := range in.Request.URL.Query() {
		if described.GetByInAndName(openapi3.ParameterInQuery, name) == nil {
			return fmt.Errorf("no parameter %s", name)
		}
	}
	return openapi3filter.ValidateRequest(context.Background(), in)
}

func checkAnswer(in *openapi3filter.RequestValidationInput, answer *recorder) error {
	responses := in.Route.Operation.Responses
	described := responses.Status(answer.status)
	if described == nil && answer.status >= http.StatusBadRequest {
		described = responses.Default()
	}
	kind := answer.Header().Get("Content-Type")
	switch {
	case described == nil:
		return errors.New("no such status")
	case answer.body.Len() == 0 || in.Request.Method == http.MethodHead:
		return nil
	case described.Value.Content.Get(kind) == nil:
		return fmt.Errorf("no content of the type %q", kind)
	}
	return openapi3filter.ValidateResponse(context.Background(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: in, Status: answer.status, Header: answer.Header(), Body: io.NopCloser(&answer.body),
		Options: &openapi3filter.Options{ExcludeResponseBody: !isJSON(answer.Header())},
	})
}

func isJSON(h http.Header) bool {
	kind, _, _ := mime.ParseMediaType(h.Get("Content-Type"))
	return kind == "application/json"
}

// A recorder keeps an answer's status, and its JSON or the beginning of another body.
type recorder struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
}

func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(b []byte) (int, error) {
	if r.body.Len() == 0 || isJSON(r.Header()) {
		r.body.Write(b)
	}
	return r.ResponseWriter.Write(b)
}
