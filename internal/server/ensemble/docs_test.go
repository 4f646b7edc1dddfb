// SPDX-License-Identifier: Apache-2.0

package ensemble

// These tests check the specification of paddock's own formats in docs/protocol against the code.
// They are in this package because the vote codec is unexported.

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"paddock/internal/consensus/liveness"
	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/proto"
)

func TestDocVote(t *testing.T) {
	section := readDocSection(t, "docs/protocol/election.md", "example-vote")
	head, annotated := parseDocBytes(t, section.block(t, "text"))
	body := slices.Concat(head[4:], section.compactJSON(t))
	vote, err := ballot{body: body}.decode(slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if vote.Config == nil {
		t.Error("the membership is invalid")
	}
	decoded := map[string]int64{
		"length":        int64(len(body)),
		"state":         int64(vote.Note.State),
		"leader":        vote.Note.Leader,
		"zxid":          int64(vote.Note.Zxid),
		"electionEpoch": vote.Note.ElectionEpoch,
		"peerEpoch":     vote.Note.PeerEpoch,
		"version":       int64(vote.Note.Version),
		"config":        int64(len(vote.Note.Config)),
	}
	if !maps.Equal(decoded, annotated) {
		t.Errorf("decoded %v, but the page says %v", decoded, annotated)
	}

	// The decoder ignores unknown fields, so only a round trip shows that it read them all.
	encoded := sign(encodeVote(zab.Vote{Note: vote.Note, Extra: vote.Extra}), callerOf(body))
	if !bytes.Equal(encoded, body) {
		t.Errorf("round trip:\n got %q\nwant %q", encoded, body)
	}
}

func TestDocLineageFile(t *testing.T) {
	section := readDocSection(t, "docs/protocol/storage-format.md", "example-lineage-file")
	file := append(section.compactJSON(t), '\n')
	decoded, err := lineage.Decode(file)
	if err != nil {
		t.Fatal(err)
	}
	if encoded := decoded.Encode(); !bytes.Equal(encoded, file) {
		t.Errorf("round trip:\n got %s\nwant %s", encoded, file)
	}
}

func TestDocHeartbeatFields(t *testing.T) {
	wireTypes := map[reflect.Kind]string{reflect.Bool: "bool", reflect.Int64: "long"}
	var got, want []string
	for _, row := range readDocSection(t, "docs/protocol/quorum.md", "heartbeats").rows(t) {
		got = append(got, row.typ+" "+row.name)
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[liveness.Beat]()) {
		want = append(want, wireTypes[field.Type.Kind()]+" "+strings.ToLower(field.Name))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the page lists %q, want %q", got, want)
	}
}

func TestDocJSONFields(t *testing.T) {
	for _, tt := range []struct {
		page, anchor string
		typ          reflect.Type
	}{
		{"docs/protocol/election.md", "paddocks-addition", reflect.TypeFor[addition]()},
		{"docs/protocol/storage-format.md", "the-lineage-file", reflect.TypeFor[lineage.Lineage]()},
		{"docs/protocol/storage-format.md", "the-server-file", reflect.TypeFor[datadir.ServerNote]()},
		{"docs/protocol/storage-format.md", "replaced-data", reflect.TypeFor[storage.ReplacedData]()},
		{"docs/protocol/storage-format.md", "the-manifest-of-a-backup", reflect.TypeFor[manifest.Manifest]()},
		{"docs/protocol/membership.md", "the-members-file", reflect.TypeFor[datadir.MembersNote]()},
	} {
		t.Run(tt.anchor, func(t *testing.T) { checkDocObject(t, tt.page, tt.anchor, tt.typ) })
	}
}

// checkDocObject checks that a section has exactly one row for each JSON field of a struct.
func checkDocObject(t *testing.T, page, anchor string, typ reflect.Type) {
	t.Helper()
	fields := jsonFields(typ)
	for _, row := range readDocSection(t, page, anchor).rows(t) {
		field, ok := fields[row.name]
		if !ok {
			t.Errorf("%s#%s: %q is repeated, or is not a field of %s", page, anchor, row.name, typ)
			continue
		}
		delete(fields, row.name)
		optional := strings.Contains(field.Tag.Get("json"), ",omit")
		if optional == (row.ifAbsent == "Always written") {
			t.Errorf("%s#%s: %q contradicts the tag %s", page, anchor, row.ifAbsent, field.Tag)
		}
		checkDocType(t, page, row, field.Type)
	}
	for name := range fields {
		t.Errorf("%s#%s has no row for the field %q of %s", page, anchor, name, typ)
	}
}

// docTypes maps Go types to the names in docs/protocol/README.md#json-types.
var docTypes = map[reflect.Type]string{
	reflect.TypeFor[bool]():                      "bool",
	reflect.TypeFor[string]():                    "string",
	reflect.TypeFor[lineage.Kind]():              "string",
	reflect.TypeFor[lineage.Relation]():          "string",
	reflect.TypeFor[int]():                       "int",
	reflect.TypeFor[int64]():                     "int",
	reflect.TypeFor[uint64]():                    "uint",
	reflect.TypeFor[peernet.Token]():             "uint",
	reflect.TypeFor[proto.Zxid]():                "zxid",
	reflect.TypeFor[manifest.Zxid]():             "hex zxid",
	reflect.TypeFor[time.Duration]():             "duration",
	reflect.TypeFor[time.Time]():                 "time",
	reflect.TypeFor[lineage.Txn]():               "fingerprint",
	reflect.TypeFor[quorum.Weighting]():          "weights",
	reflect.TypeFor[map[int64]map[int64]int64](): "weights",
	reflect.TypeFor[map[int64]string]():          "string map",
	reflect.TypeFor[map[string]string]():         "string map",
}

var docLink = regexp.MustCompile(`^\[.+\]\(#(.+)\)$`)

// checkDocType checks a row's type. A nested object must link to its own section, which is checked in turn.
func checkDocType(t *testing.T, page string, row docRow, fieldType reflect.Type) {
	t.Helper()
	typ := fieldType
	isSlice := typ.Kind() == reflect.Slice
	if isSlice || typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	name, isArray := strings.CutSuffix(row.typ, "[]")
	link := docLink.FindStringSubmatch(name)
	isObject := link != nil && typ.Kind() == reflect.Struct
	if isArray != isSlice || (!isObject && name != docTypes[typ]) {
		t.Errorf("%s: %q is documented as %s, but is %s", page, row.name, row.typ, fieldType)
	}
	if isObject {
		checkDocObject(t, page, link[1], typ)
	}
}

// jsonFields returns a struct's fields by their JSON names. It skips the lineage embedded in a card,
// which is documented with the lineage file.
func jsonFields(typ reflect.Type) map[string]reflect.StructField {
	if typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	fields := map[string]reflect.StructField{}
	for i := range typ.NumField() {
		field := typ.Field(i)
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case field.Anonymous && field.Type == reflect.TypeFor[lineage.Lineage]():
		case field.Anonymous && name == "":
			maps.Copy(fields, jsonFields(field.Type))
		case field.IsExported() && name != "-":
			fields[cmp.Or(name, field.Name)] = field
		}
	}
	return fields
}

// A docSection is the text between a heading and the next heading of any level.
type docSection string

// A docRow is a row of a field table.
type docRow struct{ name, typ, ifAbsent string }

var (
	docHeading    = regexp.MustCompile(`(?m)^#+ `)
	docFieldTable = regexp.MustCompile(`\| Field \| Type \| Meaning \| If absent \|\n.*\n((?:\|.*\n)+)`)
	docFieldRow   = regexp.MustCompile("^\\| `(\\w+)` \\| ([^|]+) \\| [^|]+ \\| ([^|]+) \\|\n")
	docNumberLine = regexp.MustCompile(`^([0-9a-f]+) +(\w+) = (\w+)`)
)

func readDocSection(t *testing.T, page, anchor string) docSection {
	t.Helper()
	text, err := os.ReadFile("../../../" + page)
	if err != nil {
		t.Fatal(err)
	}
	toAnchor := strings.NewReplacer(" ", "-", "'", "")
	for _, section := range docHeading.Split(string(text), -1) {
		title, body, _ := strings.Cut(section, "\n")
		if strings.EqualFold(toAnchor.Replace(title), anchor) {
			return docSection(body)
		}
	}
	t.Fatalf("%s has no section #%s", page, anchor)
	return ""
}

func (s docSection) rows(t *testing.T) (rows []docRow) {
	t.Helper()
	for _, table := range docFieldTable.FindAllStringSubmatch(string(s), -1) {
		for line := range strings.Lines(table[1]) {
			cells := docFieldRow.FindStringSubmatch(line)
			if cells == nil {
				t.Fatalf("incomplete row: %s", line)
			}
			rows = append(rows, docRow{name: cells[1], typ: cells[2], ifAbsent: cells[3]})
		}
	}
	return rows
}

// block returns the section's first code block in a language.
func (s docSection) block(t *testing.T, language string) string {
	t.Helper()
	_, rest, _ := strings.Cut(string(s), "```"+language+"\n")
	block, _, ok := strings.Cut(rest, "```")
	if !ok {
		t.Fatalf("the section has no %s block", language)
	}
	return block
}

func (s docSection) compactJSON(t *testing.T) []byte {
	t.Helper()
	var compact bytes.Buffer
	err := json.Compact(&compact, []byte(s.block(t, "json")))
	if err != nil {
		t.Fatal(err)
	}
	return compact.Bytes()
}

// parseDocBytes reads lines that are either a quoted string or "HEX name = value".
// It returns their bytes, and the values by name.
func parseDocBytes(t *testing.T, block string) (data []byte, values map[string]int64) {
	t.Helper()
	values = map[string]int64{}
	for line := range strings.Lines(block) {
		if text, err := strconv.Unquote(strings.TrimSpace(line)); err == nil {
			data = append(data, text...)
			continue
		}
		m := docNumberLine.FindStringSubmatch(line)
		if m == nil {
			t.Fatalf("malformed line: %s", line)
		}
		digits, name := m[1], m[2]
		encoded, hexErr := strconv.ParseInt(digits, 16, 64)
		value, err := strconv.ParseInt(m[3], 0, 64)
		if hexErr != nil || err != nil || encoded != value {
			t.Fatalf("bytes and value do not match: %s", line)
		}
		values[name] = value
		data, err = hex.AppendDecode(data, []byte(digits))
		if err != nil {
			t.Fatal(err)
		}
	}
	return data, values
}
