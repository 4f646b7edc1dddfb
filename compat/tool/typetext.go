// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"go/types"
	"iter"
	"strings"
)

// hidden stands for a type that programs cannot name.
const hidden = "hidden"

// qualified returns a name with its package's path, as in zk/recipes.Mutex or net.Conn.
func qualified(o types.Object) string {
	if o.Pkg() == nil {
		return o.Name() // error, comparable
	}
	return strings.TrimPrefix(o.Pkg().Path(), "paddock/") + "." + o.Name()
}

func (s *surface) typeName(o *types.TypeName) string {
	switch {
	case s.adopted[o] != "":
		return s.adopted[o]
	case o.Pkg() != nil && (!o.Exported() || isInternal(o.Pkg().Path())):
		return hidden
	}
	return qualified(o)
}

// text writes a type as Go does, but identical types get the same text: it has no aliases and no names of
// parameters, and a type parameter is its position, as in $0.
func (s *surface) text(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Basic:
		if t.Kind() == types.Uint8 {
			return "byte"
		}
		return types.Typ[t.Kind()].String()
	case *types.Named:
		if t.TypeArgs().Len() == 0 {
			return s.typeName(t.Obj())
		}
		return s.typeName(t.Obj()) + "[" + join(t.TypeArgs().Types(), s.text) + "]"
	case *types.TypeParam:
		return fmt.Sprintf("$%d", t.Index())
	case *types.Pointer:
		return "*" + s.text(t.Elem())
	case *types.Slice:
		return "[]" + s.text(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), s.text(t.Elem()))
	case *types.Map:
		return "map[" + s.text(t.Key()) + "]" + s.text(t.Elem())
	case *types.Chan:
		keywords := [...]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}
		return keywords[t.Dir()] + s.text(t.Elem())
	case *types.Signature:
		return "func" + s.signature(t)
	case *types.Interface:
		if t.Empty() {
			return "any"
		}
		return t.String()
	default:
		return t.String()
	}
}

func (s *surface) signature(sig *types.Signature) string {
	typeOf := func(v *types.Var) string { return s.text(v.Type()) }
	params := join(sig.Params().Variables(), func(v *types.Var) string {
		if sig.Variadic() && v == sig.Params().At(sig.Params().Len()-1) {
			return "..." + strings.TrimPrefix(typeOf(v), "[]")
		}
		return typeOf(v)
	})
	results := join(sig.Results().Variables(), typeOf)
	switch sig.Results().Len() {
	case 0:
		return "(" + params + ")"
	case 1:
		return "(" + params + ") " + results
	}
	return "(" + params + ") (" + results + ")"
}

// typeParams writes the constraints of a generic function or type.
func (s *surface) typeParams(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	return "[" + join(list.TypeParams(), func(p *types.TypeParam) string { return s.text(p.Constraint()) }) + "]"
}

func join[T any](items iter.Seq[T], text func(T) string) string {
	var texts []string
	for item := range items {
		texts = append(texts, text(item))
	}
	return strings.Join(texts, ", ")
}
