package metastore

import (
	"sync"

	"github.com/google/uuid"
)

// builders lets one caller at a time put a topic in service or replace it: a request, or Run.
type builders struct {
	active sync.Map // by topic id: a channel that is closed at the end
}

// tryEnter returns nil if another caller is building the topic.
func (b *builders) tryEnter(id uuid.UUID) (leave func()) {
	done := make(chan struct{})
	if _, taken := b.active.LoadOrStore(id, done); taken {
		return nil
	}
	return func() {
		b.active.Delete(id)
		close(done)
	}
}

// enter waits for the other caller. Run never waits here, and a restore enters for its own topic
// first.
func (b *builders) enter(id uuid.UUID) (leave func()) {
	for {
		if leave := b.tryEnter(id); leave != nil {
			return leave
		}
		if done, taken := b.active.Load(id); taken {
			<-done.(chan struct{})
		}
	}
}
