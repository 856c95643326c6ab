package topics

import (
	"slices"

	"github.com/google/uuid"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// MissingData returns, sorted, the topics whose resources have an id in their status that the volume
// lacks. known is false outside of Run, and until the resources beside the brokers have been
// listed. It does not wait for the API server, and fits declare.Platform.MissingData.
func (c *Controller) MissingData() (topics []string, known bool) {
	all := c.running.Load()
	if all == nil {
		return nil, false
	}
	known = (*all)[c.options.Namespace].view.answered.Load()
	for _, r := range *all {
		topics = append(topics, r.missingData()...)
	}
	slices.Sort(topics)
	return slices.Compact(topics), known
}

func (r *reconciler) missingData() (topics []string) {
	r.view.mu.Lock()
	defer r.view.mu.Unlock()
	// Read under the lock, the assignment has every topic that a status in the view names.
	now := r.term.Assignment()
	byID := r.ownByID(now)
	for _, o := range r.view.objects {
		live, _ := now.Named(topicOf(o))
		if !v1alpha1.IsUnmanaged(o) && r.owns(topicOf(o)) && lacksData(o, live, byID) {
			topics = append(topics, topicOf(o))
		}
	}
	return topics
}

// lacksData reports whether the volume lacks the id in a resource's status, and the resource has not
// given that data up. The annotation with a topic id does not count: it may be mistyped.
func lacksData(o *v1alpha1.KafkaTopic, live *assignment.Topic, byID func(uuid.UUID) (*assignment.Topic, bool)) bool {
	if o.Status.TopicID == "" || live != nil && followed(live) == o.UID || o.Annotations[StartEmptyAnnotation] == "true" {
		return false
	}
	if hasServed(o, live) && meta.IsStatusConditionTrue(o.Status.Conditions, conditionRecordsMissing) {
		return false // the right volume is back, and the status is of the topic that stood in
	}
	id, _ := uuid.Parse(o.Status.TopicID) // no topic has the zero id
	_, known := byID(id)
	return !known
}
