// SPDX-License-Identifier: Apache-2.0

package proto_test

// These tests check the tables of docs/protocol against this package.

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"paddock/jute"
	"paddock/proto"
)

const docPages = "../docs/protocol/*.md"

// readAll returns the text of the files that match pattern, except tests.
func readAll(t *testing.T, pattern string) string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("no files match %s: %v", pattern, err)
	}
	var all strings.Builder
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(name, "_test.go") {
			all.Write(text)
		}
	}
	return all.String()
}

// docRows returns the rows of all tables whose first columns have the given
// titles. The cells have no backquotes.
func docRows(t *testing.T, titles string) (rows [][]string) {
	t.Helper()
	table := regexp.MustCompile(`\n\n\| ` + regexp.QuoteMeta(titles) + ` \|.*\n.*((?:\n\|.*)+)`)
	for _, m := range table.FindAllStringSubmatch(readAll(t, docPages), -1) {
		for line := range strings.Lines(m[1][1:]) {
			cells := strings.Split(line, "|")[1:]
			for i := range cells {
				cells[i] = strings.Trim(cells[i], " `")
			}
			rows = append(rows, cells)
		}
	}
	if len(rows) == 0 {
		t.Fatalf("no table has the columns %s", titles)
	}
	return rows
}

func docNumber(t *testing.T, s string) int32 {
	t.Helper()
	n, err := strconv.ParseInt(s, 10, 32)
	if err != nil {
		t.Fatal(err)
	}
	return int32(n)
}

func docHex(t *testing.T, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(s, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// docNames has the constants whose name in the pages is not just their name
// here without its prefix.
var docNames = map[string]string{
	"ErrSystem": "SystemError", "ErrMarshalling": "MarshallingError", "ErrAPI": "APIError",
	"ErrNoChildrenForEphemeral": "NoChildrenForEphemerals", "ErrEphemeralOnLocal": "EphemeralOnLocalSession",
	"ErrSessionClosedSASL": "SessionClosedRequireSASLAuth", "ErrThrottled": "ThrottledOp",
	"EventCreated": "NodeCreated", "EventDeleted": "NodeDeleted", "EventDataChanged": "NodeDataChanged",
	"EventChildrenChanged": "NodeChildrenChanged", "FlagPersistentSeqWithTTL": "TTLSequential",
}

// TestDocNumbers reads the constants from the source, so a new one needs a row.
func TestDocNumbers(t *testing.T) {
	source := readAll(t, "*.go")
	constants := func(prefix string) map[int32]string {
		names := map[int32]string{}
		for _, m := range regexp.MustCompile(`\n\t`+prefix+`(\w+) +\w+ += (-?\d+)`).FindAllStringSubmatch(source, -1) {
			name, ok := docNames[prefix+m[1]]
			if !ok {
				name = m[1]
			}
			names[docNumber(t, m[2])] = name
		}
		return names
	}
	tables := map[string]map[int32]string{
		"Opcode": constants("Op"), "Code": constants("Err"), "Packet": constants("Packet"), "Xid": constants("Xid"),
		"Event": constants("Event"), "Flags": constants("Flag"), "Permission": constants("Perm"),
		"Watch type": constants("Watcher"), "Peer state": {}, "Transaction": {},
	}
	tables["Code"][int32(proto.OK)] = "OK"
	for state := proto.Looking; state <= proto.Observing; state++ {
		tables["Peer state"][int32(state)] = state.String()
	}
	for op, name := range tables["Opcode"] {
		if proto.NewTxnBody(proto.OpCode(op)) != nil {
			tables["Transaction"][op] = name
		}
	}
	for title, want := range tables {
		missing := maps.Clone(want)
		for _, row := range docRows(t, title+" | Name") {
			n := docNumber(t, row[0])
			if !strings.EqualFold(strings.ReplaceAll(row[1], " ", ""), want[n]) {
				t.Errorf("%s %d is %q in the pages, want %q", title, n, row[1], want[n])
			}
			delete(missing, n)
		}
		if len(missing) > 0 {
			t.Errorf("table %q lacks %v", title, missing)
		}
	}
}

func TestDocTransactionBodies(t *testing.T) {
	for _, row := range docRows(t, "Transaction | Name | Body") {
		want := proto.NewTxnBody(proto.OpCode(docNumber(t, row[0])))
		if reflect.TypeOf(newRecord(t, row[2])) != reflect.TypeOf(want) {
			t.Errorf("the body of %s is %s in the pages, want %T", row[1], row[2], want)
		}
	}
}

func TestDocStrings(t *testing.T) {
	for _, row := range docRows(t, "Sent | Returned") {
		if got := jute.Normalize(docHex(t, row[0])); got != string(docHex(t, row[1])) {
			t.Errorf("%s returns as %x, the pages say %s", row[0], got, row[1])
		}
	}
}

// TestDocRecords checks that the pages list the fields of every struct, and that
// the codec writes those fields in that order.
func TestDocRecords(t *testing.T) {
	missing := map[string]bool{}
	for _, m := range regexp.MustCompile(`\ntype ([A-Z]\w*) struct`).FindAllStringSubmatch(readAll(t, "*.go"), -1) {
		missing[m[1]] = true
	}
	for _, row := range docRows(t, "Record | Fields") {
		delete(missing, row[0])
		record := newRecord(t, row[0])
		v := reflect.ValueOf(record).Elem()
		var fields []string
		for _, f := range wireFields(v.Type()) {
			fields = append(fields, wireType(f.Type)+" "+f.Name)
		}
		if want := strings.Join(fields, ", "); !strings.EqualFold(row[1], want) {
			t.Errorf("%s is %q in the pages, want %q", row[0], row[1], want)
		}

		fill(v, new(int64))
		var encoded []byte
		switch r := record.(type) {
		case *proto.Txn:
			encoded = r.Append(nil)
		case jute.Record:
			encoded = jute.Marshal(r)
		default:
			continue // TxnDigest and SubTxn are checked as parts of Txn and MultiTxn.
		}
		if listed := join(flatten("", v)); !bytes.Equal(listed, encoded) {
			t.Errorf("%s: the listed fields give %x, the codec %x", row[0], listed, encoded)
		}
	}
	for name := range missing {
		t.Errorf("the pages lack the record %s", name)
	}
}

// newRecord returns a pointer to a new struct of the named type.
func newRecord(t *testing.T, name string) any {
	t.Helper()
	for _, r := range []any{
		&proto.ConnectRequest{}, &proto.ConnectResponse{}, &proto.RequestHeader{}, &proto.ReplyHeader{},
		&proto.WatcherEvent{}, &proto.Auth{}, &proto.SASLToken{}, &proto.ACL{}, &proto.Stat{}, &proto.StatPersisted{},
		&proto.Create{}, &proto.CreateTTL{}, &proto.PathVersion{}, &proto.PathWatch{}, &proto.Path{},
		&proto.SetData{}, &proto.SetACL{}, &proto.Reconfig{}, &proto.PathType{},
		&proto.SetWatches{WithPersistent: true}, &proto.PathStat{}, &proto.DataStat{}, &proto.ACLStat{},
		&proto.Names{}, &proto.NamesStat{}, &proto.Number{}, &proto.ClientInfo{}, &proto.WhoAmI{},
		&proto.MultiHeader{}, &proto.Packet{}, &proto.LearnerInfo{}, &proto.Notification{}, &proto.Txn{},
		&proto.TxnDigest{}, &proto.CreateTxn{}, &proto.CreateContainerTxn{}, &proto.CreateTTLTxn{},
		&proto.DeleteTxn{}, &proto.SetDataTxn{}, &proto.SetACLTxn{}, &proto.CheckTxn{}, &proto.ErrorTxn{},
		&proto.CreateSessionTxn{}, &proto.CloseSessionTxn{}, &proto.SubTxn{}, &proto.MultiTxn{},
		&proto.FilteredList{}, &proto.ListWithStats{}, &proto.PathLimit{}, &proto.CheckStat{}, &proto.NamesStats{},
	} {
		if reflect.TypeOf(r).Elem().Name() == name {
			return r
		}
	}
	t.Fatalf("unknown record %q", name)
	return nil
}

// wireFields returns the fields of a struct as they are on the wire.
func wireFields(typ reflect.Type) (fields []reflect.StructField) {
	for _, f := range reflect.VisibleFields(typ) {
		if typ == reflect.TypeFor[proto.SubTxn]() && f.Name == "Body" {
			f.Type = reflect.TypeFor[[]byte]()
		}
		if f.Name != "OldClient" && f.Name != "WithPersistent" {
			fields = append(fields, f)
		}
	}
	return fields
}

// wireType returns the name that the pages use for a Go type.
func wireType(typ reflect.Type) string {
	switch typ.Kind() {
	case reflect.Uint8:
		return "byte"
	case reflect.Int32, reflect.Uint32:
		return "int"
	case reflect.Int64, reflect.Uint64:
		return "long"
	case reflect.Interface:
		return "record"
	case reflect.Slice:
		if typ.Elem().Kind() == reflect.Uint8 {
			return "buffer"
		}
		return wireType(typ.Elem()) + "[]"
	}
	return typ.Name()
}

// fill gives each field its own value, so that swapped fields encode differently.
func fill(v reflect.Value, counter *int64) {
	*counter++
	switch v.Kind() {
	case reflect.Struct:
		for _, f := range wireFields(v.Type()) {
			fill(v.FieldByIndex(f.Index), counter)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), counter)
	case reflect.Interface:
		v.Set(reflect.ValueOf(&proto.DeleteTxn{Path: "/a"}))
	case reflect.String:
		v.SetString(strconv.FormatInt(*counter, 10))
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(*counter).Convert(v.Type()))
	}
}

// A field is one value on the wire, and one line of a byte example.
type field struct {
	name  string
	bytes []byte
}

func join(fields []field) (b []byte) {
	for _, f := range fields {
		b = append(b, f.bytes...)
	}
	return b
}

func bigEndian(number any) []byte {
	b, err := binary.Append(nil, binary.BigEndian, number)
	if err != nil {
		panic(err)
	}
	return b
}

func withLength(b []byte) []byte { return append(bigEndian(int32(len(b))), b...) }

// flatten encodes v by the rules of docs/protocol/client.md#encoding, without
// package jute.
func flatten(name string, v reflect.Value) (fields []field) {
	switch kind := v.Kind(); {
	case kind == reflect.Interface || kind == reflect.Pointer:
		return flatten(name, v.Elem())
	case kind == reflect.Struct:
		for _, f := range wireFields(v.Type()) {
			value := v.FieldByIndex(f.Index)
			if value.Type() != f.Type { // a record inside a buffer
				value = reflect.ValueOf(join(flatten("", value)))
			}
			fields = append(fields, flatten(f.Name, value)...)
		}
		return fields
	case kind == reflect.String:
		return []field{{name, withLength([]byte(v.String()))}}
	case kind != reflect.Slice:
		return []field{{name, bigEndian(v.Interface())}}
	case v.IsNil():
		return []field{{name, bigEndian(int32(-1))}}
	case wireType(v.Type()) == "buffer":
		return []field{{name, withLength(v.Bytes())}}
	}
	fields = []field{{name, bigEndian(int32(v.Len()))}}
	for i := range v.Len() {
		fields = append(fields, flatten(name, v.Index(i))...)
	}
	return fields
}
