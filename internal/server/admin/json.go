// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"fmt"
	"math"
	"reflect"
)

// Object is a JSON object whose fields keep their order.
type Object []Field

// Field is a member of an Object. Value is nil, a bool, a number, a string, a fmt.Stringer,
// an Object or a slice of these.
type Field struct {
	Key   string
	Value any
}

// Result completes the fields of a command with its name and its error.
func Result(name string, fields Object, err error) Object {
	var text any
	if err != nil {
		text = err.Error()
	}
	return append(fields, Field{"command", name}, Field{"error", text})
}

// JSON returns o in the layout of Apache's admin server, which encoding/json cannot produce.
// Scripts search it for text such as `"error" : null`.
func (o Object) JSON() []byte { return o.appendJSON(nil, "\n") }

// appendJSON appends o. indent begins the line of its closing brace.
func (o Object) appendJSON(b []byte, indent string) []byte {
	if len(o) == 0 {
		return append(b, "{ }"...)
	}
	b = append(b, '{')
	inner := indent + "  "
	for i, f := range o {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(appendString(append(b, inner...), f.Key), " : "...)
		b = appendValue(b, f.Value, inner)
	}
	return append(append(b, indent...), '}')
}

func appendValue(b []byte, value any, indent string) []byte {
	if o, ok := value.(Object); ok {
		return o.appendJSON(b, indent)
	}
	switch v := reflect.ValueOf(value); {
	case value == nil:
		return append(b, "null"...)
	case v.Kind() == reflect.Bool:
		return fmt.Append(b, v.Bool())
	case v.CanInt(), v.CanUint():
		return fmt.Appendf(b, "%d", value)
	case v.CanFloat() && !math.IsNaN(v.Float()) && !math.IsInf(v.Float(), 0):
		return append(b, decimal(v.Float())...)
	case v.Kind() == reflect.Slice:
		b = append(b, '[')
		for i := range v.Len() {
			if i > 0 {
				b = append(b, ',')
			}
			b = appendValue(append(b, ' '), v.Index(i).Interface(), indent)
		}
		return append(b, " ]"...)
	}
	return appendString(b, fmt.Sprint(value)) // also NaN, for which JSON has no number
}

var escapes = [...]string{'"': `\"`, '\\': `\\`, '\n': `\n`, '\r': `\r`, '\t': `\t`}

func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	for _, r := range s {
		switch {
		case int(r) < len(escapes) && escapes[r] != "":
			b = append(b, escapes[r]...)
		case r < ' ':
			b = fmt.Appendf(b, `\u%04X`, r)
		default:
			b = append(b, string(r)...)
		}
	}
	return append(b, '"')
}

func (m metrics) fields() Object { return Object(m) }
