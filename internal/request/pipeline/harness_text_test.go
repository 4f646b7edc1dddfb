// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"paddock/jute"
	"paddock/proto"
)

// This file has requests and replies as text. testdata/README.md describes the form.

type request struct {
	op   proto.OpCode
	path string
	body []byte
}

// words are the arguments of a line, each a name or name=value. Reading one removes
// it, so that a misspelt one is left over.
type words []string

func (w *words) next() string { return strings.Join(take((*[]string)(w), 1), "") }

func (w *words) value(name string) (string, bool) {
	for i, word := range *w {
		if key, value, _ := strings.Cut(word, "="); key == name {
			*w = append((*w)[:i], (*w)[i+1:]...)
			return value, true
		}
	}
	return "", false
}

func (w *words) has(name string) bool {
	_, ok := w.value(name)
	return ok
}

func (w *words) number(name string, otherwise int64) int64 {
	if value, ok := w.value(name); ok {
		return number(value)
	}
	return otherwise
}

func (w *words) end() {
	if len(*w) > 0 {
		panic(syntaxError(strings.Join(*w, " ")))
	}
}

// syntaxError is the panic of text that cannot be parsed.
type syntaxError string

func number(text string) int64 {
	n, err := strconv.ParseInt(text, 0, 64)
	if err != nil {
		panic(syntaxError(text))
	}
	return n
}

var opcodes = func() map[string]proto.OpCode {
	byName := map[string]proto.OpCode{"unknownOp": 1234}
	for op := proto.OpCloseSession; op <= proto.OpWhoAmI; op++ {
		byName[op.String()] = op
	}
	return byName
}()

// parse encodes a request such as setData /a "new" version=3.
func parse(text string) request {
	name, rest, _ := strings.Cut(strings.TrimSpace(text), " ")
	if name == "truncated" {
		q := parse(rest)
		q.body = q.body[:len(q.body)/2]
		return q
	}
	q, w := request{op: opcodes[name]}, words(strings.Fields(rest))
	switch name {
	case "ping", "closeSession", "unknownOp":
	case "createSession":
		q.body = jute.Marshal(&proto.CreateSessionTxn{TimeOut: 30000})
	case "reconfig":
		q.body = jute.Marshal(&proto.Reconfig{Joining: "server.4=four", CurConfigID: -1})
	case "auth":
		q.body = jute.Marshal(&proto.Auth{Scheme: w.next(), Auth: []byte(w.next())})
	case "multi":
		for text := range strings.FieldsFuncSeq(rest, func(r rune) bool { return r == ',' }) {
			step := parse(text)
			q.body = append(jute.Append(q.body, &proto.MultiHeader{Type: step.op, Err: -1}), step.body...)
		}
		end := proto.MultiEnd
		q.body, w = jute.Append(q.body, &end), nil
	default:
		q.path = w.next()
		q.body = jute.Marshal(parsePathRequest(name, q.path, &w))
	}
	w.end()
	return q
}

func parsePathRequest(name, path string, w *words) jute.Record {
	if path == "null" {
		path = jute.Null()
	}
	version := func() int32 { return int32(w.number("version", -1)) }
	data := func() []byte {
		if len(*w) == 0 || !strings.HasPrefix((*w)[0], `"`) {
			return nil
		}
		return []byte(strings.Trim(w.next(), `"`))
	}
	flag := func(name string, value int32) int32 {
		if w.has(name) {
			return value
		}
		return 0
	}
	switch name {
	case "create", "create2":
		return &proto.Create{Path: path, Data: data(), ACL: parseACL(w), Flags: flag("ephemeral", proto.FlagEphemeral) | flag("sequential", proto.FlagSequential)}
	case "createContainer":
		return &proto.Create{Path: path, Data: data(), ACL: parseACL(w), Flags: proto.FlagContainer}
	case "createTTL":
		q := &proto.CreateTTL{Path: path, Data: data(), ACL: parseACL(w), Flags: proto.FlagTTL, TTL: w.number("ttl", -1)}
		if w.has("persistent") {
			q.Flags = proto.FlagPersistent
		}
		return q
	case "setData":
		return &proto.SetData{Path: path, Data: data(), Version: version()}
	case "setACL":
		return &proto.SetACL{Path: path, ACL: parseACL(w), Version: version()}
	case "delete", "check":
		return &proto.PathVersion{Path: path, Version: version()}
	case "sync", "deleteContainer":
		return &proto.Path{Path: path}
	case "getData", "exists", "getChildren", "getChildren2":
		return &proto.PathWatch{Path: path, Watch: w.has("watch")}
	case "addWatch":
		return &proto.PathType{Path: path, Type: flag("recursive", proto.AddWatchPersistentRecursive)}
	}
	panic(syntaxError(name))
}

func parseACL(w *words) []proto.ACL {
	const letters = "rwcda" // in the order of their bits
	text, _ := w.value("acl")
	switch text {
	case "empty":
		return []proto.ACL{}
	case "auth":
		return []proto.ACL{{Perms: proto.PermAll, Scheme: "auth"}}
	}
	entry := proto.ACL{Scheme: "world", ID: "anyone"}
	for _, letter := range cmp.Or(text, letters) {
		bit := strings.IndexRune(letters, letter)
		if bit < 0 {
			panic(syntaxError(text))
		}
		entry.Perms |= 1 << bit
	}
	return []proto.ACL{entry}
}

// codeNames are the names of ZooKeeper's exceptions.
var codeNames = map[proto.Code]string{
	proto.OK: "ok", proto.ErrRuntimeInconsistency: "RuntimeInconsistency", proto.ErrMarshalling: "MarshallingError",
	proto.ErrUnimplemented: "Unimplemented", proto.ErrBadArguments: "BadArguments", proto.ErrNewConfigNoQuorum: "NewConfigNoQuorum",
	proto.ErrNoNode: "NoNode", proto.ErrNoAuth: "NoAuth", proto.ErrBadVersion: "BadVersion", proto.ErrNodeExists: "NodeExists",
	proto.ErrNoChildrenForEphemeral: "NoChildrenForEphemerals", proto.ErrNotEmpty: "NotEmpty", proto.ErrInvalidACL: "InvalidACL",
	proto.ErrSessionExpired: "SessionExpired", proto.ErrSessionMoved: "SessionMoved", proto.ErrNotReadOnly: "NotReadOnly",
	proto.ErrEphemeralOnLocal: "EphemeralOnLocalSession", proto.ErrReconfigDisabled: "ReconfigDisabled",
}

func codeName(code proto.Code) string {
	return cmp.Or(codeNames[code], fmt.Sprint("code ", int32(code)))
}

// describe returns an event, or the reply to q, as text.
func describe(q request, r reply) (text string) {
	in, name := jute.Decoder(r.body), strings.TrimSpace(q.op.String()+" "+q.path)
	switch {
	case r.xid == proto.XidEvent:
		var event proto.WatcherEvent
		event.Fields(&in)
		text = "event " + event.Type.String() + " " + event.Path
	case r.code != proto.OK:
		text = name + ": " + codeName(r.code)
	default:
		text = name + ": " + describeResult(q, &in)
	}
	var extra bool
	if in.Err() != nil {
		text += " (truncated)"
	} else if in.Bool(&extra); in.Err() == nil {
		text += " (and more bytes)"
	}
	return text
}

func describeResult(q request, in *jute.Coder) string {
	var (
		text string
		stat proto.Stat
	)
	switch q.op {
	case proto.OpCreate, proto.OpSync, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL:
		if in.String(&text); q.op != proto.OpCreate && q.op != proto.OpSync {
			stat.Fields(in)
		}
		if text != q.path {
			return "ok " + text
		}
	case proto.OpGetData, proto.OpReconfig:
		var data []byte
		in.Buffer(&data)
		stat.Fields(in)
		return strconv.Quote(string(data))
	case proto.OpSetData:
		stat.Fields(in)
		return fmt.Sprint("ok version=", stat.Version)
	case proto.OpSetACL:
		stat.Fields(in)
	case proto.OpExists:
		stat.Fields(in)
		return fmt.Sprintf("version=%d mzxid=%s", stat.Version, stat.Mzxid)
	case proto.OpGetChildren:
		var names proto.Names
		names.Fields(in)
		return strings.Trim(fmt.Sprint(names), "{}")
	case proto.OpError, proto.OpAddWatch:
		var code int32
		in.Int(&code)
		return codeName(proto.Code(code))
	case proto.OpMulti:
		var results []string
		var h proto.MultiHeader
		for h.Fields(in); !h.Done && in.Err() == nil; h.Fields(in) {
			results = append(results, describeResult(request{op: h.Type}, in))
		}
		return "[" + strings.Join(results, ", ") + "]"
	}
	return "ok"
}
