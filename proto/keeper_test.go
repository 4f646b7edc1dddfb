// SPDX-License-Identifier: Apache-2.0

package proto

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"strings"
	"testing"

	"paddock/jute"
)

func TestFeatures(t *testing.T) {
	for name, row := range map[string]struct {
		data []byte
		want Features
	}{
		"none":         {[]byte{}, 0},
		"one byte":     {[]byte{0x80}, FeatureFilteredList},
		"transactions": {[]byte{0xc2, 0x20}, FeatureFilteredList | FeatureMultiRead | FeatureCheckStat | FeatureListWithStats},
		"the others": {[]byte{0x3c, 0x52}, FeatureCheckNotExists | FeatureCreateIfNotExists | FeatureRemoveRecursive |
			FeatureMultiWatches | FeatureTryRemove | FeatureListRecursive | FeatureMaxRequestSize},
	} {
		if got := ParseFeatures(row.data); got != row.want || !bytes.Equal(got.Bytes(), row.data) {
			t.Errorf("%s: %x is read as %#x and written as %x", name, row.data, got, got.Bytes())
		}
	}
	if f := ParseFeatures([]byte{0x40, 0, 0, 0, 0xff}); !f.Has(FeatureMultiRead) || f.Has(FeatureMultiRead|FeatureCheckStat) {
		t.Errorf("five bytes are read as %#x", f)
	}
}

// The numbers and the layouts are those in ClickHouse's source.
func TestKeeperBytes(t *testing.T) {
	const path, statBytes = "00000002 2f61 ", "0000000000000001 0000000000000002 0000000000000003 0000000000000004 " +
		"00000005 00000006 00000007 0000000000000008 00000009 0000000a 000000000000000b "
	stat := Stat{Czxid: 1, Mzxid: 2, Ctime: 3, Mtime: 4, Version: 5, Cversion: 6, Aversion: 7,
		EphemeralOwner: 8, DataLength: 9, NumChildren: 10, Pzxid: 11}
	for _, row := range []struct {
		op     OpCode
		number int
		record jute.Record // a request, or the reply to the row before
		want   string
	}{
		{OpFilteredList, 500, &FilteredList{Path: "/a", Watch: true, Kind: ListEphemeral}, path + "01 02"},
		{OpFilteredList, 500, &NamesStat{Names: []string{"b"}, Stat: stat}, "00000001 00000001 62 " + statBytes},
		{OpCheckNotExists, 501, &PathVersion{Path: "/a", Version: -1}, path + "ffffffff"},
		{OpCreateIfNotExists, 502, &Create{Path: "/a", Data: []byte("x"), ACL: []ACL{}, Flags: FlagEphemeral}, path + "00000001 78 00000000 00000001"},
		{OpCreateIfNotExists, 502, &Path{Path: "/a"}, path},
		{OpRemoveRecursive, 503, &PathLimit{Path: "/a", Limit: 1000}, path + "000003e8"},
		{OpCheckStat, 504, &CheckStat{Path: "/a", Version: 12, Stat: stat}, path + "0000000c " + statBytes},
		{OpTryRemove, 505, &PathVersion{Path: "/a", Version: 12}, path + "0000000c"},
		{OpListWithStats, 506, &ListWithStats{Path: "/a", Kind: ListPersistent, WithStat: true}, path + "00 01 01 00"},
		{OpListWithStats, 506, &NamesStats{Names: []string{"b"}, Stats: []Stat{stat}, Data: [][]byte{[]byte("x")}},
			"00000001 00000001 62 " + strings.Repeat("00", 68) + "00000001 " + statBytes + "00000001 00000001 78"},
		{OpListRecursive, 507, &PathLimit{Path: "/a", Limit: 1<<32 - 2}, path + "fffffffe"},
		{OpListRecursive, 507, &Names{Names: []string{"/a/b"}}, "00000001 00000004 2f612f62"},
	} {
		data := jute.Marshal(row.record)
		if got := hex.EncodeToString(data); int(row.op) != row.number || got != strings.ReplaceAll(row.want, " ", "") {
			t.Errorf("%v is %d with %s, want %d with %s", row.op, int(row.op), got, row.number, row.want)
		}
		read := reflect.New(reflect.TypeOf(row.record).Elem()).Interface().(jute.Record)
		if jute.Unmarshal(data, read); !reflect.DeepEqual(read, row.record) {
			t.Errorf("%v: %+v is read as %+v", row.op, row.record, read)
		}
	}
}
