package broker

import (
	"maps"
	"sync"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// callKinds are the values of the attribute "kind", and the operations that each one sums up.
var callKinds = map[string][]vfs.OpKind{
	"open":   {vfs.OpOpen, vfs.OpOpenWrite, vfs.OpOpenDir, vfs.OpHold, vfs.OpParent},
	"create": {vfs.OpCreate},
	"close":  {vfs.OpCloseFile, vfs.OpCloseDir, vfs.OpCloseClaim},
	"read":   {vfs.OpReadAt},
	"write":  {vfs.OpWriteAt, vfs.OpWriteVec, vfs.OpExtend, vfs.OpTruncate},
	"sync":   {vfs.OpSync, vfs.OpSyncDir},
	"stat":   {vfs.OpStat, vfs.OpSize, vfs.OpUsage},
	"list":   {vfs.OpList},
	"check":  {vfs.OpCheck},
	"mkdir":  {vfs.OpMkdir},
	"rename": {vfs.OpRename},
	"remove": {vfs.OpRemove, vfs.OpRmdir},
}

// volumeCalls has a counter for each volume, which goes on when the volume is opened again. The
// zero value is ready to use.
type volumeCalls struct {
	mu       sync.Mutex
	counters map[string]*vfs.CallCounter
}

// attach counts the calls to a volume's file system, unless that is in memory.
func (v *volumeCalls) attach(volume string, opened vfs.FS) {
	v.mu.Lock()
	defer v.mu.Unlock()
	counter := v.counters[volume]
	if counter == nil {
		counter = new(vfs.CallCounter)
	}
	if !counter.Attach(opened) {
		return
	}
	if v.counters == nil {
		v.counters = make(map[string]*vfs.CallCounter)
	}
	v.counters[volume] = counter
}

func (v *volumeCalls) all() map[string]*vfs.CallCounter {
	v.mu.Lock()
	defer v.mu.Unlock()
	return maps.Clone(v.counters)
}

func (g *gauges) observeCalls(o metric.Observer) {
	for volume, counter := range g.broker.stores.calls.all() {
		for kind, operations := range callKinds {
			var sum int64
			for _, operation := range operations {
				sum += counter.Count(operation)
			}
			o.ObserveInt64(g.calls, sum, attributes(attribute.String("volume", volume), attribute.String("kind", kind)))
		}
	}
}
