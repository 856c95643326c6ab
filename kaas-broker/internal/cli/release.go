package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// The chart sets these variables in the first container of each pod that mounts a volume, except in
// a broker. They are no flags and no command, so that older images run under the same chart.
const (
	releaseVariable     = "KAAS_RELEASE"      // NAMESPACE/RELEASE
	releaseDirsVariable = "KAAS_RELEASE_DIRS" // the mounted volumes, separated as in PATH
	takeOverVariable    = "KAAS_TAKE_OVER_FROM"
)

// admitRelease precedes every command. It fails if the brokers of this pod's Helm release would be
// refused, because the volumes belong to another release.
func (p *Process) admitRelease(cmd *cobra.Command) error {
	release := p.variable(releaseVariable)
	if release == "" {
		return nil
	}
	for _, path := range filepath.SplitList(p.variable(releaseDirsVariable)) {
		err := p.admitReleaseIn(path, release)
		if errors.Is(err, fs.ErrPermission) && !errors.Is(err, clusterdir.ErrInUse) {
			// The pod's next container may be the one that gives a new volume to the brokers' user.
			p.notice(cmd)(fmt.Sprintf("cannot tell whether another release uses %s: %v", path, err))
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (p *Process) admitReleaseIn(path, release string) error {
	root, err := p.OpenFS.Dir(path, ".")
	if err != nil {
		return fmt.Errorf("%s: %w", releaseDirsVariable, err)
	}
	ctx, stop := p.interruptible()
	defer stop()
	return dirlock.Admit(ctx, release, p.variable(takeOverVariable), dirlock.Directory{Path: path, Root: root})
}
