package groupstate

import (
	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// Topic is a topic as a group knows it. It is stored because the next coordinator's snapshot may be
// behind, and the group must not go back with it.
type Topic struct {
	ID         uuid.UUID `json:"topic_id"`
	Partitions int32     `json:"partitions"`

	// Trusted is set once a snapshot of this process has shown the topic, or its deletion was
	// confirmed. Only then does a snapshot without the topic mean that it is deleted.
	Trusted bool `json:"-"`
}

// Topics are the existing topics that a group uses, by name.
type Topics struct{ Table[Topic] }

// Refresh brings one topic up to date with a snapshot, and reports whether it has changed.
func (t *Topics) Refresh(name string, snapshot consumer.Topics) bool {
	id, partitions, exists := snapshot.Lookup(name)
	known := t.Rows[name]
	same := exists && known != nil && known.ID == id
	switch {
	case same && partitions <= known.Partitions: // topics never shrink
		known.Trusted = true
	case !same && known != nil && !known.Trusted: // see Unconfirmed
	case exists:
		t.Put(name, &Topic{ID: id, Partitions: partitions, Trusted: true})
	case known != nil:
		t.Put(name, nil)
	}
	return t.Rows[name] != known
}

// Verify trusts the topics that a snapshot shows. It returns false if the snapshot may be older
// than any of the rows.
func (t *Topics) Verify(snapshot consumer.Topics) bool {
	current := true
	for name, known := range t.Rows {
		id, partitions, exists := snapshot.Lookup(name)
		same := exists && id == known.ID
		known.Trusted = known.Trusted || same
		if !known.Trusted || (same && partitions < known.Partitions) {
			current = false
		}
	}
	return current
}

// Unconfirmed returns the stored topics that no snapshot of this process has shown. They are either
// deleted or newer than the snapshot, and stay until ConfirmDeleted says which.
func (t *Topics) Unconfirmed() []uuid.UUID {
	var ids []uuid.UUID
	for _, known := range t.Rows {
		if !known.Trusted {
			ids = append(ids, known.ID)
		}
	}
	return ids
}

// ConfirmDeleted lets the next Refresh remove topics that are deleted for good.
func (t *Topics) ConfirmDeleted(ids []uuid.UUID) {
	deleted := make(map[uuid.UUID]bool, len(ids))
	for _, id := range ids {
		deleted[id] = true
	}
	for _, known := range t.Rows {
		known.Trusted = known.Trusted || deleted[known.ID]
	}
}
