// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// A queueKind says what the name of an item has between its prefix and its number.
type queueKind int

const (
	plainQueue    queueKind = iota
	priorityQueue           // digits that sort as text
	delayQueue              // "|", the time in hexadecimal, "|"
	idQueue                 // "|", the id, "|"
)

// The prefixes of the items' names, and the directories of kazoo's LockingQueue.
const (
	curatorItem = "queue-"
	kazooItem   = "entry-"
	kazooItems  = "entries"
	kazooClaims = "taken"
)

// An entry is the parsed name of an item.
type entry struct {
	name string
	id   string
	due  int64  // Unix time in milliseconds
	rank string // orders entries that are due together
}

// parse reports whether name is that of an item.
func (q *queue) parse(name string) (entry, bool) {
	e := entry{name: name, rank: name}
	_, rest, _ := strings.Cut(name, "|")
	label, number, ok := strings.Cut(rest, "|")
	switch {
	case ok && q.kind == idQueue:
		e.id, e.rank = label, number
	case ok && q.kind == delayQueue:
		e.due, _ = strconv.ParseInt(label, 16, 64) // without a time, the item is due
	}
	return e, strings.HasPrefix(name, q.prefix) && q.child(name) != q.lockPath
}

// numberLength is the length of the number that ends a sequential name.
const numberLength = 10

// label returns what the name of an item has between its prefix and its number.
func (q *queue) label(name string) string {
	return name[len(q.prefix):max(len(name)-numberLength, len(q.prefix))]
}

func dueLabel(due time.Time) string { return fmt.Sprintf("|%08X|", max(due.UnixMilli(), 0)) }

func (e entry) compare(other entry) int {
	return cmp.Or(cmp.Compare(e.due, other.due), strings.Compare(e.rank, other.rank), strings.Compare(e.name, other.name))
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
