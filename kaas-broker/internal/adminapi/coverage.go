package adminapi

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Coverage says which coordinator partitions a broker's list of groups or transactions includes. A
// ListGroups or ListTransactions request with the tagged field gets it. No broker lists a partition
// that is between two leaders, and the Kafka protocol cannot say so.
type Coverage struct {
	Served []int `json:"served"`
	Total  int   `json:"total"`
	// Topics, in a ListGroups request, allow the broker to leave out the groups without a member and
	// without an offset in them. A command about one topic then need not read all groups. In a group
	// of an OffsetFetch request for all offsets, they allow it to leave out the other topics.
	Topics []string `json:"topics,omitempty"`
}

// IncompleteError names the coordinator partitions that no broker's list includes.
type IncompleteError struct{ Partitions []int }

func (e *IncompleteError) Error() string {
	noun := "partition"
	if len(e.Partitions) > 1 {
		noun += "s"
	}
	numbers := strings.ReplaceAll(strings.Trim(fmt.Sprint(e.Partitions), "[]"), " ", ", ")
	return fmt.Sprintf("the list is incomplete: no broker serves coordinator %s %s", noun, numbers)
}

// CheckCoverage takes the tagged fields of all brokers' responses. It returns an *IncompleteError if
// their lists leave out a coordinator partition, and nil if a broker does not report its Coverage.
func CheckCoverage(responses []*kmsg.Tags) error {
	served, total := map[int]bool{}, 0
	for _, tags := range responses {
		coverage, found, err := Get[Coverage](tags)
		if err != nil || !found {
			return err
		}
		total = max(total, min(coverage.Total, slot.MaxCount)) // it may come from a mirror's source
		for _, partition := range coverage.Served {
			served[partition] = true
		}
	}
	var missing []int
	for partition := range total {
		if !served[partition] {
			missing = append(missing, partition)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return &IncompleteError{missing}
}
