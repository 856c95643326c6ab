package volumes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// OpenAll opens each volume once, for a command that does not call Run. unidentified are the new volumes,
// which it opens only with the claim on the cluster directory. Any other offline volume is an error.
func (p *Pool) OpenAll(ctx context.Context) (opened map[string]*storage.Volume, unidentified []string, _ error) {
	opened = map[string]*storage.Volume{assignment.DefaultVolume: p.Default()}
	call := vfs.BoundedCall{OverdueAfter: hangTimeout, Overdue: func() (time.Duration, error) { return 0, errHangs }}
	for _, m := range p.members {
		if m.Name == assignment.DefaultVolume {
			continue
		}
		var volume *storage.Volume
		err := call.Run(ctx, func() (err error) {
			volume, err = (&monitor{pool: p, member: m}).find(ctx)
			return err
		})
		switch {
		case errors.Is(err, errNew):
			unidentified = append(unidentified, m.Name)
		case err != nil:
			return nil, nil, fmt.Errorf("%w: %s: %w", ErrOffline, m.Name, err)
		default:
			opened[m.Name] = volume
			p.Replace(m.Name, volume, nil)
		}
	}
	return opened, unidentified, nil
}
