package repair

import (
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RotateKeys replaces the keys that a copy of a stopped cluster's directory also has: the one behind
// the password of Owner:cluster, and the one with which brokers authenticate each other. A dry run
// ends before the claim.
//
// The assignment, the policy and the peer keys change one by one, so after an error the call must
// be repeated. The lock excludes other writers, and claims fence a frozen broker.
func RotateKeys(ctx context.Context, o stores.Options, dryRun bool) error {
	if err := stores.RefuseUnused(o); err != nil {
		return err
	}
	return o.Exclusively(ctx, "rotate-keys", func(ctx context.Context, o stores.Options) error { return rotateKeys(ctx, o, dryRun) })
}

func rotateKeys(ctx context.Context, o stores.Options, dryRun bool) (err error) {
	s, err := openUnclaimed(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if _, err := readLatestPolicy(ctx, s); err != nil {
		return s.ClusterDirError(err)
	}
	if dryRun {
		return nil
	}
	if err := o.Lock.Fence(); err != nil {
		return err
	}
	if err := s.Claim.Take(ctx); err != nil {
		return s.ClusterDirError(err)
	}
	if err := fenceLeaders(ctx, o, s); err != nil {
		return err
	}
	p, err := readLatestPolicy(ctx, s)
	if err != nil {
		return s.ClusterDirError(err)
	}
	assignments, err := assignment.Open(s.Cluster.Root(), assignment.Options{Epoch: int32(s.Claim.Epoch()), Controller: assignment.NoBroker, Check: s.Claim.Check})
	if err != nil {
		return s.ClusterDirError(fmt.Errorf("write the list of topics: %w", err))
	}
	assignments.Close()
	if err := replaceKeys(s, p); err != nil {
		return s.ClusterDirError(err)
	}
	return s.Claim.Check()
}

// readLatestPolicy refuses an outdated policy. Under a new epoch it would count as the latest, and
// undo revocations.
func readLatestPolicy(ctx context.Context, s *stores.Stores) (*policy.Policy, error) {
	recorded := s.RecordedVersions(ctx)
	listed, err := assignment.ReadAtLeast(s.Cluster.Root(), recorded.Assignment)
	if err != nil {
		return nil, fmt.Errorf("read the list of topics: %w", err)
	}
	p, err := policy.ReadAtLeast(s.Cluster.Root(), listed.Policy)
	if err == nil {
		err = p.CheckNotOlder(recorded.Policy)
	}
	if err != nil {
		return nil, fmt.Errorf("read the users and ACLs: %w", err)
	}
	return p, nil
}

// replaceKeys must follow a write of the assignment under this claim: a policy without an assignment of
// its epoch would mean that the assignment is lost.
func replaceKeys(s *stores.Stores, p *policy.Policy) error {
	root, files, epoch := s.Cluster.Root(), epochfile.Kind("users"), int32(s.Claim.Epoch())
	p.Salt = policy.New().Salt
	data, err := p.Encode()
	if err != nil {
		return err
	}
	if err := vfs.WriteFileAtomic(root, files.Name(epoch), data); err != nil {
		return err
	}
	if err := errors.Join(files.RemoveOlder(root, epoch), removePeerKeys(root)); err != nil {
		return fmt.Errorf("remove the old keys: %w", err)
	}
	return nil
}

func removePeerKeys(root vfs.Dir) error {
	entries, err := root.List()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if isKey, _ := path.Match("peer.*.key", entry.Name); isKey {
			if err := root.Remove(entry.Name); err != nil {
				return err
			}
		}
	}
	return root.Sync()
}
