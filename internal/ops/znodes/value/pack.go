// SPDX-License-Identifier: Apache-2.0

package value

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
)

// MaxUnpacked bounds the bytes of an unpacked value. A znode of 1 MiB can unpack to 1 GiB.
const MaxUnpacked = 4 << 20

var errUnpacksTooLarge = fmt.Errorf("it decompresses to more than %d MiB", MaxUnpacked>>20)

// packingOf knows the headers of RFC 1952 and RFC 1950.
func packingOf(data []byte) string {
	switch {
	case bytes.HasPrefix(data, []byte{0x1f, 0x8b, 8}):
		return Gzip
	case len(data) > 2 && data[0] == 0x78 && (0x7800+int(data[1]))%31 == 0:
		return Zlib
	}
	return Plain
}

func unpack(data []byte, packing string) (plain []byte, err error) {
	var r io.Reader
	packed := bytes.NewReader(data)
	if packing == Gzip {
		r, err = gzip.NewReader(packed)
	} else {
		r, err = zlib.NewReader(packed)
	}
	if err != nil {
		return nil, err
	}
	switch plain, err = io.ReadAll(io.LimitReader(r, MaxUnpacked+1)); {
	case err != nil:
		return nil, err
	case len(plain) > MaxUnpacked:
		return nil, errUnpacksTooLarge
	case packed.Len() > 0: // an edit would lose them
		return nil, errors.New("other bytes follow the compressed data")
	}
	return plain, nil
}

// pack never returns nil. It keeps the name and the time in the header of the earlier data.
func pack(plain []byte, packing string, earlier []byte) []byte {
	var b bytes.Buffer // its writes cannot fail
	var w io.WriteCloser
	switch packing {
	case Gzip:
		z := gzip.NewWriter(&b)
		if r, err := gzip.NewReader(bytes.NewReader(earlier)); err == nil {
			z.Header = r.Header
		}
		w = z
	case Zlib:
		w = zlib.NewWriter(&b)
	default:
		return append([]byte{}, plain...)
	}
	w.Write(plain)
	w.Close()
	return b.Bytes()
}
