// SPDX-License-Identifier: Apache-2.0

package spool

import (
	"bytes"
	"encoding/gob"
)

const (
	blockBytes = 128 << 10
	itemBytes  = 128 // what an item takes in memory besides its size
)

// A List is a sequence of items in a File. It keeps the exported fields, as package gob does.
type List[T any] struct {
	size    func(*T) int
	file    File
	blocks  []Block
	n       int
	pending []T // the items after the last block
	bytes   int // of pending
	buf     bytes.Buffer
}

// NewList returns an empty list. size returns about how many bytes an item points to.
func NewList[T any](size func(*T) int) *List[T] { return &List[T]{size: size} }

// Len returns the number of items.
func (l *List[T]) Len() int { return l.n }

// Close frees the list.
func (l *List[T]) Close() { l.file.Close() }

// Add appends an item. The caller must not change what it points to.
func (l *List[T]) Add(item T) error {
	l.pending, l.n = append(l.pending, item), l.n+1
	if l.bytes += itemBytes + l.size(&l.pending[len(l.pending)-1]); l.bytes < blockBytes {
		return nil
	}
	return l.flush()
}

func (l *List[T]) flush() error {
	if len(l.pending) == 0 {
		return nil
	}
	l.buf.Reset()
	if err := gob.NewEncoder(&l.buf).Encode(l.pending); err != nil {
		return err
	}
	at, err := l.file.Put(l.buf.Bytes())
	if err == nil {
		clear(l.pending)
		l.blocks, l.pending, l.bytes = append(l.blocks, at), l.pending[:0], 0
	}
	return err
}

func (l *List[T]) read(at Block) (items []T, err error) {
	b, err := l.file.Get(at)
	if err == nil {
		err = gob.NewDecoder(bytes.NewReader(b)).Decode(&items)
	}
	return items, err
}

// Each calls visit with a copy of each item, until it returns an error.
func (l *List[T]) Each(visit func(*T) error) error {
	c, err := l.First()
	for err == nil && c.Item != nil {
		if err = visit(c.Item); err == nil {
			err = c.Next()
		}
	}
	return err
}

// Backward is like Each, but begins with the last item.
func (l *List[T]) Backward(visit func(*T) error) error {
	err := l.flush()
	for i := len(l.blocks) - 1; i >= 0 && err == nil; i-- {
		var items []T
		items, err = l.read(l.blocks[i])
		for k := len(items) - 1; k >= 0 && err == nil; k-- {
			err = visit(&items[k])
		}
	}
	return err
}

// A Cursor is a place in a List.
type Cursor[T any] struct {
	Item *T // a copy; nil after the last one

	list   *List[T]
	items  []T
	blocks []Block
}

// First returns a cursor at the first item.
func (l *List[T]) First() (*Cursor[T], error) {
	if err := l.flush(); err != nil {
		return nil, err
	}
	c := &Cursor[T]{list: l, blocks: l.blocks}
	return c, c.Next()
}

// Next moves to the next item.
func (c *Cursor[T]) Next() (err error) {
	if c.Item = nil; len(c.items) == 0 && len(c.blocks) > 0 {
		c.items, err = c.list.read(c.blocks[0])
		c.blocks = c.blocks[1:]
	}
	if err == nil && len(c.items) > 0 {
		c.Item, c.items = &c.items[0], c.items[1:]
	}
	return err
}

// Bytes is a field that stays nil or empty in a List. Package gob makes a []byte nil in both cases.
type Bytes []byte

// GobEncode is not called for nil.
func (b Bytes) GobEncode() ([]byte, error) { return b, nil }

// GobDecode sets b to a copy of data.
func (b *Bytes) GobDecode(data []byte) error {
	*b = append(Bytes{}, data...)
	return nil
}
