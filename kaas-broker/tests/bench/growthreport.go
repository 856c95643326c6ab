package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// growthTarget is the share of Kafka's CPU time that kaas aims at.
const growthTarget = 0.5

// growthCosts has, by the name of a row, its cost beside the small and then the large inventory.
type growthCosts map[string][]growthCost

// of reports false unless both measurements have succeeded.
func (c growthCosts) of(name string) (small, large growthCost, known bool) {
	both := c[name]
	if len(both) != 2 || both[0].Error != "" || both[1].Error != "" {
		return small, large, false
	}
	return both[0], both[1], true
}

type growthReport struct {
	Command string                 `json:"command"`
	Machine machine                `json:"machine"`
	Topics  int                    `json:"topics"` // of the large inventory
	Costs   map[string]growthCosts `json:"costs"`  // by contestant
}

func (r *growthReport) markdown(rows []growthRow) string {
	lines := newTable("operation", "input", "small", "large", "growth", "Kafka", "ratio", "elapsed", "missed")
	for _, row := range rows {
		lines.add(r.cells(row)...)
	}
	return fmt.Sprintf("# Growth\n\n`%s`\n\nMilliseconds of CPU time beside %d and %d topics. Kafka's time, the ratio to it and kaas's elapsed\n"+
		"milliseconds are those of the large inventory. The targets are a growth of at most %v for one item\nand %v for all, and a ratio of at most %v.\n\n%s",
		r.Command, r.Topics/growthFactor, r.Topics, oneItem, allItems, growthTarget, lines)
}

func (r *growthReport) cells(row growthRow) []string {
	input := "one"
	if row.scope == allItems {
		input = "all"
	}
	small, large, known := r.Costs[nameKaas].of(row.name)
	if !known {
		return []string{row.name, input, "", "", "", "", "", "", "not measured"}
	}
	var missed []string
	growth := large.CPU / small.CPU
	if growth > float64(row.scope) {
		missed = append(missed, "growth")
	}
	var kafkaText, ratioText string
	if _, kafka, compared := r.Costs[nameKafkaCache].of(row.name); compared {
		kafkaText, ratioText = number(kafka.CPU), number(large.CPU/kafka.CPU)
		if large.CPU > growthTarget*kafka.CPU {
			missed = append(missed, "ratio")
		}
	}
	return []string{row.name, input, number(small.CPU), number(large.CPU), number(growth), kafkaText, ratioText, number(large.Elapsed), strings.Join(missed, ", ")}
}

// failures lists the operations that returned an error. A missed target is none.
func (r *growthReport) failures(rows []growthRow) (all error) {
	for _, contestant := range slices.Sorted(maps.Keys(r.Costs)) {
		for _, row := range rows {
			costs := r.Costs[contestant][row.name]
			if i := slices.IndexFunc(costs, func(c growthCost) bool { return c.Error != "" }); i >= 0 {
				all = errors.Join(all, fmt.Errorf("%s: %s: %s", contestant, row.name, costs[i].Error))
			}
		}
	}
	return all
}
