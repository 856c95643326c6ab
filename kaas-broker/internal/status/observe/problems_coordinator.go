package observe

import "github.com/kaas-rs/kaas/kaas-controller/declare"

func (b *Broker) coordinatorProblems() findings {
	f := notReadyProblems(b.Groups.NotReadyStreamsGroups())
	if limit := b.Config.Values.MaxOffsetSeries(); limit > 0 && b.Groups.OmittedActiveGroups(limit) > 0 {
		f.addf(declare.GroupMetricsOmitted, "active groups have more than %d offsets on this broker, so some have no lag metric and no "+
			"lag alert: raise kaas.metrics.max.group.offsets", limit)
	}
	if isAlmostFull(b.Groups.Usage(), b.CoordinatorLimits()) {
		f.addf(declare.CoordinatorMemoryLow, "this broker's %d MiB of memory will soon hold no more groups, offsets and transactional ids: "+
			"raise the memory limit, or delete unused groups", b.Memory.Total()>>20)
	}
	return f
}
