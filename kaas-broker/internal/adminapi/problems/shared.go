package problems

import (
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// OfCluster is Merge for one list from each broker. A fault of a volume that all of them list
// becomes one problem of that volume.
func OfCluster(lists ...[]declare.Problem) []declare.Problem {
	all := Merge(lists...)
	if len(lists) < 2 {
		return all
	}
	for _, p := range lists[0] {
		same := func(other declare.Problem) bool { return other.Kind == p.Kind && other.Volume == p.Volume }
		lacks := func(list []declare.Problem) bool { return !slices.ContainsFunc(list, same) }
		if p.Kind != declare.CommitsSlow && p.Kind != declare.WritesFailing || slices.ContainsFunc(lists, lacks) {
			continue
		}
		p.Message = fmt.Sprintf("all %d brokers have this fault, so check the file server: %s", len(lists), p.Message)
		all = append(slices.DeleteFunc(all, same), p)
	}
	return Merge(all)
}
