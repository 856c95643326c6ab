package groupstate

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Writer collects the records of one group.
type Writer struct {
	Group   string
	Records []slot.Record
	Err     error
}

// Change writes the record of a row that was added, replaced or removed.
func Change[V any](w *Writer, kind slot.Kind, name string, old, value *V) {
	switch {
	case old == value:
	case value == nil:
		w.Remove(kind, name)
	default:
		w.Put(kind, name, value)
	}
}

// Put needs a value that is encoded as an object with at least one field. The version goes first.
func (w *Writer) Put(kind slot.Kind, name string, value any) {
	object, err := json.Marshal(value)
	if err != nil {
		w.Err = errors.Join(w.Err, fmt.Errorf("encode %s: %w", kind, err))
		return
	}
	versioned := fmt.Appendf(make([]byte, 0, len(object)+16), `{"version":%d,%s`, slot.Version, object[1:])
	w.Records = append(w.Records, slot.Record{Key: slot.Key{Kind: kind, ID: w.Group, Name: name}, Value: versioned})
}

// Remove writes a tombstone.
func (w *Writer) Remove(kind slot.Kind, name string) {
	w.Records = append(w.Records, slot.Record{Key: slot.Key{Kind: kind, ID: w.Group, Name: name}})
}

// Apply keeps the value of a replayed record by its name. An unknown version is a
// *slot.VersionError.
func Apply[V any](values *map[string]*V, r slot.Record) error {
	if r.Value == nil {
		delete(*values, r.Key.Name)
		return nil
	}
	var versioned struct {
		Version int `json:"version"`
	}
	if err := json.Unmarshal(r.Value, &versioned); err != nil {
		return fmt.Errorf("%s: %w", r.Key.Kind, err)
	}
	if err := slot.CheckVersion(r.Key.Kind, versioned.Version); err != nil {
		return err
	}
	value := new(V)
	if err := json.Unmarshal(r.Value, value); err != nil {
		return fmt.Errorf("%s: %w", r.Key.Kind, err)
	}
	if *values == nil {
		*values = map[string]*V{}
	}
	(*values)[r.Key.Name] = value
	return nil
}
