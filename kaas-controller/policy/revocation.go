package policy

import (
	"fmt"
	"reflect"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/internal/nospace"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// revokes reports whether p takes away access that former gives: an ACL that allows or a password
// is gone or replaced, an ACL that denies is new, or a certificate is revoked.
func (p *Policy) revokes(former *Policy) bool {
	for user, verifiers := range former.Users {
		for mechanism, verifier := range verifiers {
			if !reflect.DeepEqual(p.Users[user][mechanism], verifier) {
				return true
			}
		}
	}
	if len(p.CertificatesRevokedSince(former)) > 0 {
		return true
	}
	return lacksAny(p.Rules, former.Rules, auth.Allow) || lacksAny(former.Rules, p.Rules, auth.Deny)
}

// lacksAny reports whether others has a rule with this permission that rules lacks.
func lacksAny(rules, others []auth.Rule, permission auth.Permission) bool {
	has := setOf(rules)
	for _, rule := range others {
		if rule.Permission == permission && !has[rule] {
			return true
		}
	}
	return false
}

// StoreUnsaved writes the policy that a broker has in memory, if that is a later generation of the
// newest file: the previous controller has published it with ErrNotStored. A new controller calls
// it before Open, which would undo the revocation. epoch is that of its claim.
//
// The file appears by a rename, under the name that Open writes next. That name has the epoch, so a
// later controller's file outranks what a replaced controller writes here.
func StoreUnsaved(dir vfs.Dir, epoch int32, known *Policy) error {
	stored, err := Read(dir)
	if err != nil || stored.Epoch != known.Epoch || stored.Generation >= known.Generation {
		return nil //nolint:nilerr // Open reads the file again, and reports its error
	}
	data, err := known.Encode()
	if err == nil {
		err = nospace.Write(dir, files.Name(epoch), data)
	}
	if err != nil {
		return fmt.Errorf("store revocations: %w", err)
	}
	return nil
}
