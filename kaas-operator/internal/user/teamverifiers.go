package user

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const (
	// A team gets teamBytes of the shared Secrets, and all teams together at most allTeamsBytes of
	// their 14 MiB.
	teamBytes     = 1 << 20
	allTeamsBytes = 10 << 20
	// maxVerifierBytes is counted for each user, so that a rotation never exceeds the team's limit.
	maxVerifierBytes = 1024

	reasonLimitExceeded = "LimitExceeded"
)

// teamVerifiers are one team's part of the shared Secrets. The operator does not cache the team's
// Secrets, so it remembers what it has read in them. It is safe for concurrent use.
type teamVerifiers struct {
	limit   int
	changed func()
	adopted chan struct{} // closed by adopt

	mu      sync.Mutex
	entries secretData // by user; nil for an admitted user without a verifier
	size    int
}

func newTeamVerifiers(teams int) *teamVerifiers {
	return &teamVerifiers{limit: min(teamBytes, allTeamsBytes/teams), changed: func() {}, adopted: make(chan struct{}), entries: secretData{}}
}

func cost(user string) int { return maxVerifierBytes + 2*len(user) }

// admit reports whether a user has a place, and gives it one if the limit allows.
func (v *teamVerifiers) admit(user string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if _, has := v.entries[user]; has || v.size+cost(user) > v.limit {
		return has
	}
	v.entries[user], v.size = nil, v.size+cost(user)
	return true
}

// set stores the verifier of a user regardless of the limit. nil gives up the user's place.
func (v *teamVerifiers) set(user string, entry []byte) {
	v.mu.Lock()
	defer v.mu.Unlock()
	former, had := v.entries[user]
	if had {
		delete(v.entries, user)
		v.size -= cost(user)
	}
	if entry != nil {
		v.entries[user], v.size = entry, v.size+cost(user)
	}
	if !bytes.Equal(former, entry) {
		v.changed()
	}
}

func (v *teamVerifiers) all() secretData {
	v.mu.Lock()
	defer v.mu.Unlock()
	all := maps.Clone(v.entries)
	maps.DeleteFunc(all, func(_ string, entry []byte) bool { return entry == nil })
	return all
}

// verifiersOf returns a team's verifiers. The first call adopts those that an earlier operator has
// shared, which stay until their users have been read. Calls must not overlap.
func (r *Reconciler) verifiersOf(team *Reconciler, secrets []corev1.Secret) secretData {
	select {
	case <-team.verifiers.adopted:
		return team.verifiers.all()
	default:
	}
	shared := v1alpha1.CredentialsSecrets(r.Cluster)
	for i := range secrets {
		if !slices.Contains(shared, secrets[i].Name) {
			continue
		}
		for name, entry := range secrets[i].Data {
			if r.Teams.Owns(team.Namespace, name) {
				team.verifiers.set(name, entry)
			}
		}
	}
	close(team.verifiers.adopted)
	return team.verifiers.all()
}

// shareVerifier follows the Secret of a team's user. The name comes from a KafkaUser that the team
// may have, and never from the Secret, which the team can write.
func (r *Reconciler) shareVerifier(ctx context.Context, key client.ObjectKey) error {
	user, secret := &v1alpha1.KafkaUser{}, r.emptySecret(r.secretName(key.Name))
	err := r.Client.Get(ctx, key, user)
	_, verdict := r.Teams.ConfineUser(user, nil)
	if err == nil && !verdict.Refused && user.DeletionTimestamp.IsZero() && user.Spec.Authentication.HasPassword() {
		err = r.Client.Get(ctx, client.ObjectKeyFromObject(secret), secret)
	}
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	credential := readState(secret.Data).Credential
	entry, err := json.Marshal(credential)
	if credential.Revision == "" || !r.Owns(user, secret) || isOfPredecessor(secret, user) ||
		len(entry) > maxVerifierBytes || !r.verifiers.admit(key.Name) {
		entry = nil
	}
	r.verifiers.set(key.Name, entry)
	return err
}
