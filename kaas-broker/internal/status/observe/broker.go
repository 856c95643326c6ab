package observe

import (
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/memo"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/traffic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/streamsapps"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/throttle"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/deadletter"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/offsetecho"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/recordend"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Broker holds the parts of an opened broker that are observed. All are required.
type Broker struct {
	Config  *config.Config
	Version string
	Started time.Time

	Engine      *storage.Engine
	RemoteOwner *remoteowner.Monitor

	Cluster        cluster.Cluster
	Stores         *stores.Stores
	Catalog        *catalog.Catalog
	Partitions     *ownership.Manager
	Groups         *coordinator.Coordinator
	Throttle       *throttle.Throttle
	Limits         *usage.Limits // may be nil
	Traffic        *traffic.Topics
	DecodeCounters *batch.DecodeCounters
	Server         *protocol.Server
	Problems       *problems.Board
	Waits          *RequestWaits
	DeadLetters    *deadletter.Writer
	StreamsApps    *streamsapps.Tracker
	OffsetEcho     *offsetecho.Echo // nil without the offsets topic
	MirroredBytes  func() map[string]int64
	Policy         func() *policy.Policy

	Memory            *limits.MemoryBudget
	Members           *group.Room
	CoordinatorLimits func() coordinator.MemoryLimits

	// Scraped is when the gauges were last read, by a scrape or for a push.
	Scraped atomic.Pointer[time.Time]

	recordEnds recordend.Tracker

	// These would visit all partitions for each probe.
	assigned      memo.Last[layout, assignedCounts]
	withoutLeader memo.Last[layout, []assignment.Key]

	grace   gracePeriods
	sampled atomic.Pointer[findings] // see Sample

	snapshotAdvice atomic.Pointer[map[string]string] // by volume; see sampler.sampleSnapshots
}

// layout changes whenever a partition appears, goes, is reassigned or changes its leader.
type layout struct {
	topics     *catalog.Snapshot
	assignment assignment.Version
	led        uint64
}

func (b *Broker) layout() layout {
	return layout{b.Catalog.Snapshot(), b.Cluster.Assignment().Version, b.Partitions.Generation()}
}

type assignedCounts struct{ partitions, slots int }

// partitionHealth counts all assigned partitions and slots, including those that the manager has not
// looked at yet. Its damage is only that of offline partitions.
func (b *Broker) partitionHealth() ownership.Health {
	h := b.Partitions.Availability()
	assigned := b.assigned.Get(b.layout(), func() (c assignedCounts) {
		c.partitions, c.slots = b.Cluster.Assigned()
		return c
	})
	h.Counts, h.Slots = withAssigned(h.Counts, assigned.partitions), withAssigned(h.Slots, assigned.slots)
	return h
}

func withAssigned(c ownership.Counts, count int) ownership.Counts {
	c.Assigned = count
	c.Recovering = max(count-c.Served-len(c.Failed), 0)
	return c
}
