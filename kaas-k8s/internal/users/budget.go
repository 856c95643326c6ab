package users

import (
	"encoding/json"
	"fmt"
	"sync"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const (
	// A team gets teamBytes of the policy, and all teams together at most allTeamsBytes of its 64 MiB.
	teamBytes     = 1 << 20
	allTeamsBytes = 48 << 20
	// Upper bounds for the parts of the policy, without names: a user with its quotas, its verifier
	// as the operator limits it, and one ACL.
	userBytes     = 384
	verifierBytes = 1024
	ruleBytes     = 160
)

// budget keeps a team from filling the cluster's policy. It refuses only growth. A nil budget has no
// limit. It is safe for concurrent use.
type budget struct {
	limit int

	mu    sync.Mutex
	sizes map[string]int // by user
	total int
}

func newBudget(teams int) *budget {
	return &budget{limit: min(teamBytes, allTeamsBytes/teams), sizes: map[string]int{}}
}

// reserve counts a declaration that is about to be stored. The error is a declare.ErrRefused.
func (b *budget) reserve(d declare.DeclaredUser) error {
	if b == nil {
		return nil
	}
	size := policyBytes(d.Name, d.Spec)
	b.mu.Lock()
	defer b.mu.Unlock()
	growth := max(size-b.sizes[d.Name], 0)
	if growth > 0 && b.total+growth > b.limit {
		return declare.Refuse(fmt.Errorf("the team's users and ACLs would exceed its limit of %d KiB: "+
			"delete users, or replace ACLs with fewer ones that have the patternType prefix", b.limit>>10))
	}
	b.sizes[d.Name] += growth
	b.total += growth
	return nil
}

// set counts a user as it is stored; spec is nil for one that is not.
func (b *budget) set(name string, spec json.RawMessage) {
	if b == nil {
		return
	}
	size := policyBytes(name, spec)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.total += size - b.sizes[name]
	if b.sizes[name] = size; size == 0 {
		delete(b.sizes, name)
	}
}

// policyBytes estimates the size of a user in the policy, which has each ACL twice: as declared, and
// as in force.
func policyBytes(name string, stored json.RawMessage) int {
	var spec v1alpha1.KafkaUserSpec
	if json.Unmarshal(stored, &spec) != nil {
		return len(stored)
	}
	size := userBytes + 4*len(name) + len(stored)
	if spec.Authentication.HasPassword() {
		size += verifierBytes
	}
	if spec.Authorization != nil {
		for _, acl := range spec.Authorization.ACLs {
			escaped, _ := json.Marshal(acl.Resource.Name + acl.Host)
			size += 2 * len(acl.AllOperations()) * (ruleBytes + len(name) + len(escaped))
		}
	}
	return size
}
