package push

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

// topic is a topic of kaas that is selected for the copy.
type topic struct {
	topicRef
	policy      offsetPolicy
	acceptsGaps bool
	limits      atomic.Pointer[limits]

	// The goroutine of Run changes what follows, under Push.mu.
	count      int // of its partitions on kaas, also if a check has stopped it
	partitions []*partition
	cancels    []context.CancelFunc
	created    bool
	replicas   int // if it is created
	added      int
	settings   map[string]string
	// err has stopped the whole topic.
	err error
	// gone means that kaas no longer lists it.
	gone bool
}

// listTopics returns the metadata of the selected topics.
func (p *Push) listTopics(ctx context.Context) (selected []*kmsg.MetadataResponseTopic, _ error) {
	response, err := p.source.describe(ctx)
	if err != nil {
		return nil, err
	}
	for i := range response.Topics {
		switch t, name := &response.Topics[i], text(response.Topics[i].Topic); {
		case t.IsInternal, catalog.IsInternal(name), !p.Topics.MatchString(name):
		case !p.ExcludeTopics.MatchString(name):
			selected = append(selected, t)
		case isPattern(p.ExcludeTopics, adminapi.DefaultExcludeTopics):
			p.warnf("%s is not copied, because it begins with __; --exclude-topics '' includes it", name)
		}
	}
	slices.SortFunc(selected, func(a, b *kmsg.MetadataResponseTopic) int { return cmp.Compare(text(a.Topic), text(b.Topic)) })
	return selected, nil
}

func isPattern(compiled *regexp.Regexp, valid string) bool {
	pattern, _ := adminapi.CompilePattern(valid)
	return compiled.String() == pattern.String()
}

// survey compares the topics of both clusters, and checks their new partitions. It changes neither
// cluster. Unless all is set, it looks only at new and grown topics.
func (p *Push) survey(ctx context.Context, all bool) (plans []*plan, _ error) {
	listed, err := p.listTopics(ctx)
	if err != nil {
		return nil, err
	}
	p.dropGone(listed)
	for _, l := range listed {
		t := p.topicFor(l)
		if t.err == nil && (all || len(l.Partitions) > len(t.partitions)) {
			plans = append(plans, &plan{
				topic: t, count: len(l.Partitions), sourceReplicas: replicationFactor(l), err: p.source.permits(l, aclRead, kmsg.ACLOperationRead),
			})
		}
	}
	if len(plans) == 0 {
		return nil, nil
	}
	if err := p.refuseMirrored(ctx, plans); err != nil {
		return nil, err
	}
	if err := p.compare(ctx, plans); err != nil {
		return nil, err
	}
	var checks sync.WaitGroup
	for _, plan := range plans {
		if isTransient(plan.err) {
			return nil, retryf("%s: %w", plan.topic.name, plan.err)
		}
	}
	for _, plan := range plans {
		for index := len(plan.topic.partitions); plan.err == nil && index < plan.count; index++ {
			part := &partition{push: p, topic: plan.topic, source: log{p.source, plan.topic.topicRef, int32(index)}}
			part.target, part.reader = log{p.target, plan.target, int32(index)}, part.source.reader()
			plan.partitions = append(plan.partitions, part)
			checks.Go(func() { part.check(ctx, index < plan.present) })
		}
	}
	checks.Wait()
	for _, plan := range plans {
		p.adopt(plan)
	}
	return plans, context.Cause(ctx)
}

func (p *Push) topicFor(listed *kmsg.MetadataResponseTopic) *topic {
	p.mu.Lock()
	defer p.mu.Unlock()
	ref := topicRef{text(listed.Topic), listed.TopicID}
	if t := p.topics[ref.name]; t == nil || t.gone {
		p.topics[ref.name] = &topic{
			topicRef: ref, policy: offsetPolicy{p.NewOffsets.MatchString(ref.name), p.mayMark},
			acceptsGaps: p.AcceptGaps.MatchString(ref.name), settings: map[string]string{},
		}
		p.changedAt = time.Now()
	}
	p.topics[ref.name].count = len(listed.Partitions)
	return p.topics[ref.name]
}

// dropGone stops the topics that kaas no longer lists. A new topic of the same name is checked
// anew.
func (p *Push) dropGone(listed []*kmsg.MetadataResponseTopic) {
	present := map[topicRef]bool{}
	for _, l := range listed {
		present[topicRef{text(l.Topic), l.TopicID}] = true
	}
	for _, t := range p.topics {
		if !t.gone && !present[t.topicRef] {
			p.warnf("%s was deleted on kaas, or an ACL hides it now; it stays on the target with what was copied", t.name)
			p.mu.Lock()
			t.gone, p.changedAt = true, time.Now()
			p.mu.Unlock()
			t.cancel()
		}
	}
}

func (t *topic) cancel() {
	for _, cancel := range t.cancels {
		cancel()
	}
}

// refuseMirrored refuses the topics that a mirror still writes.
func (p *Push) refuseMirrored(ctx context.Context, plans []*plan) error {
	mirrors, err := p.kaas.Mirrors(ctx, "")
	switch {
	case isDenied(err):
		// Such a topic has nothing that its source lacks, so the comparison of the logs is enough.
		p.warnf("the user on kaas lacks Describe on the cluster; topics and groups that its ACLs hide are not copied")
	case errors.Is(err, kerr.InvalidRequest):
		return refusef("--bootstrap-server must name kaas, and --target-config the cluster that gets the copy")
	case err != nil:
		return p.source.explain(err, "")
	}
	following := map[string]string{}
	for _, m := range mirrors {
		for _, t := range m.Topics {
			if t.State != adminapi.StatePromoted && t.State != adminapi.StateBlocked {
				following[t.Name] = m.Name
			} else if t.State == adminapi.StatePromoted && p.topics[t.Name] != nil {
				p.warnf("the mirror %s reports records that are pushed to its source as left behind: "+
					"run kaas mirror delete %[1]s once no topic follows it, which keeps the topics", m.Name)
			}
		}
	}
	for _, plan := range plans {
		if mirror, is := following[plan.topic.name]; is {
			plan.err = refusef("it still follows the mirror %s: promote it, or leave it out with --exclude-topics", mirror)
		}
	}
	return nil
}

// adopt records the result of a survey.
func (p *Push) adopt(plan *plan) {
	if plan.err != nil {
		p.stopTopic(plan.topic, plan.err)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if plan.topic.partitions = append(plan.topic.partitions, plan.partitions...); len(plan.partitions) > 0 {
		p.changedAt = time.Now()
	}
	if p.DryRun {
		plan.record()
	}
}

func (p *Push) stopTopic(t *topic, err error) {
	p.mu.Lock()
	t.err = err
	p.mu.Unlock()
	t.cancel()
	p.noticeStop(t.name, err)
}

// sortedTopics needs Push.mu, except in the goroutine of Run.
func (p *Push) sortedTopics() []*topic {
	return slices.SortedFunc(maps.Values(p.topics), func(a, b *topic) int { return cmp.Compare(a.name, b.name) })
}
