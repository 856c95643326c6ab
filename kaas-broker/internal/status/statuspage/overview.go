package statuspage

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// controllerSilenceMs is the age of a heartbeat at which the controller counts as gone.
const controllerSilenceMs = 5000

// overview is everything on the page except the paged tables.
type overview struct {
	ClusterID     string    `json:"cluster_id"`
	ServedBy      int32     `json:"served_by"`
	Time          time.Time `json:"time"`
	SampleSeconds float64   `json:"sample_seconds"`

	Topics     int   `json:"topics"`
	Partitions int   `json:"partitions"`
	Leaderless int   `json:"leaderless"`
	Groups     int   `json:"groups"`
	Bytes      int64 `json:"bytes"`
	Remote

	MirrorTopics int `json:"mirror_topics"`
	Backups

	Records  Series `json:"records"`
	BytesIn  Series `json:"bytes_in"`
	BytesOut Series `json:"bytes_out"`
	SyncMs   Series `json:"sync_ms"`

	Brokers  []brokerRow   `json:"brokers"`
	Volumes  []volumeRow   `json:"volumes"`
	Problems []problemRow  `json:"problems"`
	Gaps     []string      `json:"gaps"` // what the figures leave out, and why
	Partial  partialTotals `json:"partial"`
}

type brokerRow struct {
	ID         int32   `json:"id"`
	State      string  `json:"state"`
	Standby    string  `json:"standby"`
	Controller bool    `json:"controller"`
	Address    string  `json:"address"`
	Rack       string  `json:"rack"`
	Leads      int     `json:"leads"`
	BytesIn    Series  `json:"bytes_in"`
	Reported   bool    `json:"reported"` // false: the fields below are unknown
	Version    string  `json:"version"`
	UptimeMs   int64   `json:"uptime_ms"`
	BytesOut   float64 `json:"bytes_out"`
	Load       *int64  `json:"load"`
}

type volumeRow struct {
	Volume
	UsedPercent int64   `json:"used_percent"` // -1: unknown
	AlmostFull  bool    `json:"almost_full"`
	Partitions  int     `json:"partitions"`
	SyncMs      Series  `json:"sync_ms"`
	Calls       float64 `json:"calls"` // a second, of all brokers
}

// cluster is the input of a snapshot.
type cluster struct {
	Metadata
	self    int32
	parts   map[int32]*Part // that of self included
	missing map[int32]error
	history History
}

// orderedParts makes merging deterministic.
func (c *cluster) orderedParts() []*Part {
	return slices.SortedFunc(maps.Values(c.parts), func(a, b *Part) int { return cmp.Compare(a.Node, b.Node) })
}

// controller returns the active controller, or assignment.NoBroker. The metadata still names a
// controller that has died, so the brokers' own reports count first.
func (c *cluster) controller() int32 {
	named, reported := c.parts[c.Controller]
	if reported && named.Controller {
		return c.Controller
	}
	for _, p := range c.orderedParts() {
		if p.Controller {
			return p.Node
		}
	}
	if _, asked := c.missing[c.Controller]; asked && c.parts[c.self].HeartbeatAgeMs < controllerSilenceMs {
		return c.Controller
	}
	return assignment.NoBroker
}

func (c *cluster) overview() *overview {
	o := &overview{
		ClusterID: c.ClusterID, ServedBy: c.self, Time: time.Now(), SampleSeconds: sampleInterval.Seconds(),
		Topics: len(c.Topics), Records: c.history.Records, BytesIn: c.history.BytesIn, BytesOut: c.history.BytesOut,
	}
	leads, stored := map[int32]int{}, map[string]int{}
	for _, t := range c.Topics {
		o.Partitions += len(t.Partitions)
		for _, p := range t.Partitions {
			leads[p.Leader]++
			stored[p.Volume]++
		}
	}
	o.Leaderless = leads[assignment.NoBroker]
	var syncs SyncHistory
	for _, volume := range c.history.Volumes {
		syncs = syncs.plus(volume)
	}
	o.SyncMs, o.Brokers, o.Volumes = syncs.meanMs(), c.brokers(leads), c.volumes(stored)
	o.Problems = c.problems()
	return o
}

func (c *cluster) brokers(leads map[int32]int) []brokerRow {
	controller := c.controller()
	rows := make([]brokerRow, len(c.Brokers))
	for i, b := range c.Brokers {
		row := brokerRow{ID: b.ID, State: string(b.State), Controller: b.ID == controller, Rack: b.Rack, Leads: leads[b.ID]}
		if b.State == assignment.Alive {
			row.State, row.Standby = display.BrokerUp, string(b.Standby)
		}
		if len(b.Listeners) > 0 {
			row.Address = net.JoinHostPort(b.Listeners[0].Host, strconv.Itoa(int(b.Listeners[0].Port)))
		}
		if p := c.parts[b.ID]; p != nil {
			row.Reported, row.Version, row.UptimeMs, row.Load = true, p.Version, p.UptimeMs, &p.Load
		}
		row.BytesIn, row.BytesOut = c.history.brokers[b.ID].BytesIn, c.history.brokers[b.ID].BytesOut
		rows[i] = row
	}
	return rows
}

// volumes merges the brokers' views of each shared volume. It is offline if no broker can use it.
func (c *cluster) volumes(partitions map[string]int) []volumeRow {
	merged := map[string]Volume{}
	for _, p := range c.orderedParts() {
		for _, v := range p.Volumes {
			known, seen := merged[v.Name]
			if !seen || known.Offline || known.TotalBytes == 0 && v.TotalBytes > 0 {
				known = v
			}
			known.Full = known.Full || v.Full
			merged[v.Name] = known
		}
	}
	var rows []volumeRow
	for _, name := range slices.Sorted(maps.Keys(merged)) {
		v := merged[name]
		rows = append(rows, volumeRow{
			Volume: v, Partitions: partitions[name], SyncMs: c.history.Volumes[name].meanMs(), Calls: c.history.Calls[name],
			UsedPercent: display.UsedPercent(v.FreeBytes, v.TotalBytes), AlmostFull: display.AlmostFull(v.FreeBytes, v.TotalBytes),
		})
	}
	return rows
}
