package balancer

import "slices"

// unevenGap is the smallest difference between two brokers' partition counts that a move reduces.
// With a difference of one, a move only swaps the two counts.
const unevenGap = 2

// evenBrokersFreely evens out the brokers with partitions that have to move anyway.
func (l *layout) evenBrokersFreely() {
	for moved := true; moved; {
		moved = false
		for t := range l.owners {
			for from := range l.brokers {
				if l.free[t][from] == 0 {
					continue
				}
				if to := l.lighter(t, from); to != from {
					l.move(t, from, to)
					moved = true
				}
			}
		}
	}
}

// lighter returns the broker with the fewest partitions among those that can take a partition of
// topic t from broker from, making the cluster more even and the topic no less even. It returns
// from if there is none.
func (l *layout) lighter(t, from int) int {
	best := from
	for b := range l.brokers {
		if l.count[t][b] < l.count[t][from] && l.total[b]+1 < l.total[from] && l.total[b] < l.total[best] {
			best = b
		}
	}
	return best
}

// evenBrokers moves partitions from the broker that has the most to the one that has the fewest,
// until they differ by one. It reports whether it got that far within the limit of moves.
func (l *layout) evenBrokers() bool {
	least := unevenGap // a topic's minimum imbalance; topics that also become more even go first
	for {
		from := slices.Index(l.total, slices.Max(l.total))
		to := l.receiver(from)
		if l.total[from]-l.total[to] < unevenGap {
			return true
		}
		t, found := l.searchAt(from, func(t int) bool { return l.count[t][from]-l.count[t][to] >= least })
		switch {
		case found && l.cost(t, from) > l.even:
			return false
		case found:
			l.move(t, from, to)
		case least == 1:
			return false // unreachable: a broker with a higher total has more of some topic
		default:
			least = 1
		}
	}
}

// evenTopics evens out each topic without making the brokers less even. The broker that gives up a
// partition either has the higher total, or gets a partition of another topic in exchange.
func (l *layout) evenTopics() {
	for t := range l.owners {
		for {
			from, to := l.most(t), l.fewest(t)
			if l.count[t][from]-l.count[t][to] < unevenGap || l.cost(t, from) > l.even {
				break
			}
			if l.total[from] > l.total[to] {
				l.move(t, from, to)
				continue
			}
			back, found := l.partner(t, from, to)
			if !found {
				break
			}
			l.move(t, from, to)
			l.move(back, to, from)
		}
	}
}

// partner finds a topic that becomes no less even when one of its partitions moves back. Such a
// topic exists, because from has more of topic t than to but no higher total. The search fails only
// if the move would exceed the limit.
func (l *layout) partner(t, from, to int) (int, bool) {
	allowed := l.even - l.cost(t, from)
	return l.searchAt(to, func(s int) bool { return l.count[s][to] > l.count[s][from] && l.cost(s, to) <= allowed })
}

// searchAt is search for a topic of which a broker gives up a partition. It prefers one of which the
// broker has a displaced partition.
func (l *layout) searchAt(b int, fits func(t int) bool) (int, bool) {
	if len(l.displaced) > 0 {
		t, found := l.search(func(t int) bool { return fits(t) && len(l.displaced[share{t, b}]) > 0 })
		if found {
			return t, true
		}
	}
	return l.search(fits)
}

// search finds a topic that fits. It resumes where the last search ended, so that repeated searches
// do not scan the same topics again.
func (l *layout) search(fits func(t int) bool) (int, bool) {
	for range l.owners {
		if fits(l.next) {
			return l.next, true
		}
		l.next = (l.next + 1) % len(l.owners)
	}
	return 0, false
}
