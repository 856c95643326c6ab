package topics

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// deletion is that of a resource, which the API server has reported.
type deletion struct {
	object *v1alpha1.KafkaTopic // as it was last
	// heirs are the other resources that named its topic then: the topic passes to them.
	heirs []*v1alpha1.KafkaTopic
	// meant: KafkaTopic and the namespace have outlived it, so the deletion was intentional.
	meant bool
}

// checkDeletions finds out which deletions are meant.
func (r *reconciler) checkDeletions(ctx context.Context) {
	resources.CheckDeletions(ctx, r.source, r.view.reported, r.view.unchecked, r.view.recordVerdict, "their topics stay")
}

// unchecked are the deletions that have not been verified.
func (v *view) unchecked() []*deletion {
	v.mu.Lock()
	defer v.mu.Unlock()
	var all []*deletion
	for _, d := range v.deletions {
		if !d.meant {
			all = append(all, d)
		}
	}
	return all
}

// recordVerdict notes whether deletions were meant. Those that were not are forgotten.
func (v *view) recordVerdict(all []*deletion, meant bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, d := range all {
		topic := topicOf(d.object)
		if meant {
			v.deletions[d.object.UID] = &deletion{object: d.object, heirs: d.heirs, meant: true}
		} else {
			delete(v.deletions, d.object.UID)
			v.lost[topic] = d.object
		}
		v.changed(topic)
	}
}

// forget drops what is over for a topic: deletions of resources that it does not follow, and a lost
// resource that will not be written again.
func (v *view) forget(topic string, row *assignment.Topic) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for uid, d := range v.deletions {
		if d.meant && uid != followed(row) && topicOf(d.object) == topic {
			delete(v.deletions, uid)
		}
	}
	if row == nil || len(v.topics[topic]) > 0 {
		delete(v.lost, topic)
	}
}
