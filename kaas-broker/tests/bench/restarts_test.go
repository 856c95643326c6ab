package main

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

func TestPerformancePageOfRestarts(t *testing.T) {
	var run clusterReport
	readRun(t, "restarts.json", &run)
	figures := func(metrics ...metric) (cells []string) {
		for _, m := range metrics {
			cells = append(cells, medianText(run.Results, nameKaas, m), medianText(run.Results, nameKafkaCluster, m))
		}
		return cells
	}
	waits := newTable("change", "client", "kaas, acknowledged", "Kafka, acknowledged", "kaas, read", "Kafka, read")
	for _, change := range []string{changeRestart, changeScaleUp, changeScaleDown} {
		for _, library := range canary.Libraries() {
			cells := figures(longestWait(change, library, untilAcknowledged), longestWait(change, library, untilRead))
			waits.add(append([]string{change, library}, cells...)...)
		}
	}
	counts := newTable("in all changes", "kaas", "Kafka")
	counts.add(append([]string{"errors"}, figures(plannedErrors)...)...)
	counts.add(append([]string{"rebalances"}, figures(plannedRebalances)...)...)
	checkResults(t, map[string]string{"benchmarks/restarts.json": waits.String()})
	checkTables(t, "performance.md", map[string]string{"benchmarks/restarts.json, counts": counts.String()})
}
