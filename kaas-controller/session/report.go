package session

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
	"github.com/kaas-rs/kaas/kaas-controller/persistent"
)

// led is a broker's leaderships as the controller knows them, in order of their keys.
type led []active.Led

func compareLed(a, b active.Led) int { return a.Compare(b.Key) }

// unmoved is the default location, which reports omit. A partition is there unless it was placed
// elsewhere or has moved. Slots have no location.
func unmoved(key assignment.Key) assignment.Location {
	if key.IsSlot() {
		return assignment.Location{}
	}
	return assignment.Location{Volume: assignment.DefaultVolume}
}

// encode writes a report as the difference to the last one, and remembers it.
func (known *led) encode(r active.Report) *controllerv1.Report {
	m := &controllerv1.Report{
		Applied: encodeVersion(r.Applied), Reached: r.Reached, Stalled: r.Stalled, Draining: r.Draining, Volumes: r.Volumes,
		HeartbeatAgeMs: uint32(min(max(r.HeartbeatAge.Milliseconds(), 0), math.MaxUint32)),
		RoundTripNs:    int64(r.RoundTrip),
		Standby:        string(r.Standby), Probes: mapAll(r.Probes, encodeProbe), Evidence: encodeEvidence(r.Evidence),
	}
	now := active.SortedLed(r.Led)
	for before, l := range persistent.DiffValues(*known, now, compareLed) {
		if l == nil {
			m.Lost = appendLed(m.Lost, before.Key)
			continue
		}
		m.Led = appendLed(m.Led, l.Key)
		last := m.Led[len(m.Led)-1]
		last.Epochs = append(last.Epochs, l.Epoch)
		if l.Location != unmoved(l.Key) {
			last.Homes = append(last.Homes, &controllerv1.Home{Partition: l.Partition, Volume: l.Location.Volume, Copy: l.Location.Copy})
		}
	}
	*known = now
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
	led  []active.Led // in order of their keys; replaced, never modified
	load *active.Load
}

func (r *reports) decode(m *controllerv1.Report) (active.Report, error) {
	lost, err := decodeLost(m.GetLost())
	if err != nil {
		return active.Report{}, err
	}
	changed, err := decodeLed(m.GetLed())
	if err != nil {
		return active.Report{}, err
	}
	r.led = persistent.Merge(r.led, lost, changed, compareLed)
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
		Led:      r.led,
	}, nil
}

func decodeLost(rows []*controllerv1.Led) (lost []active.Led, _ error) {
	for _, row := range rows {
		topic, err := decodeLedTopic(row)
		if err != nil {
			return nil, err
		}
		for _, partition := range row.GetPartitions() {
			lost = append(lost, active.Led{Key: assignment.Key{Topic: topic, Partition: partition}})
		}
	}
	return lost, nil
}

// decodeLed returns each partition once.
func decodeLed(rows []*controllerv1.Led) ([]active.Led, error) {
	byKey := map[assignment.Key]active.Led{}
	for _, row := range rows {
		topic, err := decodeLedTopic(row)
		if err != nil {
			return nil, err
		}
		if len(row.GetPartitions()) != len(row.GetEpochs()) {
			return nil, fmt.Errorf("%w: %d partitions, %d epochs", errMessage, len(row.GetPartitions()), len(row.GetEpochs()))
		}
		for i, partition := range row.GetPartitions() {
			key := assignment.Key{Topic: topic, Partition: partition}
			byKey[key] = active.Led{Key: key, Epoch: row.GetEpochs()[i], Location: unmoved(key)}
		}
		for _, location := range row.GetHomes() {
			l, found := byKey[assignment.Key{Topic: topic, Partition: location.GetPartition()}]
			if !found {
				return nil, fmt.Errorf("%w: partition %d is reported with a volume, but not as led", errMessage, location.GetPartition())
			}
			l.Location = assignment.Location{Volume: location.GetVolume(), Copy: location.GetCopy()}
			byKey[l.Key] = l
		}
	}
	return slices.Collect(maps.Values(byKey)), nil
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
