package session

import (
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

func encodeProbe(p active.Probe) *controllerv1.Probe {
	return &controllerv1.Probe{
		Volume: p.Volume, LostMs: p.Lost.Milliseconds(), LatencyNs: int64(p.Latency), Failing: p.Failing, StreakMs: p.Streak.Milliseconds(),
	}
}

func decodeProbe(m *controllerv1.Probe) active.Probe {
	return active.Probe{
		Volume: m.GetVolume(), Lost: time.Duration(m.GetLostMs()) * time.Millisecond, Latency: time.Duration(m.GetLatencyNs()),
		Failing: m.GetFailing(), Streak: time.Duration(m.GetStreakMs()) * time.Millisecond,
	}
}

func encodeEvidence(e *active.Evidence) *controllerv1.Evidence {
	if e == nil {
		return nil
	}
	m := &controllerv1.Evidence{PausedMs: e.Paused.Milliseconds(), LinksMs: map[int32]int64{}, MountLost: e.MountLost}
	m.DirectoryUnreadable = e.DirectoryUnreadable
	for node, lost := range e.Links {
		m.LinksMs[node] = lost.Milliseconds()
	}
	m.ObservedMs = e.Observed.Milliseconds()
	m.Recent = map[string]*controllerv1.RecentLosses{}
	for volume, lost := range e.Recent {
		m.Recent[volume] = &controllerv1.RecentLosses{LostMs: mapAll(lost, time.Duration.Milliseconds)}
	}
	return m
}

func decodeEvidence(m *controllerv1.Evidence) *active.Evidence {
	if m == nil {
		return nil
	}
	e := &active.Evidence{Paused: time.Duration(m.GetPausedMs()) * time.Millisecond, Links: map[int32]time.Duration{}, MountLost: m.GetMountLost()}
	e.DirectoryUnreadable = m.GetDirectoryUnreadable()
	for node, lost := range m.GetLinksMs() {
		e.Links[node] = time.Duration(lost) * time.Millisecond
	}
	e.Observed = fromMillis(m.GetObservedMs())
	e.Recent = map[string][]time.Duration{}
	for volume, lost := range m.GetRecent() {
		e.Recent[volume] = mapAll(lost.GetLostMs(), fromMillis)
	}
	return e
}

func fromMillis(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

func encodeLoad(l *active.Load) *controllerv1.Load {
	return &controllerv1.Load{Total: l.Total, Heaviest: mapAll(l.Heaviest, func(p active.PartitionLoad) *controllerv1.PartitionLoad {
		return &controllerv1.PartitionLoad{Topic: p.Topic[:], Partition: p.Partition, Weight: p.Weight}
	})}
}

// decodeLoad returns the last load if the report has no new one.
func decodeLoad(m *controllerv1.Load, last *active.Load) (*active.Load, error) {
	if m == nil {
		return last, nil
	}
	load := &active.Load{Total: m.GetTotal()}
	for _, p := range m.GetHeaviest() {
		topic, err := uuid.FromBytes(p.GetTopic())
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errMessage, err)
		}
		key := active.Key{Topic: topic, Partition: p.GetPartition()}
		load.Heaviest = append(load.Heaviest, active.PartitionLoad{Key: key, Weight: p.GetWeight()})
	}
	return load, nil
}
