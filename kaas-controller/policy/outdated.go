package policy

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// ErrOutdated means that the policy is older than one that a controller has stored, as a file from a
// backup is. It can lack a later DENY, and have users that were deleted since.
var ErrOutdated = errors.New("the users and ACLs are outdated, as after a restore: " +
	"put the newer file back, or stop all brokers and accept this one with kaas repair-volumes")

// Stored is the last version that has been made durable. No later reader finds a lower one, unless the
// file is replaced. It never blocks.
func (s *Store) Stored() assignment.Version { return *s.stored.Load() }

// CheckNotOlder fails with ErrOutdated if the policy is older than stored, which is zero, or a version that
// Store.Stored had returned before the policy was read. A policy without a generation passes, because a
// repair or a person has written it.
func (p *Policy) CheckNotOlder(stored assignment.Version) error {
	if p.Generation > 0 && p.Compare(stored) < 0 {
		return fmt.Errorf("%s: %w", files.Name(stored.Epoch), ErrOutdated)
	}
	return nil
}
