package balancer

import "slices"

// racks numbers the racks of a layout's brokers from 0.
type racks struct {
	number map[string]int
	of     []int // by broker
}

func newRacks(brokers []int32, names map[int32]string) racks {
	r := racks{number: map[string]int{}, of: make([]int, len(brokers))}
	for b, id := range brokers {
		if _, known := r.number[names[id]]; !known {
			r.number[names[id]] = len(r.number)
		}
		r.of[b] = r.number[names[id]]
	}
	return r
}

// drainRack returns the rack of a leaving broker, if it has some of the other brokers but not all.
func (l *layout) drainRack(c Cluster, id int32) (int, bool) {
	rack, found := l.racks.number[c.Racks[id]]
	return rack, found && c.Racks[id] != "" && len(l.racks.number) > 1 && slices.Contains(c.Leaving, id)
}

// fewestIn is fewest among the brokers of one rack.
func (l *layout) fewestIn(t, rack int) int {
	best := -1
	for b := range l.brokers {
		if l.racks.of[b] == rack && (best < 0 || l.compare(t, b, best) < 0) {
			best = b
		}
	}
	return best
}

// fewestAcrossRacks is fewest, with ties broken by the rack that has the fewest of the topic.
func (l *layout) fewestAcrossRacks(t int) int {
	best := l.fewest(t)
	if len(l.racks.number) == 1 {
		return best
	}
	inRack := make([]int, len(l.racks.number))
	for b, count := range l.count[t] {
		inRack[l.racks.of[b]] += count
	}
	for b := range l.brokers {
		if l.compare(t, b, best) == 0 && inRack[l.racks.of[b]] < inRack[l.racks.of[best]] {
			best = b
		}
	}
	return best
}

// receiver is the broker that gets a partition from the fullest one: the emptiest of its rack if that
// is below its share, and otherwise the emptiest of all.
func (l *layout) receiver(from int) int {
	near := from
	far := 0
	sum := 0
	for b, total := range l.total {
		sum += total
		if total < l.total[far] {
			far = b
		}
		if l.racks.of[b] == l.racks.of[from] && total < l.total[near] {
			near = b
		}
	}
	if l.total[near] < sum/len(l.total) {
		return near
	}
	return far
}
