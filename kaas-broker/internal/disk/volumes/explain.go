package volumes

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/kaas-rs/kaas/kaas-storage"
)

// errNew means that the volume is new, and another broker has to write its identity file first.
var errNew = errors.New("it is new, and the controller of the cluster has not opened it yet; is it mounted there, too?")

// explain says what to do about a path that cannot be opened.
func explain(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("mount it, or make the directory for a new volume: %w", err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("it is not open to uid %d, which kaas runs as: %w", os.Getuid(), err)
	default:
		return err
	}
}

// explainIdentity says what to do about a directory that is not the volume.
func (m *monitor) explainIdentity(err error, known bool) error {
	switch {
	case errors.Is(err, storage.ErrForeignVolume):
		return fmt.Errorf("that is another volume, so check the path: %w", err)
	case !errors.Is(err, storage.ErrNoIdentity):
		return explain(err)
	case known:
		return fmt.Errorf("its file system is probably not mounted: mount it. If it is lost for good and this is its replacement, "+
			"stop all brokers, and run kaas repair-volumes --lost-volume %s (in the chart: storage.lostVolumes): %w", m.member.Name, err)
	default:
		return fmt.Errorf("%w %w", errNew, err)
	}
}
