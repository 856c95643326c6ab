package fetcher

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// firstFetchTime is how long a new leader may take to catch up before it reports the lag from the
// manifest, which is too high for a partition that was idle.
const firstFetchTime = 10 * time.Second

// key names a partition in both clusters.
type key struct {
	topic string
	index int32
}

// partition is one leadership of a mirrored partition.
type partition struct {
	key
	mirror       string
	id, sourceID uuid.UUID
	log          *storage.Partition
	logger       zerolog.Logger
	ledSince     time.Time

	retired  atomic.Bool // it is being promoted, or is no longer led here
	outdated atomic.Bool // the source's metadata has changed since it was given to its link
	trimming atomic.Bool // its log start is being moved

	// The mirror and a link take turns with these, and hand them over under mirror.mu.
	epoch        int32     // of the source's leader; only the mirror writes it
	attempts     int       // that have failed in a row
	missingSince time.Time // since when the source lacks the partition
	outOfRange   bool      // the source has refused the fetch offset
	refused      bool      // the log has refused the latest records, as on a full volume
	skipTo       int64     // the source's log start, if it has passed the log end
	turn         int64     // mirror.turns when it last received records
	backlog      backlog
	start        logStart

	mu         sync.Mutex
	state      assignment.MirrorState
	sourceEnd  mark    // the source's latest high watermark
	watermarks history // earlier ones that are not durable here yet
	caughtUp   time.Time
	verified   bool
	problem    error // is being retried
	failure    error // is final
}

func newPartition(topic *catalog.Topic, led ownership.Leading, logger zerolog.Logger) *partition {
	p := &partition{
		key: key{topic.Name, led.Index}, mirror: topic.Mirror.Name, id: topic.ID, sourceID: topic.Mirror.SourceID,
		log: led.Partition, ledSince: time.Now(), sourceEnd: mark{offset: -1},
		logger: logger.With().Str("mirror", topic.Mirror.Name).Str("partition", led.Partition.Label()).Logger(),
	}
	if p.log.Mirror().Sealed {
		p.failure = errSealed
	}
	return p
}

// position is the offset of the next fetch.
func (p *partition) position() int64 { return max(p.log.Offsets().LogEnd, p.skipTo) }

func (p *partition) setState(state assignment.MirrorState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state = state
}

func (p *partition) promoting() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state == assignment.Promoting
}

// stopped reports whether the partition will never be fetched again.
func (p *partition) stopped() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failure != nil || p.retired.Load()
}

// interrupt records that fetching has stopped, and why. err may be nil.
func (p *partition) interrupt(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.verified, p.problem = false, err
	if isFinal(err) && !p.retired.Load() {
		p.failure = err
		p.logger.Error().Err(err).Msg("partition is no longer mirrored; see kaas mirror resync")
	}
}

// fetched records a successful fetch, and the source's high watermark in it.
func (p *partition) fetched(watermark mark) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.verified, p.problem, p.sourceEnd = true, nil, watermark
	p.updateCaughtUpLocked()
	p.watermarks.add(watermark)
}

// unchanged records that the source had nothing new to report at a time. It returns false if
// nothing has been reported yet.
func (p *partition) unchanged(at time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.verified {
		p.sourceEnd.at = at
		p.updateCaughtUpLocked()
	}
	return p.verified
}

// updateCaughtUpLocked finds the newest high watermark of the source that is durable here.
func (p *partition) updateCaughtUpLocked() {
	durable := p.log.Offsets().HighWatermark
	reached, _ := p.watermarks.take(func(m mark) bool { return m.offset <= durable })
	if p.sourceEnd.offset <= durable {
		reached, p.watermarks = p.sourceEnd, p.watermarks[:0]
	}
	if reached.at.After(p.caughtUp) {
		p.caughtUp = reached.at
		p.log.NoteCaughtUp(reached.at)
	}
}

func (p *partition) progress() progress.Partition {
	p.mu.Lock()
	defer p.mu.Unlock()
	stored, offsets := p.log.Mirror(), p.log.Offsets()
	report := progress.Partition{
		Topic: p.id, Partition: p.index, Following: stored.Following, SourceHighWatermark: p.sourceEnd.offset,
		LogStart: offsets.LogStart, LastStable: offsets.LastStable, HighWatermark: offsets.HighWatermark, Missed: stored.Missed,
		MissedAtMillis: max(stored.MissedAt.UnixMilli(), 0),
	}
	if !stored.Following {
		report.PromotedOffset = stored.End
		return report
	}
	report.Verified, report.Behind = p.verified, -1
	switch p.updateCaughtUpLocked(); {
	case !p.caughtUp.IsZero():
		report.Behind = time.Since(p.caughtUp)
	case stored.CaughtUp.IsZero():
	case p.problem != nil, p.failure != nil, time.Since(p.ledSince) > firstFetchTime: // a restart must not hide the lag
		report.Behind = max(time.Since(stored.CaughtUp), 0)
	}
	switch {
	case p.failure != nil && !p.retired.Load():
		report.Failure = p.failure.Error()
	case errors.Is(p.problem, errDeleted), errors.Is(p.problem, errRecreated):
		report.Failure = p.problem.Error()
	case p.problem != nil:
		report.Waiting = p.problem.Error()
	}
	return report
}
