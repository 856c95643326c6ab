package assignment

import (
	"maps"

	"github.com/google/uuid"
)

// MirrorState is the progress of a mirror topic toward accepting writes.
type MirrorState string

// The states of a mirror topic. Only Promoted is final.
const (
	Following MirrorState = "following" // it copies the source, and is read-only
	Promoting MirrorState = "promoting" // likewise, until a planned promotion finds both equal
	Promoted  MirrorState = "promoted"  // it is an ordinary topic
)

// Mirror links a topic to the topic of the same name in another cluster. An ordinary topic has the
// zero value.
type Mirror struct {
	// Name is the mirror's key in the policy.
	Name  string      `json:"name"`
	State MirrorState `json:"state"`
	// SourceID is the topic's id in the source cluster; zero if the source reports none.
	SourceID uuid.UUID `json:"sourceId,omitzero"`
}

// Follows reports whether the topic gets its records from the source instead of producers.
func (m Mirror) Follows() bool { return m.State == Following || m.State == Promoting }

// WithInherited completes the settings of a manifest with the inherited ones that the topic still
// has. A manifest that was written for the source relies on them without naming them.
func (t *Topic) WithInherited(declared map[string]string) map[string]string {
	if len(t.Inherited) == 0 {
		return declared
	}
	settings := maps.Clone(t.Inherited)
	maps.DeleteFunc(settings, func(key, inherited string) bool {
		value, set := t.Config[key]
		return !set || value != inherited
	})
	maps.Copy(settings, declared)
	return settings
}
