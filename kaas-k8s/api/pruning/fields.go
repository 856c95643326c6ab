package pruning

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// absent returns the fields of o's spec that have a manager, and that spec lacks.
func absent(o metav1.Object, spec any) Fields {
	var all Fields
	for _, entry := range o.GetManagedFields() {
		var managed map[string]any
		if entry.FieldsV1 != nil && entry.Subresource == "" && convert(entry.FieldsV1, &managed) == nil {
			all = appendAbsent(all, "spec", managed["f:spec"], spec)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// appendAbsent walks a set of fields in the format FieldsV1, where f:NAME is a field and k:KEY an
// item of a list. Pruning removes fields, and never items.
func appendAbsent(all Fields, path string, managed, value any) Fields {
	members, _ := managed.(map[string]any)
	for member, inner := range members {
		switch kind, name, _ := strings.Cut(member, ":"); kind {
		case "f":
			fields, _ := value.(map[string]any)
			if field, has := fields[name]; has {
				all = appendAbsent(all, path+"."+name, inner, field)
			} else {
				all = append(all, path+"."+name)
			}
		case "k":
			if item := itemOf(value, name); item != nil {
				all = appendAbsent(all, path, inner, item)
			}
		}
	}
	return all
}

// itemOf returns the item of a list that has the fields of a key in JSON, or nil.
func itemOf(list any, key string) any {
	var wanted map[string]any
	if json.Unmarshal([]byte(key), &wanted) != nil {
		return nil
	}
	items, _ := list.([]any)
	for _, item := range items {
		var fields map[string]any
		matches := convert(item, &fields) == nil // to the key's type of numbers
		for name, value := range wanted {
			matches = matches && reflect.DeepEqual(fields[name], value)
		}
		if matches {
			return item
		}
	}
	return nil
}

func specOf(resource any) (spec map[string]any, err error) {
	err = convert(reflect.ValueOf(resource).Elem().FieldByName("Spec").Addr().Interface(), &spec)
	return spec, err
}

func sizesOf(spec map[string]any) map[string]int {
	sizes := make(map[string]int, len(spec))
	for name, value := range spec {
		text, _ := json.Marshal(value) // it came from JSON
		sizes[name] = len(text)
	}
	return sizes
}

func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}
