package topology

import (
	"container/heap"
	"sort"
)

// sizeRepartitionTopics gives each repartition topic without a fixed count the largest count among
// its writer's inputs.
func (r *resolver) sizeRepartitionTopics() error {
	readers := map[string][]int{}
	for i, s := range r.subtopologies {
		for _, topic := range s.RepartitionSources {
			readers[topic.Name] = append(readers[topic.Name], i)
			r.declared[topic.Name] = max(r.declared[topic.Name], topic.Partitions)
			r.wanted[topic.Name] = r.declared[topic.Name]
		}
	}
	r.propagate(readers)
	const failed = "Failed to compute number of partitions for all repartition topics"
	for _, s := range r.subtopologies {
		for _, name := range s.RepartitionSinks {
			if r.wanted[name] == 0 {
				return invalidf(failed + ". There may be loops in the topology that cannot be resolved.")
			}
		}
	}
	for name := range r.declared {
		if r.wanted[name] == 0 {
			return invalidf(failed + ", because a repartition source topic is never used as a sink topic.")
		}
	}
	return nil
}

// propagate has the result of Kafka's rounds over all subtopologies, in which a writer decides as
// soon as it knows one input. Topics that were created on Kafka have those counts. It visits each
// subtopology only once, because a chain in reverse order needs a round for each link.
func (r *resolver) propagate(readers map[string][]int) {
	wanted := func(topic string) int32 { return r.wanted[topic] }
	round, nextRound := &indexHeap{}, &indexHeap{}
	queued := make([]bool, len(r.subtopologies))
	enqueue := func(i, current int) {
		switch {
		case queued[i]:
		case i > current:
			heap.Push(round, i)
		default:
			heap.Push(nextRound, i)
		}
		queued[i] = true
	}
	for i, s := range r.subtopologies {
		if r.largestInput(s, wanted) > 0 {
			enqueue(i, -1)
		}
	}
	for round.Len() > 0 {
		writer := heap.Pop(round).(int)
		count := r.largestInput(r.subtopologies[writer], wanted)
		for _, name := range r.subtopologies[writer].RepartitionSinks {
			if r.wanted[name] == 0 {
				r.wanted[name] = count
				for _, reader := range readers[name] {
					enqueue(reader, writer)
				}
			}
		}
		if round.Len() == 0 {
			round, nextRound = nextRound, round
		}
	}
}

// indexHeap is a heap.Interface with the lowest index first.
type indexHeap struct{ sort.IntSlice }

func (h *indexHeap) Push(index any) { h.IntSlice = append(h.IntSlice, index.(int)) }

func (h *indexHeap) Pop() any {
	last := h.IntSlice[h.Len()-1]
	h.IntSlice = h.IntSlice[:h.Len()-1]
	return last
}
