package crdcheck

import (
	"maps"
	"reflect"
	"strings"
)

// fieldsOf returns the JSON fields of a struct and of the structs in it. All other values are null.
func fieldsOf(t reflect.Type) map[string]any {
	fields := map[string]any{}
	for field := range t.Fields() {
		tag, tagged := field.Tag.Lookup("json")
		switch name, _, _ := strings.Cut(tag, ","); {
		case !tagged || name == "-":
		case name == "":
			inlined, _ := placeholder(field.Type).(map[string]any)
			maps.Copy(fields, inlined)
		default:
			fields[name] = placeholder(field.Type)
		}
	}
	return fields
}

func placeholder(t reflect.Type) any {
	switch t.Kind() {
	case reflect.Pointer:
		return placeholder(t.Elem())
	case reflect.Slice:
		if item := placeholder(t.Elem()); item != nil {
			return []any{item}
		}
	case reflect.Struct:
		// A struct without tagged fields, such as a time, is encoded as a single value.
		if fields := fieldsOf(t); len(fields) > 0 {
			return fields
		}
	default:
	}
	return nil
}
