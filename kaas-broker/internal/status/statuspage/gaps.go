package statuspage

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/traffic"
)

// partialTotals says which totals are lower bounds.
type partialTotals struct {
	Groups  bool `json:"groups"`
	Bytes   bool `json:"bytes"`
	Traffic bool `json:"traffic"`
}

// gaps finds what the figures leave out. unreported counts the partitions that no broker has reported.
func (c *cluster) gaps(unreported int) (gaps []string, partial partialTotals) {
	for _, id := range slices.Sorted(maps.Keys(c.missing)) {
		lost := "Its traffic, sizes, groups and problems are missing."
		if id == c.Controller {
			lost = "Its traffic, sizes, groups and problems are missing, and so are the leader moves, mirrors and snapshots."
		}
		gaps = append(gaps, fmt.Sprintf("Broker %d %v. %s", id, c.missing[id], lost))
	}
	// A silent broker explains the next two gaps already.
	silent, unloaded := len(c.missing) > 0, c.unloadedSlots()
	if unloaded > 0 && !silent {
		gaps = append(gaps, fmt.Sprintf("Groups may be missing. Coordinator partitions that are not loaded: %d.", unloaded))
	}
	if unreported > 0 && !silent {
		gaps = append(gaps, fmt.Sprintf("Sizes and lag may be too low. Partitions that no broker serves: %d.", unreported))
	}
	for _, p := range c.orderedParts() {
		if p.OmittedGroups > 0 {
			gaps = append(gaps, fmt.Sprintf("Broker %d has too many groups or offsets to list. Groups left out: %d.", p.Node, p.OmittedGroups))
		}
	}
	if _, overflows := c.history.Topics[traffic.Others]; overflows {
		gaps = append(gaps, fmt.Sprintf("A broker measures the rates of %d topics. Its other topics count only in the totals.", traffic.MaxTopics))
	}
	return gaps, partialTotals{Groups: silent || unloaded > 0, Bytes: unreported > 0, Traffic: silent}
}

// unloadedSlots counts the coordinator partitions that no part covers. It is 0 if a part does not say.
func (c *cluster) unloadedSlots() int {
	served, total := map[int]bool{}, 0
	for _, p := range c.parts {
		if p.Slots == nil {
			return 0
		}
		total = max(total, p.Slots.Total)
		for _, slot := range p.Slots.Served {
			served[slot] = true
		}
	}
	return total - len(served)
}
