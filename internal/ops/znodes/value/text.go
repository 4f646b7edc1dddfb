// SPDX-License-Identifier: Apache-2.0

package value

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/aymanbagabas/go-udiff"
	"golang.org/x/text/encoding/simplifiedchinese"
)

// next returns the first character of data as an editor shows it, and its length in data.
// A browser's editor turns every line end into \n. A byte that is no text is utf8.RuneError.
func next(data []byte, charset string) (r rune, size int) {
	switch b := data[0]; {
	case b == '\r' && len(data) > 1 && data[1] == '\n':
		return '\n', 2
	case b == '\r':
		return '\n', 1
	case b == 0:
		return utf8.RuneError, 1
	case charset == Latin1:
		return rune(b), 1
	case b < utf8.RuneSelf || charset != GBK:
		return utf8.DecodeRune(data)
	}
	var out [2 * utf8.UTFMax]byte
	for size = 1; size <= min(2, len(data)); size++ {
		n, _, _ := gbkDecoder.Transform(out[:], data[:size], true)
		if r, _ = utf8.DecodeRune(out[:n]); r != utf8.RuneError {
			return r, size
		}
	}
	return utf8.RuneError, 1
}

// gbkDecoder has no state, so goroutines can share it.
var gbkDecoder = simplifiedchinese.GBK.NewDecoder()

func decode(data []byte, charset string) string {
	var b strings.Builder
	b.Grow(len(data))
	for len(data) > 0 {
		r, size := next(data, charset)
		b.WriteRune(r)
		data = data[size:]
	}
	return b.String()
}

// splice returns data with the edits that turn its decoded form into text.
func splice(data []byte, charset, text string) (out []byte, err error) {
	if !utf8.ValidString(text) {
		return nil, errors.New("the text is not UTF-8")
	}
	shown, rest, at := decode(data, charset), data, 0
	// take returns the bytes that are shown up to an offset.
	take := func(end int) []byte {
		from := rest
		for at < end {
			r, size := next(rest, charset)
			rest, at = rest[size:], at+utf8.RuneLen(r)
		}
		return from[:len(from)-len(rest)]
	}
	lineEnd, addsUTF8 := []byte("\n"), false
	for _, e := range edits(shown, strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)) {
		out = append(out, take(e.Start)...)
		if strings.ContainsRune(e.New, utf8.RuneError) && (charset != UTF8 || !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0) {
			return nil, errors.New("the edited part contains binary bytes that cannot be saved as text: " +
				"edit the value as hex")
		}
		addsUTF8 = addsUTF8 || charset == UTF8 && utf8.RuneCountInString(e.New) < len(e.New)
		added, err := encode(e.New, charset)
		if err != nil {
			return nil, err
		}
		if strings.Contains(e.New, "\n") {
			lineEnd = lineEndAt(data, len(data)-len(rest))
		}
		out = append(out, bytes.ReplaceAll(added, []byte("\n"), lineEnd)...)
		take(e.End)
	}
	if out = append(out, rest...); decode(out, charset) != decode([]byte(text), UTF8) { // as when \r meets \n
		return nil, errors.New("the edit would merge adjacent bytes into a different character or line ending: " +
			"edit the value as hex")
	}
	if addsUTF8 && isLegacyText(data) {
		return nil, errors.New("the edit would add UTF-8 to text in another character set: choose that of the value first")
	}
	return out, nil
}

// edits compares lines first and then their characters, because each comparison gives up on many differences.
// Lines that are changed in place are compared one by one, so each keeps its line end.
func edits(before, after string) (all []udiff.Edit) {
	for _, lines := range udiff.Lines(before, after) {
		old, start := before[lines.Start:lines.End], lines.Start
		olds, news := strings.SplitAfter(old, "\n"), strings.SplitAfter(lines.New, "\n")
		if len(olds) != len(news) {
			olds, news = []string{old}, []string{lines.New}
		}
		for i := range olds {
			for _, e := range udiff.Strings(olds[i], news[i]) {
				all = append(all, udiff.Edit{Start: start + e.Start, End: start + e.End, New: e.New})
			}
			start += len(olds[i])
		}
	}
	return all
}

// lineEndAt returns the end of the line at an offset. For a last line without one, it is that of the line before.
func lineEndAt(data []byte, offset int) []byte {
	i := offset + bytes.IndexAny(data[offset:], "\r\n")
	if i < offset {
		i = bytes.LastIndexAny(data, "\r\n")
	}
	switch {
	case i < 0:
		return []byte("\n")
	case bytes.HasPrefix(data[i:], []byte("\r\n")), i > 0 && bytes.HasPrefix(data[i-1:], []byte("\r\n")):
		return []byte("\r\n")
	}
	return data[i : i+1]
}

func encode(text, charset string) ([]byte, error) {
	switch charset {
	case GBK:
		return encodeGBK(text)
	case Latin1:
		return encodeLatin1(text)
	}
	return []byte(text), nil
}

func encodeLatin1(text string) (data []byte, err error) {
	for _, r := range text {
		if r > unicode.MaxLatin1 {
			return nil, fmt.Errorf("ISO-8859-1 has no character %q", r)
		}
		data = append(data, byte(r))
	}
	return data, nil
}

func encodeGBK(text string) (data []byte, err error) {
	encoder := simplifiedchinese.GBK.NewEncoder()
	for _, r := range text {
		b, err := encoder.Bytes([]byte(string(r)))
		if err != nil {
			return nil, fmt.Errorf("GBK has no character %q", r)
		}
		data = append(data, b...)
	}
	return data, nil
}
