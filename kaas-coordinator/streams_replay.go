package coordinator

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/streamsgroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// applyStreams takes a record of a streams group.
func (r *replayed) applyStreams(record slot.Record) error {
	id := record.Key.ID
	if r.streams == nil {
		r.streams = map[string]*streamsgroup.Stored{}
	}
	if r.streams[id] == nil {
		r.streams[id] = new(streamsgroup.Stored)
	}
	err := r.streams[id].Apply(record)
	if r.streams[id].IsEmpty() {
		delete(r.streams, id)
	}
	return err
}

// checkStreams refuses streams groups whose records contradict each other.
func (r *replayed) checkStreams() error {
	for id := range r.streams {
		if err := r.checkGroup(id); err != nil {
			return err
		}
	}
	return nil
}

// checkGroup checks an id that has records of a streams group or of a consumer group.
func (r *replayed) checkGroup(id string) error {
	if r.streams[id] == nil {
		return r.checkConsumers(id)
	}
	if _, classic := r.groups[id]; classic || r.consumers[id] != nil {
		return fmt.Errorf("streams group %q has records of another group type: %w", id, slot.ErrCorrupt)
	}
	if err := r.streams[id].Check(); err != nil {
		return fmt.Errorf("group %q: %w", id, err)
	}
	return nil
}

// restoreStreams needs the lock.
func (l *leadership) restoreStreams(groups map[string]*streamsgroup.Stored) {
	l.streams = make(map[string]*streamsGroup, len(groups))
	for id, stored := range groups {
		l.addStreamsGroup(l.newStreamsGroup(id, streamsgroup.Restore(id, stored, l.streamsEnv(id))))
	}
}
