package topics

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const damageInterval = 10 * time.Second

// fault is a problem as a topic's condition shows it. The zero value is none.
type fault struct {
	why  reason
	text string
}

// stopsClients reports whether a fault makes a topic not ready. Other faults only set the condition
// Warning.
func (f fault) stopsClients() bool {
	return f.why == reasonDamaged || f.why == reasonTieringStopped || f.refusesRecords()
}

// damageReport is what the brokers' problems mean for the topics. It is never changed.
type damageReport struct {
	byTopic map[uuid.UUID]fault // the gravest
	// complete is false until all brokers have answered once in this term. Until then a resource
	// keeps the damage that an earlier controller has reported.
	complete bool
}

// watchDamage puts topics into the queue whose damage has changed.
func (r *reconciler) watchDamage(ctx context.Context) {
	select {
	case <-r.view.complete: // until then, every topic would seem to have lost its resource
	case <-ctx.Done():
		return
	}
	for {
		problems, complete := r.options.Problems(ctx)
		before, now := r.damage.Load(), &damageReport{byTopic: map[uuid.UUID]fault{}}
		if now.complete = complete || before.complete; !complete {
			maps.Copy(now.byTopic, before.byTopic)
		}
		for id, f := range faultsOf(problems, r.ownTopics(r.term.Assignment())) {
			switch former := before.byTopic[id]; {
			case !complete && former.stopsClients() && !f.stopsClients():
			case former.why == f.why && f.why != reasonDamaged && !f.isAboutSpace():
				now.byTopic[id] = former // the error of each retry may read differently
			default:
				now.byTopic[id] = f
			}
		}
		r.damage.Store(now)
		for _, t := range r.ownTopics(r.term.Assignment()) {
			if now.complete != before.complete || now.byTopic[t.ID] != before.byTopic[t.ID] {
				r.queue.Add(t.Name)
			}
		}
		if !resources.Sleep(ctx, damageInterval) {
			return
		}
	}
}

// faultsOf finds the gravest problem of each of the topics.
func faultsOf(problems []decl.Problem, topics []*assignment.Topic) map[uuid.UUID]fault {
	faults := map[uuid.UUID]fault{}
	for id, message := range damageMessages(problems) {
		faults[id] = fault{reasonDamaged, message}
	}
	for _, class := range decl.ProblemClasses() {
		for _, p := range problems {
			if p.Kind.Class() != class {
				continue
			}
			f := fault{reason(class.Condition()), fmt.Sprintf("%.2000s", p.Line())}
			if p.Kind == decl.VolumeFull {
				f.text = fullVolumeText(p.Volume)
			}
			for _, t := range affectedBy(p, topics) {
				if former, has := faults[t.ID]; !has || f.stopsClients() && !former.stopsClients() {
					faults[t.ID] = f
				}
			}
		}
	}
	return faults
}

func affectedBy(p decl.Problem, topics []*assignment.Topic) (affected []*assignment.Topic) {
	var affects func(*assignment.Topic) bool
	switch p.Kind {
	case decl.PartitionDamaged, decl.PartitionFailed, decl.RecordsExpiring, decl.RecordsMissing: // each has its own path
		return nil
	case decl.TieringStopped:
		affects = func(t *assignment.Topic) bool {
			return strings.EqualFold(strings.TrimSpace(t.Config["remote.storage.enable"]), "true")
		}
	case decl.VolumeFull, decl.TeamFull, decl.TeamAlmostFull:
		affects = func(t *assignment.Topic) bool { return lacksSpace(t, p) }
	default:
		affects = func(t *assignment.Topic) bool { return t.Name == p.Topic && t.HoldsName() }
	}
	for _, t := range topics {
		if affects(t) {
			affected = append(affected, t)
		}
	}
	return affected
}

// shownFault is the fault for which a resource's status says that it is not ready.
func shownFault(o *v1alpha1.KafkaTopic) fault {
	if f := shownIn(o, conditionReady); f.stopsClients() {
		return f
	}
	return fault{}
}

func shownIn(o *v1alpha1.KafkaTopic, condition string) fault {
	if c := meta.FindStatusCondition(o.Status.Conditions, condition); c != nil {
		return fault{reason(c.Reason), c.Message}
	}
	return fault{}
}

// announceFault writes an event if the topic's fault is new in a resource's status.
func (r *reconciler) announceFault(ctx context.Context, before, stored *v1alpha1.KafkaTopic, f fault) {
	for _, condition := range []string{conditionReady, conditionWarning} {
		if f.text != "" && shownIn(stored, condition) == f && shownIn(before, condition) != f {
			r.tell(ctx, before, corev1.EventTypeWarning, f.why, f.text)
		}
	}
}

// damageMessages describes the first damaged partition of each topic, and counts the others.
func damageMessages(problems []decl.Problem) map[uuid.UUID]string {
	messages, others := map[uuid.UUID]string{}, map[uuid.UUID]int{}
	for _, p := range problems {
		switch {
		case p.Kind != decl.PartitionDamaged:
		case messages[p.TopicID] == "":
			messages[p.TopicID] = fmt.Sprintf("%.2000s", p.Message)
		default:
			others[p.TopicID]++
		}
	}
	for id, count := range others {
		messages[id] += fmt.Sprintf(" (kaas status lists %d more)", count)
	}
	return messages
}
