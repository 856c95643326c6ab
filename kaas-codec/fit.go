package codec

import (
	"reflect"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// cutMark ends a string that was too long for its field.
const cutMark = "..."

// AppendResponseBody is resp.AppendTo for a response whose strings may exceed the protocol's 32,767
// bytes, such as an error message that quotes a client's name. Those are cut, and end in "...", so
// one client's name cannot fail a list for all others. resp is not changed.
//
// The result is nil if an array or a byte string has more than 2³¹-1 elements.
func AppendResponseBody(dst []byte, resp kmsg.Response) []byte {
	if encoded := resp.AppendTo(dst); encoded != nil {
		return encoded
	}
	fitted := reflect.New(reflect.TypeOf(resp)).Elem()
	fitted.Set(reflect.ValueOf(resp))
	fitStrings(fitted)
	return fitted.Interface().(kmsg.Response).AppendTo(dst)
}

// fitStrings cuts the strings in v. It copies what v refers to, which a handler may share.
func fitStrings(v reflect.Value) {
	switch kind := v.Kind(); {
	case !v.CanSet():
	case kind == reflect.String:
		v.SetString(fitString(v.String()))
	case kind == reflect.Struct:
		for i := range v.NumField() {
			fitStrings(v.Field(i))
		}
	case kind == reflect.Pointer && !v.IsNil():
		target := reflect.New(v.Type().Elem())
		target.Elem().Set(v.Elem())
		fitStrings(target.Elem())
		v.Set(target)
	case kind == reflect.Slice && v.Len() > 0 && v.Type().Elem().Kind() != reflect.Uint8:
		v.Set(reflect.AppendSlice(reflect.Zero(v.Type()), v))
		for i := range v.Len() {
			fitStrings(v.Index(i))
		}
	}
}

func fitString(s string) string {
	if len(s) <= maxText {
		return s
	}
	end := maxText - len(cutMark)
	for least := end - (utf8.UTFMax - 1); end > least && !utf8.RuneStart(s[end]); {
		end--
	}
	return s[:end] + cutMark
}
