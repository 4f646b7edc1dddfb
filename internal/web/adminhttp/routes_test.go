// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"paddock/internal/server/admin"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

// guarded has a request for each route that is not for anyone, and the callers of
// TestEveryRoute that may make it besides the operators.
var guarded = map[string]struct {
	request
	may string
}{
	pprofPath:          {request{path: "/debug/pprof/"}, "anonymous stranger billing"},
	"PUT /loglevel":    {request{method: "PUT", path: "/loglevel", body: "info"}, "stranger billing"},
	"shed_connections": {request{path: "/commands/shed_connections", body: `{"percentage":0}`}, "stranger billing"},
	snapshotToDisk:     {request{path: "/commands/snapshot?streaming=false"}, "stranger billing"},
	"snapshot":         {request{path: "/commands/snapshot"}, "billing"},
	"restore":          {request{path: "/commands/restore", body: "no snapshot"}, "billing"},                   // 500 if it is allowed
	"end_session":      {request{path: "/commands/end_session", body: `{"session":"0x1"}`}, "billing"},         // 404
	"close_connection": {request{path: "/commands/close_connection", body: `{"connection":"0x1"}`}, "billing"}, // 404
	"change_settings":  {request{path: "/commands/change_settings", body: `{"maxCnxns":0}`}, "billing"},
	"usage":            {request{path: "/commands/usage"}, ""},                             // not even for them
	"keep_members":     {request{path: "/commands/keep_members", body: `{"ids":[1]}`}, ""}, // 409
	"handover":         {request{path: "/commands/handover", body: `{"to":1}`}, "billing"}, // 422
}

// statusIfAllowed has the requests of guarded that fail after they are authorized.
var statusIfAllowed = map[string]int{
	"restore": 500, "end_session": 404, "close_connection": 404, "keep_members": 409, "handover": 422,
}

// forAnyone lists the other routes. A new one belongs here only if it shows and changes no znode.
var forAnyone = strings.Fields(`/livez /readyz /loglevel /commands ruok monitor server_stats stats connections watch_summary
	configuration initial_configuration environment dirs hash is_read_only last_snapshot leader observers voting_view zabstate
	get_trace_mask stat_reset connection_stat_reset observer_connection_stat_reset set_trace_mask system_properties
	dump watches watches_by_path followers provenance settings owner`)

// requestFor returns a request for a route, and fails if this file does not know the route.
func requestFor(t *testing.T, name string) request {
	page := strings.TrimPrefix(name, "GET ")
	switch g, ok := guarded[name]; {
	case ok:
		return g.request
	case name == unknownCommand:
		return request{path: "/commands/PUT /loglevel"}
	case !slices.Contains(forAnyone, page):
		t.Fatalf("nobody has decided who may use the route %q", name)
	case page[0] == '/':
		return request{path: page}
	}
	return request{path: "/commands/" + name}
}

func TestEveryCommandHasARoute(t *testing.T) {
	for _, name := range slices.AppendSeq(admin.Commands(), maps.Keys(ownCommands)) {
		if routes[name].serve == nil {
			t.Errorf("%s has no row in routes", name)
		}
	}
	if len(routes) != len(guarded)+len(forAnyone)+1 {
		t.Errorf("%d routes, but this file has %d and %d", len(routes), len(guarded), len(forAnyone))
	}
}

// The root is open, and billing has closed its znodes.
func TestEveryRoute(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		callers := map[string]string{"anonymous": "", "stranger": stranger, "billing": billing, "operator": operator, "super": super}
		for _, admitted := range []bool{true, false} {
			s := startSecured(t, keys{"admin.pprof.enabled": "true", "admin.operators": digestOf(operator).String()})
			s.closeBilling(proto.PermAll)
			if !admitted {
				s = s.restartWith(requiredSASL)
			}
			for name := range routes {
				for caller, header := range callers {
					q := requestFor(t, name)
					q.auth = header
					res, body, err := s.try(q)
					must(t, err)
					isOperator := caller == "operator" || caller == "super"
					want := 200
					switch g, ok := guarded[name]; {
					case !ok || isOperator && name != "usage" || admitted && strings.Contains(g.may, caller):
						want = cmp.Or(statusIfAllowed[name], 200)
					case header == "":
						want = 401
					default:
						want = 403
					}
					if res.StatusCode != want {
						t.Errorf("%s as %s, admitted=%t: status %d, want %d: %.200s", name, caller, admitted, res.StatusCode, want, body)
					}
					if mayRead := isOperator || admitted && caller == "billing"; !mayRead && strings.Contains(body, "closed-") {
						t.Errorf("%s shows a closed znode to %s, admitted=%t", name, caller, admitted)
					}
				}
			}
		}
	})
}

func TestOpenTreeLetsOnlyOperatorsChangeTheMembers(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startSecured(t, keys{"admin.operators": digestOf(operator).String()})
		allowed := statusIfAllowed["keep_members"]
		statuses := map[string]int{"": 401, "ip": 403, stranger: 403, operator: allowed, super: allowed}
		for header, status := range statuses {
			q := requestFor(t, "keep_members")
			q.auth = header
			s.want(q, status, "")
		}
	})
}

func TestOperatorsOnly(t *testing.T) {
	changesToo := strings.Fields("stat_reset connection_stat_reset observer_connection_stat_reset set_trace_mask")
	for _, skipACL := range []string{"no", "yes"} {
		testnet.Bubble(t, func(t *testing.T) {
			s := startSecured(t, keys{"admin.operatorsOnly": "true", "admin.operators": digestOf(operator).String(),
				"admin.pprof.enabled": "true", "skipACL": skipACL})
			for name := range routes {
				if name == "usage" { // only for the owner
					continue
				}
				_, closed := guarded[name]
				closed = closed && name != pprofPath || slices.Contains(changesToo, name)
				for header, refusal := range map[string]int{"": 401, "ip": 403, stranger: 403, operator + "x": 403, operator: 0, super: 0} {
					q := requestFor(t, name)
					q.auth = header
					if closed && refusal != 0 {
						s.want(q, refusal, "needs a login from admin.operators")
					} else {
						s.want(q, cmp.Or(statusIfAllowed[name], 200), "")
					}
				}
			}
		})
	}
}

func TestOperatorsOnlyIgnoresTheRootsACL(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startSecured(t, keys{"admin.pprof.enabled": "true"})
		s.protect(proto.PermAll, "digest", string(digestOf(stranger)))
		s = s.restartWith(requiredSASL)
		s.want(request{path: "/commands/snapshot?streaming=false", auth: stranger}, 200, "")
		s = s.restartWith(keys{"admin.operatorsOnly": "true"})
		for _, g := range guarded {
			g.auth = stranger
			s.want(g.request, 403, "Not authorized")
		}
	})
}

func TestNoRouteServesAForeignSite(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startSecured(t, keys{"admin.pprof.enabled": "true", "admin.allowedHosts": "zk.example"})
		for name := range routes {
			want := cmp.Or(map[string]int{livez: 200, readyz: 200}[name], 403)
			q := requestFor(t, name)
			q.auth, q.host = super, "pages.example"
			s.want(q, want, "")
			q.host, q.origin = "localhost", "http://pages.example"
			s.want(q, want, "")
		}
		s.want(request{path: snapshot.path, auth: super, host: "zk.example", origin: "https://zk.example:8443"}, 200, "ZKSN")
	})
}

func TestOtherSpellingsNeedTheSame(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startSecured(t, nil)
		s.closeBilling(proto.PermAll)
		for _, path := range []string{"snap", "snapshot?streaming=TRUE", "snapshot?streaming=true&streaming=false", "%73napshot"} {
			s.want(request{path: "/commands/" + path, auth: stranger}, 403, "ACLs deny this caller")
		}
		s.want(request{path: "/commands/rest", auth: stranger, body: "x"}, 403, "ACLs deny this caller")
		s.want(request{path: "/commands/snapshot?streaming=false&streaming=true", auth: stranger}, 200, `"error" : null`)
		for _, alias := range []string{"wchc", "wchp"} {
			s.want(request{path: "/commands/" + alias}, 200, "paths_left_out")
		}
	})
}
