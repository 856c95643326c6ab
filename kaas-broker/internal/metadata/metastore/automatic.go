package metastore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Why a topic is not created automatically. An empty topic in the place of one whose data is missing
// would take writes at offset 0, and hide that the wrong volume is mounted.
var (
	// ErrDataMissing is an ErrUnknownTopic: the name is declared for data that the volume lacks.
	ErrDataMissing = fmt.Errorf("%w: its data is missing", ErrUnknownTopic)
	// ErrDeclarationsUnread means that the declarations have not been read yet (LEADER_NOT_AVAILABLE).
	ErrDeclarationsUnread = errors.New("topics are not created automatically until the active controller has read the declared topics")
)

// maxMissingProblems bounds the lines of /healthz: on a wrong volume all topics are missing.
const maxMissingProblems = 10

// missingData is what a store knows of declared topics that the volume lacks.
type missingData struct {
	list    func() (topics []string, known bool) // nil: no data is missing
	refused atomic.Pointer[string]               // the last topic that got ErrDeclarationsUnread
}

// CheckMissingData makes the store follow broker.Options.MissingData. Call it before any other use.
func (s *Store) CheckMissingData(list func() (topics []string, known bool)) {
	s.problems.missing.list = list
}

type automaticKey struct{}

// Automatically marks the topics that are created with a context as not requested by CreateTopics.
// CheckMissingData applies to them.
func Automatically(ctx context.Context) context.Context {
	return context.WithValue(ctx, automaticKey{}, true)
}

// automaticCheck returns the check that the names of one request must pass.
func (s *Store) automaticCheck(ctx context.Context, topics []NewTopic) func(name string) error {
	if s.problems.missing.list == nil || ctx.Value(automaticKey{}) == nil {
		return func(string) error { return nil }
	}
	// Asked before the list, which is then complete for the prefixes that have been read.
	limits := make(map[string]declare.TopicLimit, len(topics))
	for _, n := range topics {
		limits[n.Name] = s.limitOf(n.Name)
	}
	missing, known := s.problems.missing.list()
	return func(name string) error {
		switch limit := limits[name]; {
		case limit.Unread:
			return ErrDeclarationsUnread
		case !known && limit.Prefix == "":
			s.problems.missing.refused.Store(&name)
			return ErrDeclarationsUnread
		case slices.Contains(missing, name):
			return ErrDataMissing
		}
		return nil
	}
}

// missingProblems names the topics whose data is missing. Unread declarations are a problem only
// once a client has been refused, because every term begins with them.
func (s *Store) missingProblems() (all []Problem) {
	if s.problems.missing.list == nil {
		return nil
	}
	missing, known := s.problems.missing.list()
	if name := s.problems.missing.refused.Load(); !known && name != nil {
		return []Problem{{*name, ErrDeclarationsUnread.Error() + "; its log says why it cannot"}}
	}
	for _, name := range missing[:min(len(missing), maxMissingProblems)] {
		all = append(all, Problem{name, "the volume lacks the data that is declared for it, so it is not created automatically; check that the right volume is mounted"})
	}
	if more := len(missing) - len(all); more > 0 {
		all[len(all)-1].Reason += fmt.Sprintf(" (and %d more topics)", more)
	}
	return all
}
