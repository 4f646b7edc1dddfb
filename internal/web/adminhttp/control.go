// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/session"
	"paddock/internal/server"
	"paddock/internal/server/access"
	"paddock/internal/server/admin"
	"paddock/internal/server/ensemble"
	"paddock/internal/web/httpport"
)

// endTime is how long end_session waits for the leader. An election takes less.
const endTime = 10 * time.Second

// maxNamed bounds the znodes that a dry run of end_session names.
const maxNamed = 100

// arguments are the fields of a body, as text. Null is nil.
type arguments map[string]*string

// changing returns the route of a command that changes the running server.
func changing(need access.Need, run func(*Server, exchange, arguments) (admin.Object, error)) route {
	return route{need, func(s *Server, x exchange) error {
		enabled := s.cfg.Admin.Control || x.caller.Owner && s.cfg.Admin.OwnerControl
		if !enabled {
			return refusal{http.StatusServiceUnavailable, "the command is switched off: set admin.control.enabled=true"}
		}
		args, err := readArguments(x)
		if err != nil {
			return refusal{http.StatusBadRequest, err.Error()}
		}
		// Check again, because the caller chooses how long its body takes.
		if err := s.zk.Access().Check(x.caller, need); err != nil {
			return s.forbid(x.req, err)
		}
		fields, err := run(s, x, args)
		if errors.Is(err, server.ErrNoSession) || errors.Is(err, server.ErrNoConnection) {
			return refusal{http.StatusNotFound, err.Error()}
		} else if err != nil {
			return err
		}
		x.reply(http.StatusOK, admin.Result(x.command, fields, nil))
		return nil
	}}
}

func readArguments(r io.Reader) (arguments, error) {
	body, err := io.ReadAll(io.LimitReader(r, maxSmallBody))
	var fields map[string]json.RawMessage
	if err == nil {
		err = json.Unmarshal(body, &fields)
	}
	if err != nil || len(fields) == 0 {
		return nil, fmt.Errorf("the body must be a JSON object with fields, of at most %d bytes", maxSmallBody)
	}
	args := arguments{}
	for name, raw := range fields {
		var text *string
		if json.Unmarshal(raw, &text) != nil { // a float64 would round a session's id
			text = new(string(bytes.TrimSpace(raw)))
		}
		args[name] = text
	}
	return args, nil
}

// take removes a switch from the arguments, and reports whether it is on. A value that is not false counts, as the safer side.
func (a arguments) take(name string) bool {
	defer delete(a, name)
	return a[name] != nil && *a[name] != "false"
}

// only returns the one argument of a command.
func (a arguments) only(name string) (string, error) {
	if len(a) != 1 || a[name] == nil {
		return "", refusal{http.StatusBadRequest, "the body must have the field " + name + ", and no other"}
	}
	return *a[name], nil
}

// logChange logs a change with its author, at a level that the usual settings do not hide.
func (s *Server) logChange(x exchange, message string, details ...any) {
	var names []string
	if x.caller.Owner {
		names = append(names, "owner")
	}
	for _, id := range s.zk.Authority().PublicNames(x.caller.Claimed) {
		names = append(names, id.Scheme+":"+id.User)
	}
	s.log.Warn(message, append(details, "by", strings.Join(names, ","), "peer", x.req.RemoteAddr)...)
}

func (s *Server) endSession(x exchange, args arguments) (admin.Object, error) {
	dryRun := args.take("dry_run")
	text, err := args.only("session")
	if err != nil {
		return nil, err
	}
	id, err := session.ParseID(text)
	if err != nil {
		return nil, refusal{http.StatusBadRequest, err.Error()}
	}
	if dryRun {
		n, err := s.zk.Ephemerals(id)
		return admin.Object{{Key: "session", Value: id.String()}, {Key: "ephemerals", Value: n}, {Key: "paths", Value: s.zk.EphemeralPaths(id, maxNamed)}}, err
	}
	ctx, cancel := context.WithTimeout(x.req.Context(), endTime)
	defer cancel()
	n, err := s.zk.EndSession(ctx, id)
	switch {
	case err == nil:
		s.logChange(x, "an operator has ended a session", "session", id, "ephemerals", n)
	case err != server.ErrNoSession:
		s.logChange(x, "an operator has asked for the end of a session", "session", id)
	}
	return admin.Object{{Key: "session", Value: id.String()}, {Key: "ephemerals", Value: n}}, err
}

func (s *Server) closeConnection(x exchange, args arguments) (admin.Object, error) {
	text, err := args.only("connection")
	if err != nil {
		return nil, err
	}
	id, noID := session.ParseID(text)
	peer, noPeer := netip.ParseAddrPort(text)
	if noID != nil && noPeer != nil {
		return nil, refusal{http.StatusBadRequest, fmt.Sprintf("%.60q is neither a session id nor IP:PORT", text)}
	}
	addr, id, err := s.zk.CloseConnection(id, peer)
	if err != nil {
		return nil, err
	}
	var shown any
	if s.logChange(x, "an operator has closed a connection", "address", addr, "session", id); id != 0 {
		shown = id.String()
	}
	return admin.Object{{Key: "address", Value: addr}, {Key: "session", Value: shown}}, nil
}

func (s *Server) keepMembers(x exchange, args arguments) (admin.Object, error) {
	var ids []int64
	dryRun, removeOnly := args.take("dry_run"), args.take("remove_only")
	text, err := args.only("ids")
	if err != nil {
		return nil, err
	}
	if json.Unmarshal([]byte(text), &ids) != nil || len(ids) == 0 {
		return nil, refusal{http.StatusBadRequest, "ids must be a list of numbers"}
	}
	ctx, cancel := context.WithTimeout(x.req.Context(), endTime)
	defer cancel()
	before, after, err := s.zk.KeepMembers(ctx, ensemble.Keep{IDs: ids, RemoveOnly: removeOnly, DryRun: dryRun})
	if err != nil {
		return nil, err
	}
	if !dryRun && before.Roles() != after.Roles() {
		s.logChange(x, "an operator has changed the members", "from", before.Roles(), "to", after.Roles())
	}
	removed := slices.DeleteFunc(append(before.Voters(), before.Observers()...), func(id int64) bool { return slices.Contains(ids, id) })
	return admin.Object{{Key: "voters", Value: after.Voters()}, {Key: "observers", Value: after.Observers()}, {Key: "removed", Value: removed}}, nil
}

func (s *Server) handOver(x exchange, args arguments) (admin.Object, error) {
	text, err := args.only("to")
	if err != nil {
		return nil, err
	}
	sid, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return nil, refusal{http.StatusBadRequest, fmt.Sprintf("%.60q is not a server ID", text)}
	}
	ctx, cancel := context.WithTimeout(x.req.Context(), endTime)
	defer cancel()
	handed, err := s.zk.HandOverTo(ctx, sid)
	switch {
	case errors.Is(err, ensemble.ErrNotHanded):
		return nil, refusal{http.StatusUnprocessableEntity, err.Error()}
	case errors.Is(err, ensemble.ErrNotLeader), errors.Is(err, ensemble.ErrNoLeader):
		return nil, refusal{http.StatusConflict, err.Error()}
	}
	// Only a request for this server itself changes nothing. After any other error, an election may have taken place.
	changed := err != nil || sid != s.zk.Health().Sid
	if changed {
		s.logChange(x, "an operator has requested a leadership transfer", "to", sid)
	}
	return admin.Object{{Key: "leader", Value: handed.Leader}, {Key: "host", Value: handed.Host},
		{Key: "epoch", Value: handed.Epoch}, {Key: "changed", Value: changed}}, err
}

// changeSettings answers with the named settings, and with those that depend on them and have changed.
func (s *Server) changeSettings(x exchange, args arguments) (admin.Object, error) {
	const name = "change_settings"
	before, after, err := s.zk.Change(args, config.Origin{File: name + " at " + time.Now().UTC().Format(time.RFC3339)})
	if problems, ok := errors.AsType[config.Problems](err); ok {
		for _, p := range problems {
			p.Origin = config.Origin{File: "nothing is changed"}
		}
		return nil, refusal{http.StatusBadRequest, problems.Error()}
	}
	old := map[string]string{}
	for _, set := range before.Settings() {
		old[set.Key] = set.Value
	}
	changed := slices.DeleteFunc(after.Settings(), func(set config.Setting) bool {
		_, named := args[set.Key]
		return !named && set.Value == old[set.Key]
	})
	for _, key := range slices.Sorted(maps.Keys(args)) {
		_, stays := after.Given[key]
		if strings.HasPrefix(key, config.LimitPrefix) && old[key] != "" && !stays { // a rule has no default
			changed = append(changed, config.Setting{Key: key, Origin: "removed", Changeable: true})
		}
	}
	var replaced admin.Object
	for _, set := range changed {
		s.logChange(x, "an operator has changed a setting", "key", set.Key, "from", old[set.Key], "to", set.Value)
		if set.Value != old[set.Key] {
			replaced = append(replaced, admin.Field{Key: set.Key, Value: old[set.Key]})
		}
	}
	answer := s.settingFields(changed)
	if len(replaced) > 0 {
		answer = append(answer, admin.Field{Key: "replaced", Value: replaced})
	}
	unmatched := slices.DeleteFunc(s.zk.UnmatchedRules(), func(key string) bool { return args[key] == nil })
	if len(unmatched) > 0 {
		answer = append(answer, admin.Object{{Key: "unmatched", Value: unmatched}}...)
	}
	return answer, nil
}

// settings shows the configuration, and what has replaced a part of it since the start.
func (s *Server) settings(x exchange) error {
	all := s.zk.InForce().SettingsWith(s.zk.Health().Membership)
	replace := func(key, value, origin string) {
		set := &all[slices.IndexFunc(all, func(set config.Setting) bool { return set.Key == key })]
		set.Value, set.Origin = value, origin
	}
	if level := s.level.Level(); level != s.cfg.Logs.Level {
		replace("log.level", level.String(), "PUT /loglevel")
	}
	port := func(key string, configured int, addr net.Addr) { // a reconfig moves or closes it, and 0 is any
		if portOf(addr) != configured && (addr != nil || s.cfg.Ensemble.ReconfigEnabled) {
			replace(key, strconv.Itoa(portOf(addr)), config.Derived)
		}
	}
	port("clientPort", s.cfg.ClientPort, s.zk.ClientAddr())
	port("secureClientPort", s.cfg.Secure.Port, s.zk.SecureClientAddr())
	port("admin.serverPort", s.cfg.Admin.Port, httpport.Conn(x.req).LocalAddr())
	x.reply(http.StatusOK, admin.Result(x.command, s.settingFields(all), nil))
	return nil
}

// settingFields also says how to reach the other members, so that a client can compare their settings.
func (s *Server) settingFields(all []config.Setting) admin.Object {
	var list []admin.Object
	for _, s := range all {
		list = append(list, admin.Object{{Key: "key", Value: s.Key}, {Key: "value", Value: s.Value}, {Key: "origin", Value: s.Origin},
			{Key: "changeable", Value: s.Changeable}, {Key: "unused", Value: s.Unused}})
	}
	fields := admin.Object{{Key: "settings", Value: list}}
	if h := s.zk.Health(); h.Membership != nil {
		fields = append(fields, admin.Field{Key: "ensemble", Value: admin.Object{
			{Key: "server_id", Value: h.Sid}, {Key: "members", Value: h.Membership.String()},
			{Key: "client_port", Value: portOf(s.zk.ClientAddr())}, {Key: "secure_port", Value: portOf(s.zk.SecureClientAddr())},
		}})
	}
	return fields
}

// portOf returns 0 for a port that is not open.
func portOf(addr net.Addr) int {
	if a, ok := addr.(*net.TCPAddr); ok {
		return a.Port
	}
	return 0
}
