package observe

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// callKinds are the values of the attribute "kind", and the operations that each one sums up.
var callKinds = map[string][]vfs.OpKind{
	"open":   {vfs.OpOpen, vfs.OpOpenWrite, vfs.OpOpenDir, vfs.OpOpenClaim, vfs.OpParent},
	"create": {vfs.OpCreate, vfs.OpLink},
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

func (g *Gauges) observeCalls(o metric.Observer) {
	for volume, counter := range g.broker.Stores.CallCounters() {
		for kind, operations := range callKinds {
			sum := sumCalls(counter, operations)
			o.ObserveInt64(g.calls, sum, attributes(attribute.String("volume", volume), attribute.String("kind", kind)))
		}
	}
}

// FileCalls returns the calls of all kinds that the broker has made to each volume.
func (b *Broker) FileCalls() map[string]int64 {
	calls := map[string]int64{}
	for volume, counter := range b.Stores.CallCounters() {
		for _, operations := range callKinds {
			calls[volume] += sumCalls(counter, operations)
		}
	}
	return calls
}

func sumCalls(counter *vfs.CallCounter, operations []vfs.OpKind) (sum int64) {
	for _, operation := range operations {
		sum += counter.Count(operation)
	}
	return sum
}
