package main

import (
	"cmp"
	"go/types"
	"reflect"
	"slices"
	"strings"
)

// optional ends the name of a field that the output can lack.
const optional = " optional"

// addJSON adds the path and the JSON type of each value that encoding/json writes for a Go type.
// outer has the enclosing types, to end a recursion.
func addJSON(fields names, path string, t types.Type, outer []types.Type, options ...string) {
	if slices.Contains(outer, t) {
		return
	}
	outer = append(slices.Clip(outer), t)
	if pointer, is := t.Underlying().(*types.Pointer); is {
		addJSON(fields, path, pointer.Elem(), outer, options...)
		return
	}
	kind := jsonType(t)
	if slices.Contains(options, "string") {
		kind = "string"
	}
	switch {
	case path == "":
	case slices.Contains(options, "omitempty") || slices.Contains(options, "omitzero"):
		fields.add(path, kind+optional)
	default:
		fields.add(path, kind)
	}
	if kind != "object" && kind != "array" {
		return
	}
	switch t := t.Underlying().(type) {
	case *types.Struct:
		addStruct(fields, path, t, outer)
	case interface{ Elem() types.Type }:
		addJSON(fields, cmp.Or(path, ".")+"[]", t.Elem(), outer)
	}
}

func addStruct(fields names, path string, t *types.Struct, outer []types.Type) {
	for i := range t.NumFields() {
		field, tag := t.Field(i), strings.Split(reflect.StructTag(t.Tag(i)).Get("json"), ",")
		inner := field.Type().Underlying()
		if pointer, is := inner.(*types.Pointer); is {
			inner = pointer.Elem().Underlying()
		}
		if embedded, is := inner.(*types.Struct); is && field.Embedded() && tag[0] == "" {
			addStruct(fields, path, embedded, outer)
		} else if field.Exported() && tag[0] != "-" {
			addJSON(fields, path+"."+cmp.Or(tag[0], field.Name()), field.Type(), outer, tag[1:]...)
		}
	}
}

func jsonType(t types.Type) string {
	if method, _, _ := types.LookupFieldOrMethod(t, true, nil, "MarshalText"); method != nil {
		return "string"
	}
	if method, _, _ := types.LookupFieldOrMethod(t, true, nil, "MarshalJSON"); method != nil {
		return "any"
	}
	switch t := t.Underlying().(type) {
	case *types.Struct, *types.Map:
		return "object"
	case *types.Slice, *types.Array:
		if types.Identical(t, types.NewSlice(types.Typ[types.Byte])) {
			return "string"
		}
		return "array"
	case *types.Basic:
		if t.Info()&types.IsNumeric != 0 {
			return "number"
		}
		return types.Default(t).String()
	default:
		return "any"
	}
}
