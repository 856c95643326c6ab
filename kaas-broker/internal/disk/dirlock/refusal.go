package dirlock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// refusalPrefix has a leading dot, so that removing DirName/* after a failed machine spares it.
	refusalPrefix   = ".refused."
	maxRefusalBytes = 1 << 10
)

// refusalError means that the deployment was refused earlier, while owner was running.
type refusalError struct{ directory, owner string }

func (*refusalError) Unwrap() error { return clusterdir.ErrInUse }

func (e *refusalError) Error() string {
	return fmt.Sprintf("%s was in use when this release first tried to start: %s", e.directory, adviseRelease(e.owner))
}

func adviseRelease(owner string) string {
	return "two Helm releases cannot share a directory; give this one its own volumes, " +
		"or uninstall the other and set storage.takeOverFrom=" + cmp.Or(owner, "NAMESPACE/RELEASE")
}

// Admit makes the check of TakeOver for any other process of a deployment, and takes no lock. So
// the deployment's own brokers and commands do not conflict with it. It closes the directories.
func Admit(ctx context.Context, deployment, takeOverFrom string, dirs ...Directory) error {
	own := name{mode: visiting, holder: InDeployment(string(visiting), deployment)}
	l := new(Lock)
	for _, d := range dirs {
		defer d.Root.Close()
		l.entries = append(l.entries, &entry{Directory: d, own: own})
	}
	return l.admit(ctx, takeOverFrom)
}

// admit is awaitSilence for a process of a deployment. It stores a refusal, because Kubernetes
// restarts a broker until the other deployment happens to be down.
//
// The file appears by a rename. The deployment's other processes write the same content, so a late
// write only refuses the deployment again.
func (l *Lock) admit(ctx context.Context, takeOverFrom string) error {
	err := l.awaitSilence(ctx)
	inUse, refused := errors.AsType[*inUseError](err)
	for _, e := range l.entries {
		if refused {
			err = errors.Join(err, e.describe(e.storeRefusal(inUse.deployment())))
		} else if err == nil {
			err = e.describe(e.checkRefusal(takeOverFrom))
		}
	}
	return err
}

func (e *entry) refusalName() string {
	_, deployment := e.own.split()
	return refusalPrefix + escape(deployment)
}

// storeRefusal does nothing in a directory that the owner does not use. It also spares a deployment
// with a broker there, or two that start together could both stay refused.
func (e *entry) storeRefusal(owner string) error {
	l, err := e.list()
	uses := func(deployment string) bool {
		return slices.ContainsFunc(l.holders, func(n name) bool { _, of := n.split(); return of == deployment })
	}
	if _, own := e.own.split(); err != nil || owner == "" || !uses(owner) || uses(own) {
		return err
	}
	return e.within(func(dir vfs.Dir) error {
		err := vfs.WriteFileAtomic(dir, e.refusalName(), []byte(owner))
		if isFull(err) && !l.refused { // an empty file needs no block
			var file vfs.File
			if file, err = dir.Create(e.refusalName()); err == nil {
				err = errors.Join(file.Close(), dir.Sync())
			}
		}
		return errors.Join(err, e.Root.Sync())
	})
}

// checkRefusal removes a stored refusal if takeOverFrom names its owner, and otherwise returns it.
func (e *entry) checkRefusal(takeOverFrom string) error {
	if l, err := e.list(); err != nil || !l.refused {
		return err
	}
	return unlessGone(e.within(func(dir vfs.Dir) error {
		stored, err := vfs.ReadFile(dir, e.refusalName(), maxRefusalBytes)
		if err != nil {
			return err
		}
		if owner := string(stored); takeOverFrom == "" || owner != "" && owner != takeOverFrom {
			return &refusalError{e.Path, owner}
		}
		return cmp.Or(dir.Remove(e.refusalName()), dir.Sync())
	}))
}
