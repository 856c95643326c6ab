package repair

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
)

// ErrIncomplete means that a repair has run to its end, but has left records unrecovered or
// unreadable.
var ErrIncomplete = errors.New("the repair is incomplete")

// Summary collects what a repair leaves to the operator. The zero value is ready for concurrent use.
type Summary struct {
	mutex sync.Mutex
	steps map[string]bool // true if the step is required
}

// Advise adds a step that does not make the repair fail.
func (s *Summary) Advise(step string) { s.add(step, false) }

// Require adds a step without which the repair is incomplete.
func (s *Summary) Require(step string) { s.add(step, true) }

func (s *Summary) add(step string, required bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.steps == nil {
		s.steps = make(map[string]bool)
	}
	s.steps[step] = s.steps[step] || required
}

// Finish reports the steps, the required ones first. It returns ErrIncomplete if there is one.
func (s *Summary) Finish(report func(line string)) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	var required, advised []string
	for _, step := range slices.Sorted(maps.Keys(s.steps)) {
		if s.steps[step] {
			required = append(required, "REQUIRED: "+step)
		} else {
			advised = append(advised, step)
		}
	}
	if len(s.steps) > 0 {
		report("Left to do:")
	}
	for i, step := range slices.Concat(required, advised) {
		report(fmt.Sprintf("  %d. %s", i+1, step))
	}
	if len(required) > 0 {
		return fmt.Errorf("%w: follow the steps that are marked REQUIRED", ErrIncomplete)
	}
	return nil
}

func (r *repair) advisef(format string, arguments ...any) {
	r.Summary.Advise(fmt.Sprintf(format, arguments...))
}

func (r *repair) requiref(format string, arguments ...any) {
	r.Summary.Require(fmt.Sprintf(format, arguments...))
}
