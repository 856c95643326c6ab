package volumes

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options are what a pool opens volumes with. The last four are optional.
type Options struct {
	// Members are the volumes as they are configured, the default one first.
	Members []config.Volume
	// Default is that one, open.
	Default *storage.Volume
	// Open opens the file system of a volume, anew each time: by its path, not by what was opened
	// before. It may take as long as the file server does.
	Open func(config.Volume) (vfs.FS, error)
	// Volume is how volumes are opened; ID and Known are filled in.
	Volume storage.VolumeOptions
	// Cluster remembers which volumes have a stamp. The holder of its claim stamps new ones.
	Cluster *clusterdir.Dir
	// ClusterVolume is the cluster directory at ClusterPath, unless that is on the default volume.
	ClusterVolume *storage.Volume
	ClusterPath   string
	// ProbeFile names the file that the monitors write. Without it, volumes are only opened.
	ProbeFile string
	Logger    zerolog.Logger
}

const (
	// checkInterval is the longest time between two checks of a mount.
	checkInterval = 2 * time.Second
	// strayInterval adds writes that drift through a fault whose period divides that of the samples.
	strayInterval = 17 * time.Second
	// waitTick is the resolution at which hangs are measured.
	waitTick = 250 * time.Millisecond
	// hangTimeout is how long a volume may be unresponsive before it counts as offline.
	hangTimeout = 10 * time.Second
	// tellAgain is the least time between two warnings about one volume.
	tellAgain = time.Minute
	// grace is how long the end of Run waits for file calls under way.
	grace = time.Second
)

// New returns a pool whose members are offline, but for the default one, until Run has opened them.
func New(o Options) *Pool {
	p := Fixed(o.Members, map[string]*storage.Volume{assignment.DefaultVolume: o.Default})
	p.options = o
	p.started.Store(nil)
	add := func(member config.Volume, role fitness.Role) {
		p.monitors = append(p.monitors, &monitor{
			pool: p, member: member, role: role, file: probeFile{name: o.ProbeFile},
			calls: make(chan struct{}, 1), recording: make(chan struct{}, 1),
		})
	}
	add(o.Members[0], fitness.Data)
	if o.ClusterVolume != nil {
		add(config.Volume{Name: ClusterDir, Path: o.ClusterPath}, fitness.Cluster)
	}
	for _, member := range o.Members[1:] {
		add(member, fitness.Other)
	}
	return p
}
