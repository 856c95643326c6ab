package adminapi

import (
	"strings"

	"github.com/google/uuid"
)

// rehearsalMark begins the request id that the clone of a rehearsal stores. No other one has it.
const rehearsalMark = "rehearsal"

// Rehearsal is a set of clones of a mirror's topics, as a forced promotion at one instant would have
// left them.
type Rehearsal struct {
	Mirror string `json:"mirror"`
	// Prefix begins the names of the clones and of their groups.
	Prefix string `json:"prefix"`
	// Snapshot is the Snapshot.Request of the instant.
	Snapshot uuid.UUID `json:"snapshot"`
}

// RehearsalClone is a topic that a rehearsal has made.
type RehearsalClone struct {
	Rehearsal

	Name string    `json:"name"`
	ID   uuid.UUID `json:"id"`
}

// Request returns the request id that each clone stores. It tells the clones from all other topics,
// whatever their names, and lets a repeated rehearsal find them.
func (r Rehearsal) Request() string {
	return strings.Join([]string{rehearsalMark, r.Mirror, r.Prefix, r.Snapshot.String()}, " ")
}

// RehearsalOf is the inverse of Rehearsal.Request.
func RehearsalOf(request string) (_ Rehearsal, found bool) {
	if !strings.HasPrefix(request, rehearsalMark) {
		return Rehearsal{}, false
	}
	fields := strings.Split(request, " ")
	if len(fields) != 4 {
		return Rehearsal{}, false
	}
	snapshot, err := uuid.Parse(fields[3])
	return Rehearsal{Mirror: fields[1], Prefix: fields[2], Snapshot: snapshot}, err == nil
}
