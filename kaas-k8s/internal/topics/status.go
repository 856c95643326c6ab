package topics

import (
	"context"
	"fmt"
	"reflect"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// The types of the conditions in a resource's status.
const (
	conditionReady   = "Ready"
	conditionWarning = "Warning"
)

// reason is the machine-readable reason of a condition.
type reason string

const (
	reasonServed         reason = "Served"
	reasonConflict       reason = "ResourceConflict" // another resource has the topic
	reasonInvalid        reason = "InvalidSpec"
	reasonNotSupported   reason = "NotSupported"
	reasonRefused        reason = "Refused" // by the cluster
	reasonTrouble        reason = "Trouble" // in the cluster; for an unknown time
	reasonDataMissing    reason = "DataMissing"
	reasonFieldsLost     reason = "FieldsLost"
	reasonNoEffect       reason = "NoEffect"
	reasonStartsEmpty    reason = "StartsEmpty"
	reasonNoVolume       reason = "VolumeMissing"
	reasonOffline        reason = "PartitionsOffline"
	reasonDamaged        reason = "PartitionDamaged"
	reasonTieringStopped reason = v1alpha1.ConditionTieringStopped
	reasonVolumeFull            = reason(decl.VolumeFull)
	reasonTeamFull              = reason(decl.TeamFull)
	reasonTeamAlmostFull        = reason(decl.TeamAlmostFull)
	reasonMoved          reason = "Moved" // the move is done, so the annotation can be removed

	// reasonInvalidBinding: there is no volume that the topic may be on.
	reasonInvalidBinding reason = v1alpha1.ReasonInvalidVolumeBinding
)

// show writes the status of all resources that name a topic, where it has changed. outcome is what
// became of the first of them.
func (r *reconciler) show(ctx context.Context, s *situation, outcome step) error {
	for i, o := range s.resources {
		changed := o.DeepCopy()
		switch {
		case s.foreign:
			changed.Status = foreignStatus(o, s.teams)
		case v1alpha1.IsUnmanaged(o) || v1alpha1.IsPaused(o) && i == 0:
			changed.Status = suspendedStatus(o, s)
		case i > 0:
			changed.Status = conflictStatus(o, s.resources[0].Name, s.topic)
		case outcome.do == refuse:
			if followed(s.live) == o.UID {
				changed.Status = describedStatus(o, s)
			}
			setReady(&changed.Status, o, readiness(outcome.reason), outcome.reason, outcome.message+notApplied(o, s))
		default:
			changed.Status = servedStatus(o, s)
		}
		if i == 0 && s.live != nil {
			warnOfSpace(&changed.Status, o, s.damage.byTopic[s.live.ID])
		}
		warnOfKeptRetention(&changed.Status, o, s)
		warnOfExpiry(&changed.Status, o, s)
		warnOfMissingRecords(&changed.Status, o, s)
		if reflect.DeepEqual(o.Status, changed.Status) {
			continue
		}
		patch := client.MergeFromWithOptions(o, client.MergeFromWithOptimisticLock{})
		if err := r.source.Call(ctx, func(ctx context.Context) error { return r.options.Client.Status().Patch(ctx, changed, patch) }); err != nil {
			return fmt.Errorf("write status: %w", err)
		}
		_ = r.view.Update(changed)
		r.announceCondition(ctx, o, changed, conditionRetentionKept)
		r.announceCondition(ctx, o, changed, conditionExpiring)
		r.announceCondition(ctx, o, changed, conditionRecordsMissing)
		if i == 0 && outcome.do == refuse {
			r.tell(ctx, o, corev1.EventTypeWarning, outcome.reason, outcome.message)
		} else if s.live != nil {
			r.announceFault(ctx, o, changed, s.damage.byTopic[s.live.ID])
		}
	}
	return nil
}

// notApplied ends the refusal of a resource whose topic a client or another resource has created.
func notApplied(o *v1alpha1.KafkaTopic, s *situation) string {
	if s.live == nil || followed(s.live) == o.UID {
		return ""
	}
	return ". The topic exists without the partitions and the configuration of this KafkaTopic"
}

func readiness(why reason) metav1.ConditionStatus {
	if why == reasonTrouble {
		return metav1.ConditionUnknown
	}
	return metav1.ConditionFalse
}

// servedStatus is that of a resource whose topic is as declared.
func servedStatus(o *v1alpha1.KafkaTopic, s *situation) v1alpha1.KafkaTopicStatus {
	status := describedStatus(o, s)
	if why, text := unavailable(o, s); text != "" {
		setReady(&status, o, metav1.ConditionFalse, why, text)
	} else {
		setReady(&status, o, metav1.ConditionTrue, reasonServed, "")
	}
	return status
}

// suspendedStatus is that of an unmanaged or paused resource.
func suspendedStatus(o *v1alpha1.KafkaTopic, s *situation) v1alpha1.KafkaTopicStatus {
	status := o.DeepCopy().Status
	// The id of a topic that a client has deleted would later read as data that is missing.
	if id, err := uuid.Parse(status.TopicID); err == nil {
		if row, known := s.byID(id); known && row.State == assignment.Deleting {
			status = v1alpha1.KafkaTopicStatus{Conditions: status.Conditions, TopicName: status.TopicName}
		}
	}
	why, annotation := reason(v1alpha1.ConditionPaused), "pause-reconciliation"
	if v1alpha1.IsUnmanaged(o) {
		why, annotation = v1alpha1.ConditionUnmanaged, "managed"
	}
	setReady(&status, o, metav1.ConditionUnknown, why,
		"neither a change nor the deletion of this KafkaTopic affects the topic until the annotation "+annotation+" is removed")
	return status
}

// describedStatus describes a resource's topic, and leaves the condition Ready unchanged. A
// condition that changes and changes back gets a new transition time, and would be written on every
// pass.
func describedStatus(o *v1alpha1.KafkaTopic, s *situation) v1alpha1.KafkaTopicStatus {
	status, row := o.DeepCopy().Status, s.live
	status.TopicID, status.TopicName, status.PartitionCount = row.ID.String(), row.Name, int32(len(row.Partitions))
	tellVolumes(&status, row, s.outside)
	if why, text := warning(o, s); text != "" {
		setCondition(&status, o, conditionWarning, metav1.ConditionTrue, why, text)
	} else {
		meta.RemoveStatusCondition(&status.Conditions, conditionWarning)
	}
	return status
}

// conflictStatus is the status of a resource whose topic belongs to another resource.
func conflictStatus(o *v1alpha1.KafkaTopic, owner, topic string) v1alpha1.KafkaTopicStatus {
	status := v1alpha1.KafkaTopicStatus{Conditions: o.DeepCopy().Status.Conditions}
	meta.RemoveStatusCondition(&status.Conditions, conditionWarning)
	setReady(&status, o, metav1.ConditionFalse, reasonConflict,
		fmt.Sprintf("topic %s is declared by the older KafkaTopic %s: delete one of the two, the topic stays with the other", topic, owner))
	return status
}

// warning tells an author what to look at, though the topic is served.
func warning(o *v1alpha1.KafkaTopic, s *situation) (why reason, text string) {
	if missing := s.pool.missing(s.live); missing != "" {
		return reasonNoVolume, missingVolumeText(missing)
	}
	if f := s.damage.byTopic[s.live.ID]; f.text != "" && !f.stopsClients() {
		return f.why, f.text
	}
	aboutMove, sentence := s.pool.aboutMove(o, s.live)
	switch {
	case o.Annotations[StartEmptyAnnotation] == "true":
		return reasonStartsEmpty, "remove the annotation " + StartEmptyAnnotation + ": with it the topic starts empty again whenever its data is missing"
	case sentence != "":
		return aboutMove, sentence
	case o.Spec.Replicas != nil && *o.Spec.Replicas > 1:
		return reasonNoEffect, "spec.replicas adds no copies: kaas keeps one copy of the records, on storage that has to protect them"
	}
	return "", ""
}

func setReady(status *v1alpha1.KafkaTopicStatus, o *v1alpha1.KafkaTopic, value metav1.ConditionStatus, why reason, message string) {
	status.ObservedGeneration = o.Generation
	setCondition(status, o, conditionReady, value, why, message)
	for _, kind := range []string{v1alpha1.ConditionUnmanaged, v1alpha1.ConditionPaused} {
		if string(why) == kind {
			setCondition(status, o, kind, metav1.ConditionTrue, why, "")
		} else {
			meta.RemoveStatusCondition(&status.Conditions, kind)
		}
	}
}

func setCondition(status *v1alpha1.KafkaTopicStatus, o *v1alpha1.KafkaTopic, kind string, value metav1.ConditionStatus, why reason, message string) {
	meta.SetStatusCondition(&status.Conditions, metav1.Condition{
		Type: kind, Status: value, Reason: string(why), Message: message, ObservedGeneration: o.Generation,
	})
}
