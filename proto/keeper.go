// SPDX-License-Identifier: Apache-2.0

package proto

import (
	"encoding/binary"

	"paddock/jute"
)

// This file has what ClickHouse Keeper adds to the protocol (docs/protocol/keeper.md).

// A client learns of the additions with a getData of these paths, without its chroot.
const (
	FeaturesPath       = "/keeper/feature_flags"    // see [ParseFeatures]
	APIVersionPath     = "/keeper/api_version"      // decimal text, for older clients
	MaxRequestSizePath = "/keeper/max_request_size" // decimal text, in bytes
)

// Features is a set of additions that a server offers. Flag 0 is the highest bit.
type Features uint32

// The flags (docs/protocol/keeper.md#discovery). The gaps are flags that paddock does not use.
const (
	FeatureFilteredList      Features = 1 << (31 - 0)
	FeatureMultiRead         Features = 1 << (31 - 1) // in Keeper's form
	FeatureCheckNotExists    Features = 1 << (31 - 2)
	FeatureCreateIfNotExists Features = 1 << (31 - 3)
	FeatureRemoveRecursive   Features = 1 << (31 - 4)
	FeatureMultiWatches      Features = 1 << (31 - 5) // the steps of a multiRead may set watches
	FeatureCheckStat         Features = 1 << (31 - 6)
	FeatureTryRemove         Features = 1 << (31 - 9)
	FeatureListWithStats     Features = 1 << (31 - 10)
	FeatureListRecursive     Features = 1 << (31 - 11)
	FeatureMaxRequestSize    Features = 1 << (31 - 14)
)

// ParseFeatures reads the data of [FeaturesPath]. Missing flags are off, and those after the
// 32nd are ignored.
func ParseFeatures(data []byte) Features {
	var b [4]byte
	copy(b[:], data)
	return Features(binary.BigEndian.Uint32(b[:]))
}

// Bytes returns f as the data of [FeaturesPath], without zero bytes at its end.
func (f Features) Bytes() []byte {
	b := []byte{}
	for ; f != 0; f <<= 8 {
		b = append(b, byte(f>>24))
	}
	return b
}

// Has reports whether f has all of want.
func (f Features) Has(want Features) bool { return f&want == want }

// The children that a list selects.
const (
	ListAll        byte = 0
	ListPersistent byte = 1 // all that are not ephemeral
	ListEphemeral  byte = 2
)

// FilteredList is ClickHouse Keeper's request to list all, only persistent or only ephemeral
// children. Its response is a [NamesStat].
type FilteredList struct {
	Path  string
	Watch bool
	Kind  byte // ListAll, ListPersistent or ListEphemeral
}

// Fields implements [jute.Record].
func (r *FilteredList) Fields(c *jute.Coder) {
	c.String(&r.Path)
	c.Bool(&r.Watch)
	c.Byte(&r.Kind)
}

// ListWithStats is ClickHouse Keeper's request to list children with their stats or data.
type ListWithStats struct {
	Path     string
	Watch    bool
	Kind     byte // as in FilteredList
	WithStat bool
	WithData bool
}

// Fields implements [jute.Record].
func (r *ListWithStats) Fields(c *jute.Coder) {
	c.String(&r.Path)
	c.Bool(&r.Watch)
	c.Byte(&r.Kind)
	c.Bool(&r.WithStat)
	c.Bool(&r.WithData)
}

// NamesStats is the response of listWithStats. Stats and Data are in the order of Names, or
// empty if the request did not ask for them.
type NamesStats struct {
	Names []string
	Stat  Stat // of the parent
	Stats []Stat
	Data  [][]byte
}

// Fields implements [jute.Record].
func (r *NamesStats) Fields(c *jute.Coder) {
	c.Strings(&r.Names)
	r.Stat.Fields(c)
	jute.Vector(c, &r.Stats, 68, func(c *jute.Coder, s *Stat) { s.Fields(c) })
	jute.Vector(c, &r.Data, 4, (*jute.Coder).Buffer)
}

// PathLimit is the request of removeRecursive and listRecursive. The response of listRecursive
// is a [Names] with whole paths.
type PathLimit struct {
	Path  string
	Limit uint32 // the most znodes to remove or to list; 0 allows none
}

// Fields implements [jute.Record].
func (r *PathLimit) Fields(c *jute.Coder) {
	c.String(&r.Path)
	limit := int32(r.Limit)
	if c.Int(&limit); c.Decoding() {
		r.Limit = uint32(limit)
	}
}

// CheckStat is the request of checkStat. In Version and in each field of Stat, -1 accepts any
// value.
type CheckStat struct {
	Path    string
	Version int32
	Stat    Stat
}

// Fields implements [jute.Record].
func (r *CheckStat) Fields(c *jute.Coder) {
	c.String(&r.Path)
	c.Int(&r.Version)
	r.Stat.Fields(c)
}
