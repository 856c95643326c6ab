package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// judge checks the history of one group: lines that its members and the test write to one pipe, so
// that a cause always comes before its effect.
//
//	assigned|revoked|lost MEMBER PARTITION ... TOPIC   a rebalance callback
//	record MEMBER PARTITION OFFSET TOPIC               the application got a record
//	committing|committed MEMBER PARTITION OFFSET TOPIC a commit is sent, is acknowledged
//	closed|killed MEMBER                               the member has ended
//	fetching test, fetched test PARTITION OFFSET TOPIC an OffsetFetch is sent, is answered
//	isolated|connected MEMBER                          a fault may cost the member its session
//	steady|unsteady test                               no callback may run between the two
//
// A member holds a partition from its assigned callback until its revoked or lost callback, or its
// end. The owner is the holder that got the partition last. A second holder is a violation, unless
// the first one was fenced and cannot know it yet. The history must prove that: the first holder
// was isolated, it ends with lost or killed, and no commit that it sends after the takeover is
// acknowledged. A member that is not isolated never loses a partition.
type judge struct {
	partitions map[topicPartition]*partitionHistory
	isolated   map[string]bool
	closed     map[string]bool
	steady     bool
	violations []error
}

type topicPartition struct {
	topic     string
	partition int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.partition) }

type partitionHistory struct {
	owner     string           // empty if there is none
	holders   map[string]int64 // the committed offset at the time of each holder's assignment
	commits   map[string]commitInFlight
	committed int64 // the highest offset that was acknowledged or fetched
	fetching  int64 // committed, when the last OffsetFetch was sent
	read      map[int64]bool
}

// commitInFlight is what was true when a commit was sent.
type commitInFlight struct {
	byOwner   bool
	committed int64
}

var (
	errTwoOwners  = errors.New("a partition has two owners")
	errNoOwner    = errors.New("a partition has no owner")
	errFenced     = errors.New("a connected member was fenced")
	errNotOwner   = errors.New("a member used a partition that it does not own")
	errWentBack   = errors.New("a committed offset went back")
	errUnread     = errors.New("a record was not consumed")
	errRebalanced = errors.New("the group rebalanced")
	errEvent      = errors.New("unexpected event")
)

func newJudge() *judge {
	return &judge{partitions: map[topicPartition]*partitionHistory{}, isolated: map[string]bool{}, closed: map[string]bool{}}
}

// apply checks the next line of the history.
func (j *judge) apply(line string) {
	words := strings.Fields(line)
	err := errEvent
	if len(words) >= 2 {
		err = j.event(words[0], words[1], words[2:])
	}
	if err != nil {
		j.violations = append(j.violations, fmt.Errorf("%q: %w", line, err))
	}
}

func (j *judge) event(kind, member string, arguments []string) error {
	switch kind {
	case "assigned", "revoked", "lost", "record", "committing", "committed", "fetched":
		return j.partitionEvent(kind, member, arguments)
	case "closed", "killed":
		return j.end(member, kind == "killed")
	case "started":
		delete(j.closed, member)
	case "fetching":
		for _, h := range j.partitions {
			h.fetching = h.committed
		}
	case "isolated", "connected":
		j.isolated[member] = kind == "isolated"
	case "steady", "unsteady":
		j.steady = kind == "steady"
	case "generation", "rebalanced", "refused", "note":
	default:
		return errEvent
	}
	return nil
}

func (j *judge) partitionEvent(kind, member string, arguments []string) error {
	if len(arguments) < 2 {
		return errEvent
	}
	number, err := strconv.ParseInt(arguments[0], 10, 32)
	if err != nil {
		return errEvent
	}
	h := j.history(topicPartition{arguments[len(arguments)-1], int32(number)})
	if kind == "assigned" || kind == "revoked" || kind == "lost" {
		return j.callback(kind, member, h)
	}
	offset, err := strconv.ParseInt(arguments[1], 10, 64)
	if err != nil {
		return errEvent
	}
	switch kind {
	case "record":
		return h.consume(member, offset)
	case "committing":
		h.commits[member] = commitInFlight{byOwner: h.owner == member, committed: h.committed}
		return nil
	case "committed":
		if !h.commits[member].byOwner {
			return errNotOwner
		}
		return h.advance(h.commits[member].committed, offset)
	default:
		return h.advance(h.fetching, offset)
	}
}

func (j *judge) history(p topicPartition) *partitionHistory {
	if j.partitions[p] == nil {
		j.partitions[p] = &partitionHistory{holders: map[string]int64{}, commits: map[string]commitInFlight{}, read: map[int64]bool{}}
	}
	return j.partitions[p]
}

func (j *judge) callback(kind, member string, h *partitionHistory) error {
	var err error
	if j.steady {
		err = errRebalanced
	}
	if kind == "assigned" {
		if h.owner != "" && h.owner != member && !j.isolated[h.owner] {
			err = fmt.Errorf("%w: %s still holds it", errTwoOwners, h.owner)
		}
		h.owner, h.holders[member] = member, h.committed
		return err
	}
	if kind == "lost" && !j.isolated[member] {
		err = errFenced
	}
	return errors.Join(err, h.release(member, kind == "lost"))
}

func (j *judge) end(member string, killed bool) error {
	j.closed[member] = true
	var err error
	for _, h := range j.partitions {
		err = errors.Join(err, h.release(member, killed))
	}
	return err
}

// release ends a member's hold. An orderly end after a takeover shows that it was never fenced.
func (h *partitionHistory) release(member string, fenced bool) error {
	_, held := h.holders[member]
	delete(h.holders, member)
	if h.owner == member {
		h.owner = ""
	} else if held && !fenced {
		return fmt.Errorf("%w: it was taken over before %s released it", errTwoOwners, member)
	}
	return nil
}

func (h *partitionHistory) consume(member string, offset int64) error {
	h.read[offset] = true
	switch start, held := h.holders[member]; {
	case !held:
		return errNotOwner
	case offset < start:
		return fmt.Errorf("%w: it was %d before the assignment", errWentBack, start)
	}
	return nil
}

// advance takes a committed offset from a response. floor was committed before its request.
func (h *partitionHistory) advance(floor, offset int64) error {
	h.committed = max(h.committed, offset)
	if offset < floor {
		return fmt.Errorf("%w: it was %d", errWentBack, floor)
	}
	return nil
}

// owners returns the owner of each of these partitions, or an error unless each has exactly one
// holder.
func (j *judge) owners(all []topicPartition) (map[topicPartition]string, error) {
	owners := map[topicPartition]string{}
	for _, p := range all {
		switch h := j.history(p); {
		case h.owner == "":
			return nil, fmt.Errorf("%w: %v", errNoOwner, p)
		case len(h.holders) > 1:
			return nil, fmt.Errorf("%w: %v is held by %v", errTwoOwners, p, slices.Sorted(maps.Keys(h.holders)))
		default:
			owners[p] = h.owner
		}
	}
	return owners, nil
}

// consumed returns an error unless every record below end was consumed and committed.
func (j *judge) consumed(p topicPartition, end int64) error {
	h := j.history(p)
	for offset := range end {
		if !h.read[offset] {
			return fmt.Errorf("%w: offset %d of %v", errUnread, offset, p)
		}
	}
	if h.committed != end {
		return fmt.Errorf("%w: %v ends at %d and is committed at %d", errUnread, p, end, h.committed)
	}
	return nil
}
