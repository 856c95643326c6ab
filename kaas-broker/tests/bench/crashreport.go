package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/canary"
)

// waitsTable has a row for each client, and a column for each event that was measured. A cell has
// the result of one server, and that of the other in parentheses.
func (r *filerReport) waitsTable(server, other string) *table {
	header, events := []string{"client"}, []string{}
	for _, w := range workloads() {
		if slices.ContainsFunc(r.Measurements, func(m *measurement) bool { return m.Workload == w.name && stopsBrokers(w.name) && m.Waits != nil }) {
			header, events = append(header, "`"+w.name+"`"), append(events, w.name)
		}
	}
	t := newTable(header...)
	for _, client := range canary.Clients() {
		var cells []string
		for _, event := range events {
			cell := fmt.Sprintf("%s (%s)", r.waitText(event, server, client), r.waitText(event, other, client))
			cells = append(cells, strings.TrimSuffix(cell, " ("+absent+")"))
		}
		if slices.ContainsFunc(cells, func(cell string) bool { return cell != absent }) {
			t.add(append([]string{client}, cells...)...)
		}
	}
	return t
}

// waitText is the median of the longest waits, with the most errors of any round.
func (r *filerReport) waitText(event, server, client string) string {
	wait, _ := r.median(event, server, func(m *measurement) float64 { return max(producerWait(client)(m), consumerWait(client)(m)) })
	if wait == 0 {
		return absent
	}
	if failures := slices.Max(r.values(event, server, clientErrors(client))); failures > 0 {
		return fmt.Sprintf("%.1f, errors: %.0f", wait, failures)
	}
	return fmt.Sprintf("%.1f", wait)
}
