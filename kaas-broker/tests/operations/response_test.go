package operations

import (
	"fmt"
	"reflect"
	"strconv"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
)

// wholeResponse takes a struct with a field for each API.
func wholeResponse(parts any) model.Response {
	return sync.OnceValue(func() map[string]string {
		fields := map[string]string{}
		flatten(reflect.ValueOf(parts), "", fields)
		return fields
	})
}

// flatten lists the elements of a slice by their names if they have any, and otherwise by index.
func flatten(v reflect.Value, path string, fields map[string]string) {
	switch kind := v.Kind(); {
	case (kind == reflect.Pointer || kind == reflect.Interface) && !v.IsNil():
		flatten(v.Elem(), path, fields)
	case kind == reflect.Struct && v.Type() != reflect.TypeFor[time.Time]():
		for field, value := range v.Fields() {
			flatten(value, path+"."+field.Name, fields)
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
		fields[path[1:]+".length"] = strconv.Itoa(v.Len())
		for i := range v.Len() {
			element, name := v.Index(i), strconv.Itoa(i)
			if element.Kind() == reflect.Struct && element.FieldByName("Name").IsValid() {
				name = element.FieldByName("Name").String()
				delete(fields, path[1:]+".length")
			}
			flatten(element, path+"."+name, fields)
		}
	default:
		fields[path[1:]] = fmt.Sprint(v)
	}
}
