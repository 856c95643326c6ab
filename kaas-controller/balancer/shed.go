package balancer

import (
	"cmp"
	"slices"
)

// The limits of Shed. The first two are multiples of the brokers' mean load.
const (
	shedDownTo   = 1.1
	minShedGain  = 0.02
	maxShedMoves = 8
)

// maxShedTo bounds a broker's partitions that count for other brokers.
const maxShedTo = 64

// shed moves partitions of a pool away from overloaded brokers.
func (p *planner) shed(in *pool) {
	if in.suspect {
		return
	}
	brokers := make([]LoadedBroker, len(in.brokers))
	for i, id := range in.brokers {
		brokers[i] = LoadedBroker{ID: id, Rack: p.Racks[id], Load: p.Loads[id]}
	}
	guests := map[int32][]position{} // by broker: its partitions that count for others
	for _, at := range in.members {
		owner := p.Topics[at.topic][at.partition]
		part := p.partition(at)
		if i, found := slices.BinarySearch(in.brokers, owner); found && part.Sheddable {
			brokers[i].Movable = append(brokers[i].Movable, Weighted{at.topic, at.partition, part.Weight})
		}
		if part.CountsFor != nil {
			guests[owner] = append(guests[owner], at)
		}
	}
	for _, m := range Shed(brokers) {
		p.move(position{m.Topic, m.Partition}, m.To, Overloaded)
		p.returnLightest(m.To, guests[m.To])
	}
}

// returnLightest keeps a broker that has just received a partition within maxShedTo.
func (p *planner) returnLightest(id int32, guests []position) {
	guests = slices.DeleteFunc(slices.Clone(guests), func(at position) bool { return p.moves[at].Reason != "" })
	count := len(guests)
	for _, m := range p.moves {
		if m.To == id && m.Reason == Overloaded {
			count++
		}
	}
	if count > maxShedTo {
		at := slices.MinFunc(guests, func(a, b position) int { return cmp.Compare(p.partition(a).Weight, p.partition(b).Weight) })
		p.move(at, *p.partition(at).CountsFor, Returned)
	}
}

// LoadedBroker is a broker that may lead, for Shed.
type LoadedBroker struct {
	ID   int32
	Rack string
	Load float64 // of all its partitions, in any unit
	// Movable are the partitions that it may give away; none unless it is overloaded.
	Movable []Weighted
}

// Weighted is a partition with its share of its broker's load.
type Weighted struct {
	Topic, Partition int // copied to Move
	Weight           float64
}

// Shed returns up to eight moves that bring brokers down to 1.1 times the mean load, the most useful
// first. Each lowers the higher load of its two brokers by more than 2 % of the mean, so repeated
// calls come to an end. It does not change its argument.
func Shed(brokers []LoadedBroker) []Move {
	s := shedding{brokers: slices.Clone(brokers)}
	slices.SortFunc(s.brokers, func(a, b LoadedBroker) int { return cmp.Compare(a.ID, b.ID) })
	for i, b := range s.brokers {
		s.mean += b.Load / float64(len(brokers))
		s.brokers[i].Movable = slices.Clone(b.Movable)
	}
	var moves []Move
	for range maxShedMoves {
		from, i := s.best()
		if from == nil {
			break
		}
		p := from.Movable[i]
		to := s.target(from, p.Weight)
		from.Movable = slices.Delete(from.Movable, i, i+1)
		from.Load -= p.Weight
		to.Load += p.Weight
		moves = append(moves, Move{Topic: p.Topic, Partition: p.Partition, From: from.ID, To: to.ID, Reason: Overloaded})
	}
	return moves
}

type shedding struct {
	brokers []LoadedBroker
	mean    float64
}

// gain is how much a move lowers the higher load of its two brokers.
func gain(from, to *LoadedBroker, weight float64) float64 {
	return min(weight, from.Load-to.Load-weight)
}

// best returns the partition with the greatest gain, or a nil broker if none is worth a move.
func (s *shedding) best() (from *LoadedBroker, index int) {
	to := s.lightest(anyBroker)
	bestGain := minShedGain * s.mean
	for b := range s.brokers {
		candidate := &s.brokers[b]
		if candidate.Load <= shedDownTo*s.mean {
			continue
		}
		for i, p := range candidate.Movable {
			if g := gain(candidate, to, p.Weight); g > bestGain {
				from = candidate
				index = i
				bestGain = g
			}
		}
	}
	return from, index
}

// target prefers a broker of the same rack, unless the partition would overload it.
func (s *shedding) target(from *LoadedBroker, weight float64) *LoadedBroker {
	near := s.lightest(func(b *LoadedBroker) bool { return b.Rack == from.Rack })
	if near.Load+weight <= shedDownTo*s.mean && gain(from, near, weight) > minShedGain*s.mean {
		return near
	}
	return s.lightest(anyBroker)
}

func anyBroker(*LoadedBroker) bool { return true }

func (s *shedding) lightest(fits func(*LoadedBroker) bool) (best *LoadedBroker) {
	for i := range s.brokers {
		if b := &s.brokers[i]; fits(b) && (best == nil || b.Load < best.Load) {
			best = b
		}
	}
	return best
}
