// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"paddock/internal/sys/textfile"
)

// A jsonInput decodes a stream, and says on which line and in which field an error is.
type jsonInput struct {
	dec      *jsontext.Decoder
	r        io.Reader
	newlines int   // that dec has received
	readErr  error // other than io.EOF
}

func newJSONInput(r io.Reader, options json.Options) *jsonInput {
	in := &jsonInput{r: r}
	in.dec = jsontext.NewDecoder(in, options)
	return in
}

func (in *jsonInput) Read(p []byte) (int, error) {
	n, err := in.r.Read(p)
	in.newlines += bytes.Count(p[:n], []byte("\n"))
	if err != nil && err != io.EOF {
		in.readErr = err
	}
	return n, err
}

// checkEnd returns an error unless only blanks remain.
func (in *jsonInput) checkEnd() error {
	if _, err := in.dec.ReadToken(); err == io.EOF || in.readErr != nil {
		return in.readErr
	}
	return in.explain(errors.New("text follows the JSON document"))
}

// explain rewrites an error of the decoder, which speaks of offsets and Go types.
func (in *jsonInput) explain(err error) error {
	if in.readErr != nil {
		return in.readErr
	}
	rest := in.dec.UnreadBuffer() // from the error on
	var field jsontext.Pointer
	if e, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		rest = rest[min(max(e.ByteOffset-in.dec.InputOffset(), 0), int64(len(rest))):]
		field, err = e.JSONPointer, e.Err
		_, size := utf8.DecodeRune(rest)
		if encodingErr := textfile.CheckUTF8(string(rest[:size])); encodingErr != nil && utf8.FullRune(rest) {
			err = encodingErr
		}
	} else if e, ok := errors.AsType[*json.SemanticError](err); ok {
		field, err = e.JSONPointer, e.Err
		if err == nil {
			err = errors.New("the value has the wrong type")
		}
	}
	line := 1 + in.newlines - bytes.Count(rest, []byte("\n"))
	if field == "" {
		return fmt.Errorf("line %d: %w", line, err)
	}
	return fmt.Errorf("line %d, field %q: %w", line, field[1:], err)
}
