package policy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
)

// encoder encodes one policy after another. Most entries of the large collections are the same in the
// next policy, so it keeps their JSON, and encodes only the difference.
type encoder struct {
	last                                   Policy
	users, groups, declared, rules, quotas []entry
	data                                   []byte
}

// entry is the JSON of an element of a list, or of a key and its value.
type entry struct {
	key  string
	json []byte
}

// encode implements Policy.Encode. The result is valid until the next call.
func (e *encoder) encode(p *Policy) ([]byte, error) {
	d := diff(&e.last, p)
	rest, err := json.Marshal(d.Rest)
	err = errors.Join(err,
		updateMap(&e.users, d.Users), updateMap(&e.groups, d.Groups), updateMap(&e.declared, d.Declared),
		updateList(&e.rules, d.Rules), updateList(&e.quotas, d.Quotas))
	if err != nil {
		*e = encoder{} // only some of its collections have been updated
		return nil, fmt.Errorf("encode the file of users and ACLs: %w", err)
	}
	e.last = *p
	data := append(e.data[:0], bytes.TrimSuffix(rest, []byte("}"))...)
	data = appendField(data, `,"users":{`, e.users, '}')
	data = appendField(data, `,"quotas":[`, e.quotas, ']')
	data = appendField(data, `,"groups":{`, e.groups, '}')
	data = appendField(data, `,"declared":{`, e.declared, '}')
	data = appendField(data, `,"rules":[`, e.rules, ']')
	e.data = append(jsonsum.Close(data), '\n')
	if len(e.data) > MaxSize {
		*e = encoder{} // a refused policy must not keep its memory
		return nil, ErrTooLarge
	}
	return e.data, nil
}

// appendField omits a field without entries.
func appendField(data []byte, opening string, entries []entry, closing byte) []byte {
	if len(entries) == 0 {
		return data
	}
	data = append(data, opening...)
	for i := range entries {
		data = append(data, entries[i].json...)
		data = append(data, ',')
	}
	data[len(data)-1] = closing
	return data
}

// updateMap keeps the entries in the order of their keys, as encoding/json writes them.
func updateMap[V any](entries *[]entry, d mapDelta[V]) error {
	if len(d.Set)+len(d.Removed) == 0 {
		return nil
	}
	for _, key := range slices.AppendSeq(slices.Clone(d.Removed), maps.Keys(d.Set)) {
		if i, found := slices.BinarySearchFunc(*entries, entry{key: key}, compareKeys); found {
			(*entries)[i].json = nil
		}
	}
	*entries = slices.DeleteFunc(*entries, isRemoved)
	for key, value := range d.Set {
		object, err := json.Marshal(map[string]V{key: value})
		if err != nil {
			return err
		}
		*entries = append(*entries, entry{key, object[1 : len(object)-1]})
	}
	slices.SortFunc(*entries, compareKeys)
	return nil
}

func updateList[V any](entries *[]entry, d listDelta[V]) (err error) {
	for i, value := range d.Replaced {
		if value == nil {
			(*entries)[i].json = nil
		} else if (*entries)[i].json, err = json.Marshal(value); err != nil {
			return err
		}
	}
	if len(d.Replaced) > 0 {
		*entries = slices.DeleteFunc(*entries, isRemoved)
	}
	for i := range d.Appended {
		element, err := json.Marshal(&d.Appended[i])
		if err != nil {
			return err
		}
		*entries = append(*entries, entry{json: element})
	}
	return nil
}

func compareKeys(a, b entry) int { return cmp.Compare(a.key, b.key) }

func isRemoved(e entry) bool { return e.json == nil }
