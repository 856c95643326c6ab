package metastore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// requestPrefix and a topic's id name a deletion request in the cluster directory.
	requestPrefix = "delete."
	// requestInterval is how often the active controller looks for them.
	requestInterval = 3 * time.Second
)

// RequestDeletion asks the active controller, or the next one, to delete a topic. The request is an
// empty file, so it needs neither a claim nor a data block.
//
// The name is the whole request, so any number of processes may make it. A late one does no harm,
// because a deleted id never comes back.
func RequestDeletion(cluster vfs.Dir, id uuid.UUID) error {
	file, err := cluster.Create(requestPrefix + id.String())
	if err == nil {
		err = file.Close()
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return cluster.Sync()
}

// ApplyRequests marks the topics with a deletion request as "deleting", and reports whether there
// were any. It does not wait for a write of the assignment, which may need the space of the files
// that brokers still have open. That is safe because the request stays until the assignment says
// that the topic is purged.
func ApplyRequests(cluster vfs.Dir, assignments *assignment.Store) (found bool, err error) {
	entries, err := cluster.List()
	if err != nil {
		return false, fmt.Errorf("look for deletion requests: %w", err)
	}
	for _, entry := range entries {
		text, isRequest := strings.CutPrefix(entry.Name, requestPrefix)
		id, malformed := uuid.Parse(text)
		row, known := assignments.Current().Topic(id)
		switch {
		case !isRequest || malformed != nil || !known: // a later controller may know it
		case !row.Cleared.IsZero():
			_ = cluster.Remove(entry.Name) // the next call tries again
		case row.State != assignment.Deleting:
			assignments.Tell(func(draft *assignment.Draft) { markDeleting(draft, id) })
			found = true
		}
	}
	return found, nil
}

func markDeleting(draft *assignment.Draft, id uuid.UUID) {
	if row, known := draft.Topic(id); known && row.State != assignment.Deleting {
		next := row.Clone()
		next.State, next.Request, next.Maker, next.KeepFor = assignment.Deleting, "", row.Request, 0
		draft.Put(next)
	}
}

// followRequests applies deletion requests until ctx ends.
func (s *Store) followRequests(ctx context.Context) {
	for retry.Sleep(ctx, requestInterval) == nil {
		// A file server that hangs must not keep the term from ending.
		err := vfs.BoundedCall{}.Run(ctx, func() error {
			found, err := ApplyRequests(s.options.Requests, s.options.Assignments)
			if found {
				s.notify()
			}
			return err
		})
		if err != nil {
			s.options.Logger.Debug().Err(err).Msg("deletion requests could not be read")
		}
	}
}
