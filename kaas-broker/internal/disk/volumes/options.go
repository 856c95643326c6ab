package volumes

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options are what a pool opens volumes with. The last six are optional.
type Options struct {
	// Members are the volumes as they are configured, the default one first.
	Members []config.Volume
	// Default is the default volume, already open.
	Default *storage.Volume
	// Open opens the file system of a volume by its path each time, and reuses no earlier handle.
	// It may block for as long as the file server does.
	Open func(config.Volume) (vfs.FS, error)
	// Volume has the options for opening volumes. The pool fills in ID and Known.
	Volume storage.VolumeOptions
	// Cluster remembers which volumes have an identity file. The holder of its claim writes those
	// of new ones.
	Cluster *clusterdir.Dir
	// AdmitNew is asked before a volume that the cluster does not know is opened. An error keeps it offline.
	AdmitNew func(config.Volume) error
	// ClusterVolume is the cluster directory at ClusterPath, unless that is on the default volume.
	ClusterVolume *storage.Volume
	ClusterPath   string
	// ProbeFile names the file that the monitors write. Without it, volumes are only opened.
	ProbeFile string
	CPU       *evidence.CPUShortage
	Logger    zerolog.Logger
}

const (
	// A mount is checked in every second evidence.Round, and written to in every fifth.
	checkRounds, sampleRounds = 2, 5
	// hangTimeout is how long a volume may be unresponsive before it counts as offline.
	hangTimeout = 10 * time.Second
	// tellAgain is the minimum time between two warnings about one volume.
	tellAgain = time.Minute
	// grace is how long a stopping Run waits for file calls in flight.
	grace = time.Second
)

// New returns a pool in which all volumes except the default one are offline until Run opens them.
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
