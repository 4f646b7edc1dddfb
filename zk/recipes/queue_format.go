// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strconv"
	"strings"
)

// A queueKind says what the name of an item has between its prefix and its number.
type queueKind int

const (
	plainQueue    queueKind = iota
	priorityQueue           // digits that sort as text
	delayQueue              // "|", the time in hexadecimal, "|"
	idQueue                 // "|", the id, "|"
)

// An entry is the parsed name of an item.
type entry struct {
	name string
	id   string
	due  int64  // Unix time in milliseconds
	rank string // orders entries that are due together
}

func (k queueKind) parse(name string) entry {
	e := entry{name: name, rank: name}
	_, rest, _ := strings.Cut(name, "|")
	label, number, ok := strings.Cut(rest, "|")
	switch {
	case ok && k == idQueue:
		e.id, e.rank = label, number
	case ok && k == delayQueue:
		e.due, _ = strconv.ParseInt(label, 16, 64) // without a time, the item is due
	}
	return e
}

func (e entry) compare(other entry) int {
	return cmp.Or(cmp.Compare(e.due, other.due), strings.Compare(e.rank, other.rank))
}

// A znode of Curator holds any number of items: a header, then for each item a
// tag, a length and the bytes, then an end tag.
const (
	itemsHeader = "\x00\x01\x00\x01"
	itemTag     = 1
	itemsEndTag = 2
)

func encodeItems(items ...[]byte) []byte {
	b := []byte(itemsHeader)
	for _, item := range items {
		b = binary.BigEndian.AppendUint32(append(b, itemTag), uint32(len(item)))
		b = append(b, item...)
	}
	return append(b, itemsEndTag)
}

func decodeItems(data []byte) (items [][]byte, ok bool) {
	data, ok = bytes.CutPrefix(data, []byte(itemsHeader))
	for ok && len(data) >= 5 && data[0] == itemTag {
		n, rest := binary.BigEndian.Uint32(data[1:]), data[5:]
		if uint64(n) > uint64(len(rest)) {
			return nil, false
		}
		items, data = append(items, rest[:n:n]), rest[n:]
	}
	return items, ok && len(data) == 1 && data[0] == itemsEndTag
}
