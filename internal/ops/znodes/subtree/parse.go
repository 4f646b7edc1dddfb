// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/textfile"
)

// EntrySize returns how long a file's entry can be if its znode fits in a request of this size.
// JSON needs up to six bytes for each byte of a value.
func EntrySize(maxRequest int) int64 { return 8 * int64(maxRequest) }

// Parse reads and checks a whole file in either format. It stops between two reads if ctx ends.
// maxEntry limits the bytes of one JSON entry or zkui line.
func Parse(ctx context.Context, r io.Reader, maxEntry int64) (*Dump, error) {
	entries := &textfile.EntryReader{R: textfile.NewReader(r), Max: maxEntry}
	in := bufio.NewReaderSize(&guardedReader{ctx: ctx, r: entries}, 64<<10)
	if start, _ := in.Peek(2); string(start) == "\x1f\x8b" {
		return nil, errors.New("the input is compressed with gzip: unpack it first, as with zcat")
	}
	var blank strings.Builder
	for {
		switch c, err := in.ReadByte(); {
		case err == io.EOF: // as from a failed export in a pipe
			return nil, errors.New("the input is empty")
		case err != nil:
			return nil, err
		case strings.IndexByte(" \t\r\n", c) >= 0:
			blank.WriteByte(c)
		default:
			in.UnreadByte()
			parse := (*Dump).parseZkui
			if c == '{' || c == '[' {
				parse = (*Dump).parseJSON
			}
			whole := io.MultiReader(strings.NewReader(blank.String()), in)
			return newDump("", func(d *Dump) error { return parse(d, whole, entries.Next) })
		}
	}
}

// A guardedReader fails when memory runs low, which can happen before an entry reaches its limit.
type guardedReader struct {
	ctx   context.Context
	r     io.Reader
	guard memlimit.Guard
	err   error // stays, because the parsers look ahead and drop it
}

func (g *guardedReader) Read(p []byte) (n int, _ error) {
	if g.err == nil {
		n, g.err = g.r.Read(p)
		fullErr := g.guard.Take(n) // a read may return bytes beside an error
		g.err = cmp.Or(g.ctx.Err(), fullErr, g.err)
	}
	return n, g.err
}
