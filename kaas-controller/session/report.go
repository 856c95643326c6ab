package session

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// led holds a broker's leaderships as both sides of the session know them.
type led map[assignment.Key]leadership

type leadership struct {
	epoch    int32
	location assignment.Location // see unmoved
}

// unmoved is the default location, which reports omit. A partition is there unless it was placed
// elsewhere or has moved. Slots have no location.
func unmoved(key assignment.Key) assignment.Location {
	if key.IsSlot() {
		return assignment.Location{}
	}
	return assignment.Location{Volume: assignment.DefaultVolume}
}

// encode writes a report as the difference to the last one, and remembers it.
func (known led) encode(r active.Report) *controllerv1.Report {
	m := &controllerv1.Report{
		Applied: encodeVersion(r.Applied), Reached: r.Reached, Stalled: r.Stalled, Draining: r.Draining, Volumes: r.Volumes,
		HeartbeatAgeMs: uint32(min(max(r.HeartbeatAge.Milliseconds(), 0), math.MaxUint32)),
		RoundTripNs:    int64(r.RoundTrip),
		Standby:        string(r.Standby), Probes: mapAll(r.Probes, encodeProbe), Evidence: encodeEvidence(r.Evidence),
	}
	for _, l := range r.Led {
		now := leadership{l.Epoch, l.Location}
		if before, found := known[l.Key]; found && before == now {
			continue
		}
		known[l.Key] = now
		m.Led = appendLed(m.Led, l.Key)
		last := m.Led[len(m.Led)-1]
		last.Epochs = append(last.Epochs, l.Epoch)
		if l.Location != unmoved(l.Key) {
			last.Homes = append(last.Homes, &controllerv1.Home{Partition: l.Partition, Volume: l.Location.Volume, Copy: l.Location.Copy})
		}
	}
	if len(known) == len(r.Led) {
		return m // nothing that was known is missing
	}
	leads := make(map[assignment.Key]bool, len(r.Led))
	for _, l := range r.Led {
		leads[l.Key] = true
	}
	for key := range known {
		if !leads[key] {
			m.Lost = appendLed(m.Lost, key)
			delete(known, key)
		}
	}
	return m
}

// appendLed adds a partition, to the last row if that is of the same topic.
func appendLed(rows []*controllerv1.Led, key assignment.Key) []*controllerv1.Led {
	var topic []byte
	if !key.IsSlot() {
		topic = key.Topic[:]
	}
	if len(rows) == 0 || !bytes.Equal(rows[len(rows)-1].GetTopic(), topic) {
		rows = append(rows, &controllerv1.Led{Topic: topic})
	}
	last := rows[len(rows)-1]
	last.Partitions = append(last.Partitions, key.Partition)
	return rows
}

// reports assembles full reports from the differences that a broker sends.
type reports struct {
	known led
	all   []active.Led // known, as a list
	load  *active.Load
}

func (r *reports) decode(m *controllerv1.Report) (active.Report, error) {
	for _, row := range m.GetLost() {
		topic, err := decodeLedTopic(row)
		if err != nil {
			return active.Report{}, err
		}
		for _, partition := range row.GetPartitions() {
			delete(r.known, assignment.Key{Topic: topic, Partition: partition})
		}
	}
	for _, row := range m.GetLed() {
		topic, err := decodeLedTopic(row)
		if err != nil {
			return active.Report{}, err
		}
		if len(row.GetPartitions()) != len(row.GetEpochs()) {
			return active.Report{}, fmt.Errorf("%w: %d partitions, %d epochs", errMessage, len(row.GetPartitions()), len(row.GetEpochs()))
		}
		for i, partition := range row.GetPartitions() {
			key := assignment.Key{Topic: topic, Partition: partition}
			r.known[key] = leadership{row.GetEpochs()[i], unmoved(key)}
		}
		for _, location := range row.GetHomes() {
			key := assignment.Key{Topic: topic, Partition: location.GetPartition()}
			l, found := r.known[key]
			if !found {
				return active.Report{}, fmt.Errorf("%w: partition %d is reported with a volume, but not as led", errMessage, key.Partition)
			}
			l.location = assignment.Location{Volume: location.GetVolume(), Copy: location.GetCopy()}
			r.known[key] = l
		}
	}
	if len(m.GetLost())+len(m.GetLed()) > 0 {
		r.list()
	}
	sizes, err := decodeSizes(m.GetSizes())
	if err != nil {
		return active.Report{}, err
	}
	r.load, err = decodeLoad(m.GetLoad(), r.load)
	if err != nil {
		return active.Report{}, err
	}
	return active.Report{
		Applied: decodeVersion(m.GetApplied()), Reached: m.GetReached(), Stalled: m.GetStalled(), Draining: m.GetDraining(),
		Volumes: m.GetVolumes(), HeartbeatAge: time.Duration(m.GetHeartbeatAgeMs()) * time.Millisecond,
		RoundTrip: time.Duration(m.GetRoundTripNs()),
		Standby:   assignment.Standby(m.GetStandby()), Probes: mapAll(m.GetProbes(), decodeProbe), Load: r.load,
		Evidence: decodeEvidence(m.GetEvidence()),
		Sizes:    sizes,
		Led:      slices.Clone(r.all), // the controller keeps the slice
	}, nil
}

func (r *reports) list() {
	r.all = r.all[:0]
	for key, l := range r.known {
		r.all = append(r.all, active.Led{Key: key, Epoch: l.epoch, Location: l.location})
	}
}

func decodeLedTopic(row *controllerv1.Led) (uuid.UUID, error) {
	switch len(row.GetTopic()) {
	case 0:
		return uuid.Nil, nil
	case len(uuid.UUID{}):
		return uuid.UUID(row.GetTopic()), nil
	default:
		return uuid.Nil, fmt.Errorf("%w: a topic id of %d bytes", errMessage, len(row.GetTopic()))
	}
}
