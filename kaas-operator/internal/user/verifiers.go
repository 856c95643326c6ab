package user

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// maxSharedBytes keeps a Secret below 1 MiB. That is about 2,500 users.
const maxSharedBytes = 900 << 10

// ReconcileVerifiers copies the verifiers from the users' Secrets into the shared Secrets, which
// are the only ones that brokers may read.
//
// A verifier that moves to the next Secret can be absent for a moment. That is harmless: the
// controller keeps what it has, and asks again for a revision that it lacks.
func (r *Reconciler) ReconcileVerifiers(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	return requeueAt(time.Time{}, r.shareVerifiers(ctx))
}

func (r *Reconciler) shareVerifiers(ctx context.Context) error {
	var secrets corev1.SecretList
	if err := r.Client.List(ctx, &secrets, client.InNamespace(r.Namespace), r.Labels()); err != nil {
		return fmt.Errorf("list the users' Secrets: %w", err)
	}
	entries, err := r.collect(secrets.Items)
	if err != nil {
		return err
	}
	parts, names := split(entries), v1alpha1.CredentialsSecrets(r.Cluster)
	for i, part := range parts {
		if i == len(names) {
			return fmt.Errorf("the verifiers of %d users do not fit into %d Secrets; delete some users", len(entries), i)
		}
		shared := r.emptySecret(names[i])
		if err := r.Apply(ctx, nil, shared, func() error {
			shared.Data = part
			return nil
		}); err != nil {
			return err
		}
	}
	for i := range secrets.Items {
		if slices.Contains(names[len(parts):], secrets.Items[i].Name) {
			if err := r.Delete(ctx, nil, &secrets.Items[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// collect returns the encoded credentials by the names of their users.
func (r *Reconciler) collect(secrets []corev1.Secret) (secretData, error) {
	entries := make(secretData)
	for _, team := range r.members {
		maps.Copy(entries, r.verifiersOf(team, secrets))
	}
	for i := range secrets {
		user, state := r.userOf(&secrets[i]), readState(secrets[i].Data)
		if boundUser(&secrets[i]) == "" || secrets[i].Name != r.secretName(user.Name) || state.Credential.Revision == "" || !r.Teams.Owns(r.Namespace, user.Name) {
			continue
		}
		entry, err := json.Marshal(state.Credential)
		if err != nil {
			return nil, fmt.Errorf("encode the verifier of %s: %w", user.Name, err)
		}
		entries[user.Name] = entry
	}
	return entries, nil
}

// split divides entries, in the order of their names, into parts that each fit into a Secret.
func split(entries secretData) []secretData {
	var parts []secretData
	capacity := 0
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		size := 2*len(name) + len(entries[name]) // the managed fields repeat the name
		if size > capacity {
			parts, capacity = append(parts, secretData{}), maxSharedBytes
		}
		parts[len(parts)-1][name] = entries[name]
		capacity -= size
	}
	return parts
}
