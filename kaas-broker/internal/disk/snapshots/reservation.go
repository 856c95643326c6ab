package snapshots

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	reservedPrefix      = ".reserved."
	usedPrefix          = "used."
	maxReservationBytes = 4 << 10
)

// ErrReservation means that a clone cannot get a topic id: it is not reserved for that topic, or an
// earlier attempt has used it.
var ErrReservation = errors.New("the topic id is not reserved, or has been used")

// Reservation is the id of a topic that does not exist yet, and whose prefix in remote storage
// receives objects. Its file lies beside the import on the first root, and outlasts it until the
// prefix is purged.
type Reservation struct {
	Import string    `json:"import"`
	Topic  string    `json:"topic"`
	ID     uuid.UUID `json:"id"`
}

func (r Reservation) name() string { return reservedPrefix + r.ID.String() }

// Reserve stores a reservation. It must precede the first upload.
//
// The file appears by a rename, and the controller removes it after the import.
func (i *Import) Reserve(topic string, id uuid.UUID) error {
	r := Reservation{i.Inventory.Name, topic, id}
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return i.root.do(func(all vfs.Dir) error { return vfs.WriteFileAtomic(all, r.name(), append(data, '\n')) })
}

// UseReservation gives a reserved id to one attempt. A second attempt would meet the late renames
// of the first, and the removal of its remains. It returns ErrReservation or, without the import,
// ErrNotFound.
//
// An exclusive creation decides, so only one call succeeds, even among controllers of different
// terms.
func (r Root) UseReservation(wanted Reservation) error {
	reserved, _, err := r.Reservations()
	if err != nil {
		return err
	}
	return r.inPublished(wanted.Import, func(dir vfs.Dir) error {
		if !reserved[wanted] {
			return ErrReservation
		}
		file, err := dir.Create(usedPrefix + wanted.ID.String())
		if errors.Is(err, fs.ErrExist) {
			return ErrReservation
		} else if err != nil {
			return err
		}
		return errors.Join(file.Close(), dir.Sync())
	})
}

// Reservations returns those whose import exists, and those whose import has been removed. It skips
// files that are no valid reservations.
func (r Root) Reservations() (current map[Reservation]bool, ended []Reservation, _ error) {
	var found []Reservation
	err := r.do(func(all vfs.Dir) error {
		entries, err := all.List()
		for _, entry := range entries {
			if !strings.HasPrefix(entry.Name, reservedPrefix) {
				continue
			}
			data, err := vfs.ReadFile(all, entry.Name, maxReservationBytes)
			if unlessGone(err) != nil {
				return fmt.Errorf("read %s: %w", entry.Name, err)
			}
			var one Reservation
			if json.Unmarshal(data, &one) == nil && one.name() == entry.Name {
				found = append(found, one)
			}
		}
		return err
	})
	current = make(map[Reservation]bool)
	for _, one := range found {
		// A reservation is written after its import's publication, so this lookup cannot be too
		// early.
		switch exists, failure := r.has(one.Import); {
		case failure != nil:
			return nil, nil, failure
		case exists:
			current[one] = true
		default:
			ended = append(ended, one)
		}
	}
	return current, ended, unlessGone(err)
}

// RemoveReservation forgets an id whose prefix is empty, or belongs to a topic.
func (r Root) RemoveReservation(ended Reservation) error {
	return unlessGone(r.do(func(all vfs.Dir) error { return all.Remove(ended.name()) }))
}
