package push

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// quietTime is how long kaas must not change before a copy counts as complete.
	quietTime = 10 * time.Second
	// roundInterval is the time between two looks at topics and groups, and settingsInterval that
	// between two comparisons of settings.
	roundInterval, settingsInterval = time.Second, 10 * time.Second

	// copyBudget is how many fetched bytes may wait for the target. With maxSearches and
	// maxEncoders, which hold decompressed batches, it bounds the memory for any number of
	// partitions.
	copyBudget               = 12 << 20
	maxSearches, maxEncoders = 8, 4
)

// Options say what to copy. The patterns must not be nil.
type Options struct {
	Topics, ExcludeTopics, Groups *regexp.Regexp
	// NewOffsets selects the topics whose records may get other offsets.
	NewOffsets *regexp.Regexp
	// AcceptGaps selects the topics of which applications may miss records on the target.
	AcceptGaps      *regexp.Regexp
	TransactionalID string
	// Follow keeps copying until the context ends.
	Follow bool
	DryRun bool
	// Timeout is how long a transient error is retried. With Follow, a copy that has begun retries
	// forever.
	Timeout time.Duration
	// Notice gets each warning once, and with Follow each error that stops a part of the copy. Its
	// calls do not overlap.
	Notice func(text string)
}

// Push is one run of the command.
type Push struct {
	Options

	source, target *cluster
	kaas           *admin.Client
	claim          claim
	// mayMark and mayShare say whether the target takes markers, and the offsets of share groups.
	mayMark, mayShare bool
	// targetBroker has answered during the checks.
	targetBroker int32
	// maxMetadata is the longest metadata of an offset that the target takes.
	maxMetadata int64

	memory, searches, encoders *semaphore.Weighted
	copiers                    sync.WaitGroup

	// Only the goroutine of Run uses these.
	groups    map[string]*group
	changedAt time.Time // when kaas last had a new topic, partition or group offset

	mu       sync.Mutex
	topics   map[string]*topic
	copying  bool
	roundErr error
	noticed  map[string]bool
	warnings []string
}

// New returns a Push that has done nothing yet.
func New(o Options) *Push {
	return &Push{
		Options: o, topics: map[string]*topic{}, noticed: map[string]bool{},
		memory: semaphore.NewWeighted(copyBudget), searches: semaphore.NewWeighted(maxSearches), encoders: semaphore.NewWeighted(maxEncoders),
	}
}

// Run checks both clusters, and then copies. If a check fails, it writes nothing. It may be called
// once. The report has the errors of single topics and groups, and is nil if the checks have not
// ended.
func (p *Push) Run(ctx context.Context, kaas, target *kgo.Client) (*Report, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	p.source, p.target, p.kaas = newCluster(ctx, "kaas", kaas), newCluster(ctx, "the target", target), admin.New(kaas, p.Timeout)
	p.claim = claim{target: p.target, id: p.TransactionalID, producerID: -1, lost: cancel, checking: semaphore.NewWeighted(1)}
	defer p.source.senders.Wait()
	defer p.target.senders.Wait()
	defer cancel(nil)
	plans, err := p.check(ctx)
	if err != nil {
		return nil, err
	}
	if report := p.report(); report.Failed() {
		return report, nil
	} else if p.DryRun {
		return report, p.persist(ctx, p.claim.mayTake)
	}
	if err := p.persist(ctx, p.claim.take); err != nil {
		return nil, err
	}
	p.mu.Lock()
	p.copying = true
	p.mu.Unlock()
	err = p.supervise(ctx, plans)
	cancel(nil)
	p.copiers.Wait()
	report := p.report()
	report.Complete = err == nil && !report.Failed()
	return report, err
}

// check makes every check that needs no write.
func (p *Push) check(ctx context.Context) (plans []*plan, _ error) {
	for _, step := range []func(context.Context) error{
		p.checkClusters, p.claim.look,
		func(ctx context.Context) (err error) {
			if plans, err = p.survey(ctx, true); err == nil && len(plans) == 0 {
				return refusef("no topic is selected: check --topics and --exclude-topics, and that the user on kaas has Describe on the topics")
			}
			return err
		},
		p.readGroups, p.readGroupSettings, p.checkGroups, p.checkGaps,
	} {
		if err := p.persist(ctx, step); err != nil {
			return nil, err
		}
	}
	return plans, nil
}

func (p *Push) checkClusters(ctx context.Context) error {
	source, err := p.source.describe(ctx)
	if err != nil {
		return err
	}
	target, err := p.target.describe(ctx)
	switch {
	case err != nil:
		return err
	case len(target.Brokers) == 0:
		return errors.New("the target lists no broker")
	case isSameCluster(source, target):
		return refusef("--bootstrap-server and --target-config name the same cluster, or a cluster and its restored copy")
	}
	for _, key := range []kmsg.Key{kmsg.DescribeProducers, kmsg.DescribeTransactions} {
		if offered, err := p.target.offers(ctx, key); err != nil {
			return err
		} else if !offered {
			return refusef("the target lacks the request %s, which Apache Kafka has since 3.0", key.Name())
		}
	}
	if p.mayShare, err = p.target.offers(ctx, kmsg.AlterShareGroupOffsets); err != nil {
		return err
	}
	for _, broker := range target.Brokers {
		if p.mayMark, err = p.target.mayWriteMarkers(ctx, broker.NodeID); err == nil {
			p.targetBroker = broker.NodeID
			break
		}
	}
	return err
}

// isSameCluster also compares topic ids, because two clusters can be given one cluster id.
// Addresses prove nothing, because each listener has its own.
func isSameCluster(a, b *kmsg.MetadataResponse) bool {
	ids := map[[16]byte]bool{}
	for _, t := range a.Topics {
		ids[t.TopicID] = true
	}
	return text(a.ClusterID) == text(b.ClusterID) && slices.ContainsFunc(b.Topics, func(t kmsg.MetadataResponseTopic) bool { return ids[t.TopicID] })
}

// supervise starts the partitions, and returns when the copy is complete.
func (p *Push) supervise(ctx context.Context, plans []*plan) error {
	if err := retry.Sleep(ctx, handoverDelay); err != nil {
		return err
	}
	p.start(ctx, plans)
	attempts, comparedAt := p.newAttempts(p.Follow), time.Now()
	for {
		// The last round begins when all is copied, so it sees the final settings and offsets.
		last, began := p.isFinished(), time.Now()
		all := last || time.Since(comparedAt) >= settingsInterval
		err := p.round(ctx, all)
		if last = last && p.isFinished(); err == nil && last && !p.Follow {
			err = p.finish(ctx)
		}
		p.mu.Lock()
		p.roundErr = err
		p.mu.Unlock()
		switch {
		case err != nil:
			err = attempts.failed(ctx, err)
		case last && p.isFinished():
			return nil
		default:
			if attempts.succeeded(); all {
				comparedAt = began
			}
			err = retry.Sleep(ctx, roundInterval)
		}
		if err != nil {
			return err
		}
	}
}

func (p *Push) round(ctx context.Context, all bool) error {
	if err := p.claim.check(ctx); err != nil {
		return err
	}
	plans, err := p.survey(ctx, all)
	if err != nil {
		return err
	}
	p.start(ctx, plans)
	if err := p.readGroups(ctx); err != nil {
		return err
	}
	return p.copyGroups(ctx, false)
}

// finish gives the groups' offsets their full retention, and checks what the target has deleted
// during the copy.
func (p *Push) finish(ctx context.Context) error {
	for _, step := range []func(context.Context) error{p.restartExpiry, p.checkGaps, p.readGroups} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return p.copyGroups(ctx, true)
}

// start applies the plans of the topics that have passed their checks, and starts their partitions.
func (p *Push) start(ctx context.Context, plans []*plan) {
	for _, plan := range plans {
		if plan.err != nil || slices.ContainsFunc(plan.partitions, func(part *partition) bool { return part.progress().stopped }) {
			for _, part := range plan.partitions {
				part.publish(func(s *progress) { s.stopped, s.known = true, false })
			}
			continue
		}
		if err := p.apply(ctx, plan); err != nil {
			if ctx.Err() == nil {
				p.stopTopic(plan.topic, err)
			}
			continue
		}
		for _, part := range plan.partitions {
			ctx, cancel := context.WithCancel(ctx)
			plan.topic.cancels = append(plan.topic.cancels, cancel)
			p.copiers.Go(func() { part.run(ctx) })
		}
	}
}

// isFinished reports whether the command may end: all that can be copied is, and kaas is quiet.
// With Follow, it ends only when errors have stopped every partition.
func (p *Push) isFinished() bool {
	changedAt, completeAt, running, failed := p.changedAt, time.Now(), false, false
	for _, t := range p.topics {
		failed = failed || t.err != nil
		for _, part := range t.partitions {
			s := part.progress()
			if failed = failed || s.stopped; s.stopped || t.gone || t.err != nil {
				continue
			}
			if running = true; s.changedAt.After(changedAt) {
				changedAt = s.changedAt
			}
			if s.completeAt.Before(completeAt) {
				completeAt = s.completeAt
			}
		}
	}
	return failed && !running || !p.Follow && completeAt.Sub(changedAt) >= quietTime
}

// warnf adds a warning, unless it has been given before.
func (p *Push) warnf(format string, args ...any) {
	warning := fmt.Sprintf(format, args...)
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.noticed[warning] {
		p.noticed[warning], p.warnings = true, append(p.warnings, warning)
		p.Notice("warning: " + warning)
	}
}

// noticeStop reports an error at once if the command has no end at which to report it.
func (p *Push) noticeStop(subject any, err error) {
	notice := fmt.Sprintf("%v has stopped: %v", subject, err)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Follow && p.copying && !p.noticed[notice] {
		p.noticed[notice] = true
		p.Notice(notice)
	}
}
