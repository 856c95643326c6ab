package main

import "testing"

func TestPerformancePageOfStreams(t *testing.T) {
	var run report
	readRun(t, "streams.json", &run)
	var rows []pageRow
	for _, line := range streamsRows() {
		rows = append(rows, pageRow{line.title + ", " + line.unit, line.metric, lower})
	}
	checkResults(t, map[string]string{"benchmarks/streams.json": medianTable(run, rows).String()})
}
