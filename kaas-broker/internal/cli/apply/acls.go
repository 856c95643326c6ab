package apply

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

// checkACLs stands in for a validation, which the requests for ACLs lack. The manifests' ACLs are well-formed.
func checkACLs(ctx context.Context, cluster kmsg.Requestor, changes []UserChange) {
	refusal := sync.OnceValue(func() error { return admin.MayAlterCluster(ctx, cluster) })
	for i := range changes {
		if c := &changes[i]; len(c.add)+len(c.remove) > 0 {
			c.note(refusal())
		}
	}
}

// changeACLs changes the ACLs of all users together, in this order: new denials, new grants, old grants,
// old denials. So an active user never loses a permission that stays, and no grant is in effect without
// the denials that limit it. It stops after a request with a failure, because one principal's denial can
// limit another's grant.
func changeACLs(ctx context.Context, cluster kmsg.Requestor, changes []UserChange) {
	var added, removed []auth.Rule
	owners := make(map[string]*UserChange, len(changes))
	for i := range changes {
		c := &changes[i]
		owners[c.Principal] = c
		added = append(added, c.add...)
		removed = append(removed, c.remove...)
	}
	failed := false
	send := func(rules []auth.Rule, request func(context.Context, kmsg.Requestor, []auth.Rule) []error) {
		for _, batch := range admin.Batches(rules, func(auth.Rule) int { return 1 }) {
			refusals := slices.Repeat([]error{errNotSent}, len(batch))
			if !failed {
				refusals = request(ctx, cluster, batch)
			}
			for i, err := range refusals {
				if owner := owners[batch[i].Principal]; err != nil && len(owner.Errors) == 0 {
					owner.note(err)
					failed = true
				}
			}
		}
	}
	send(firstWith(auth.Deny, added), users.AddEachRule)
	send(firstWith(auth.Allow, removed), users.RemoveEachRule)
}

// firstWith moves the rules with a permission to the front.
func firstWith(permission auth.Permission, rules []auth.Rule) []auth.Rule {
	var first, rest []auth.Rule
	for _, rule := range rules {
		if rule.Permission == permission {
			first = append(first, rule)
		} else {
			rest = append(rest, rule)
		}
	}
	return append(first, rest...)
}

var errNotSent = errors.New("not all of its ACLs were changed, because the change of another ACL has failed")
