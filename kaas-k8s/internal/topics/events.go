package topics

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// The reasons of events, besides those of conditions.
const (
	reasonSoftDeleted reason = "TopicKept"
	reasonDeleted     reason = "TopicDeleted"
	reasonRestored    reason = "TopicRestored"
	reasonWrittenBack reason = "WrittenBack"
	reasonProtected   reason = "DeletionProtected"
	reasonReleased    reason = "TopicReleased"
	reasonChanged     reason = "ChangedByClient"
	reasonDropped     reason = "DeletedByClient"
	reasonMoving      reason = "Moving"
)

// tell writes an event about a resource, and logs it.
func (r *reconciler) tell(ctx context.Context, o *v1alpha1.KafkaTopic, kind string, why reason, message string) {
	r.source.Tell(ctx, o, kind, string(why), message)
}

// tellOfClient reports what a client has done to a topic. It is a warning if the resource comes
// from a manifest, which says something else now.
func (r *reconciler) tellOfClient(ctx context.Context, o *v1alpha1.KafkaTopic, why reason, message string) {
	kind := corev1.EventTypeNormal
	if isAuthored(o) {
		kind = corev1.EventTypeWarning
	}
	r.tell(ctx, o, kind, why, fmt.Sprintf("%.1000s", message))
}

// differences lists what has changed between two specs.
func differences(before, after *v1alpha1.KafkaTopicSpec) string {
	var all []string
	if before.Partitions != after.Partitions {
		all = append(all, fmt.Sprintf("partitions from %d to %d", before.Partitions, after.Partitions))
	}
	old, _ := before.Overrides() // both have been validated
	now, _ := after.Overrides()
	keys := slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(now))
	slices.Sort(keys)
	value := func(config map[string]string, key string) string {
		if text, set := config[key]; set {
			return fmt.Sprintf("%.100q", text)
		}
		return "the default"
	}
	for _, key := range slices.Compact(keys) {
		if from, to := value(old, key), value(now, key); from != to {
			all = append(all, fmt.Sprintf("%s from %s to %s", key, from, to))
		}
	}
	return strings.Join(all, ", ")
}
