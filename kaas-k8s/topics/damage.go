package topics

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/google/uuid"

	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/resources"
)

const damageInterval = 10 * time.Second

// damageReport is what the brokers have said about damaged partitions. It is never changed.
type damageReport struct {
	byTopic map[uuid.UUID]string // the message for the topic's condition
	// complete is false until all brokers have answered once in this term. Until then a resource
	// keeps the damage that an earlier controller has reported.
	complete bool
}

// watchDamage puts topics into the queue whose damage has changed.
func (r *reconciler) watchDamage(ctx context.Context) {
	select {
	case <-r.view.complete: // before, every topic would seem to have lost its resource
	case <-ctx.Done():
		return
	}
	for {
		problems, complete := r.options.Problems(ctx)
		before, now := r.damage.Load(), &damageReport{byTopic: map[uuid.UUID]string{}}
		if now.complete = complete || before.complete; !complete {
			maps.Copy(now.byTopic, before.byTopic)
		}
		maps.Copy(now.byTopic, damageMessages(problems))
		r.damage.Store(now)
		for _, t := range r.term.Assignment().Topics() {
			if now.complete != before.complete || now.byTopic[t.ID] != before.byTopic[t.ID] {
				r.queue.Add(t.Name)
			}
		}
		if !resources.Sleep(ctx, damageInterval) {
			return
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
