package main

import "testing"

func TestPerformancePageOfOldClusters(t *testing.T) {
	var run filerReport
	readRun(t, "old.json", &run)
	page := newTable("workload", "what", "new", "old", "ten times as large", "Kafka, old")
	for _, workload := range []string{workCrash, workRestart} {
		for _, line := range crashFigures(workload) {
			cells := []string{"`" + workload + "`", line.title}
			for _, server := range []string{nameKaasYoung, nameKaas, nameKaasTenfold, nameKafkaCache} {
				value, _ := run.median(workload, server, line.of)
				cells = append(cells, nonzero(value))
			}
			if cells[3] != absent {
				page.add(cells...)
			}
		}
	}
	checkResults(t, map[string]string{"benchmarks/old.json": page.String()})
}
