package observe

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Description is a broker's identity and storage at one moment. /healthz, the list of problems, the
// status page, `kaas status` and `kaas doctor` each show a part of it.
type Description struct {
	Node       int32
	ClusterID  string
	Version    string
	Mode       config.Mode
	Uptime     time.Duration
	Controller bool             // it is the active controller
	Session    *cluster.Session // nil outside of a cluster

	// Volumes are those for topics, and then that of a separate cluster directory.
	Volumes []Volume
	// Mounts include refused ones. Files in memory have none.
	Mounts []Mount
}

// Volume is a volume as this broker sees it.
type Volume struct {
	Name string
	Path string // as configured
	// Cluster means that it has the cluster directory, and takes no topics.
	Cluster bool

	// Unavailable says why this broker cannot use it. Usage and Full are unknown then.
	Unavailable error
	// Offline means that it is unavailable, and not merely being opened.
	Offline bool
	Usage   vfs.Usage // as last measured
	Full    error     // why it refuses records
}

// Mount is the file system of a volume or of the cluster directory.
type Mount struct {
	health.FileSystem

	// Details must not be shown whole, because mount options may hold credentials.
	Details vfs.Description
}

// Describe makes no file call, and takes no lock that is held during one.
func (b *Broker) Describe() *Description {
	d := &Description{
		Node: b.Config.BrokerID, ClusterID: b.Stores.Cluster.ClusterID(), Version: b.Version, Mode: b.Config.Mode,
		Uptime: time.Since(b.Started), Controller: b.Cluster.IsController(),
	}
	if session, has := b.Cluster.Session(); has {
		d.Session = &session
	}
	for _, m := range b.Stores.Volumes.Members() {
		if v, err := b.Stores.Volumes.Volume(m.Name); err != nil {
			d.Volumes = append(d.Volumes, Volume{Name: m.Name, Path: m.Path, Unavailable: err, Offline: !b.Stores.Volumes.Opening(err)})
		} else {
			d.Volumes = append(d.Volumes, onlineVolume(v, m.Path))
		}
	}
	if v := b.Stores.Slots.Volume; v != b.Stores.Data {
		separate := onlineVolume(v, b.Config.ClusterDir)
		separate.Cluster = true
		d.Volumes = append(d.Volumes, separate)
	}
	for _, f := range b.Stores.FileSystems() {
		d.Mounts = append(d.Mounts, Mount{f, b.Stores.MountOf(f)})
	}
	return d
}

func onlineVolume(v *storage.Volume, path string) Volume {
	return Volume{Name: v.ID(), Path: path, Usage: v.Usage(), Full: v.FullError()}
}

// MountOf returns the zero value for a volume in memory.
func (d *Description) MountOf(volume string) Mount {
	if i := slices.IndexFunc(d.Mounts, func(m Mount) bool { return m.Volume == volume }); i >= 0 {
		return d.Mounts[i]
	}
	return Mount{}
}

// HeartbeatAgeMs is the time since the last message from the active controller, or nil.
func (d *Description) HeartbeatAgeMs() *int64 {
	if d.Session == nil {
		return nil
	}
	return ageMs(d.Session.Heartbeat)
}
