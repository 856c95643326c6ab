package mirrors

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const conditionWarning = "Warning"

// Reasons of conditions and events. A mirror that is ready has its state as the reason.
const (
	reasonPending           = "Pending"
	reasonSecret            = "SecretUnavailable"
	reasonRefused           = "Refused"
	reasonRetrying          = "Retrying"
	reasonSource            = "SourceUnavailable"
	reasonFailed            = "TopicsFailed"
	reasonBlocked           = "TopicsBlocked"
	reasonStalled           = "TopicsStalled"
	reasonPromotionPending  = "PromotionPending"
	reasonPromotionComplete = "PromotionComplete"
	reasonWarning           = "NeedsAttention"
	reasonDeleted           = "Deleted"
)

// States of declare.MirrorStatus and its topics.
const (
	stateFailed   = "failed"
	stateBlocked  = "blocked"
	stateStalled  = "stalled"
	statePromoted = "promoted"
)

const (
	maxListedTopics = 5
	maxMessageRunes = 4000
)

// setStatus describes a mirror in its resource. m is zero if the cluster has no such mirror.
func setStatus(o *v1alpha1.KafkaMirror, m declare.MirrorStatus, applyErr error) {
	s := &o.Status
	s.ObservedGeneration, s.SourceClusterID, s.LagRecords = o.Generation, printable(m.SourceClusterID), totalLag(m)
	s.TopicCount, s.PromotedTopicCount = int32(len(m.Topics)), int32(len(inState(m, statePromoted)))
	set := func(kind string, c *metav1.Condition) {
		if c == nil {
			meta.RemoveStatusCondition(&s.Conditions, kind)
			return
		}
		c.Type, c.ObservedGeneration = kind, o.Generation
		meta.SetStatusCondition(&s.Conditions, *c)
	}
	set(v1alpha1.ConditionReady, ready(o, m, applyErr))
	set(v1alpha1.ConditionPromoted, promoted(o.Spec.Promote, m))
	set(conditionWarning, warning(m))
}

func ready(o *v1alpha1.KafkaMirror, m declare.MirrorStatus, applyErr error) *metav1.Condition {
	switch failed, blocked := inState(m, stateFailed), inState(m, stateBlocked); {
	case v1alpha1.IsPaused(o):
		return condition(metav1.ConditionUnknown, v1alpha1.ConditionPaused,
			"changes are not applied until the annotation pause-reconciliation is removed")
	case errors.Is(applyErr, declare.ErrRefused):
		return condition(metav1.ConditionFalse, reasonRefused, declare.ReasonOf(applyErr))
	case errors.Is(applyErr, errSecret):
		return condition(metav1.ConditionFalse, reasonSecret, applyErr.Error())
	case applyErr != nil:
		return condition(metav1.ConditionFalse, reasonRetrying, applyErr.Error())
	case m.State == "":
		return condition(metav1.ConditionUnknown, reasonPending, "the mirror is starting")
	case m.SourceError != "" && m.State != statePromoted: // after that the source may be shut down
		return condition(metav1.ConditionFalse, reasonSource, m.SourceError)
	case len(failed) > 0:
		return condition(metav1.ConditionFalse, reasonFailed, listTopics(failed))
	case len(blocked) > 0:
		return condition(metav1.ConditionFalse, reasonBlocked, listTopics(blocked))
	case len(inState(m, stateStalled)) > 0:
		return condition(metav1.ConditionFalse, reasonStalled, listTopics(inState(m, stateStalled)))
	}
	return condition(metav1.ConditionTrue, strings.ToUpper(m.State[:1])+m.State[1:], "kaas mirror describe "+o.Name+" shows each topic")
}

func promoted(p *v1alpha1.MirrorPromotion, m declare.MirrorStatus) *metav1.Condition {
	if p == nil {
		return nil
	}
	all := slices.Contains(p.Topics, "*")
	var waiting []declare.MirrorTopicStatus
	done := 0
	for _, t := range m.Topics {
		switch {
		case !all && !slices.Contains(p.Topics, t.Name):
		case t.State == statePromoted:
			done++
		default:
			waiting = append(waiting, t)
		}
	}
	if all && m.State == statePromoted || !all && done == len(p.Topics) {
		return condition(metav1.ConditionTrue, reasonPromotionComplete, "the topics of spec.promote accept writes")
	}
	return condition(metav1.ConditionFalse, reasonPromotionPending, cmp.Or(listTopics(waiting), "see the condition Ready"))
}

func warning(m declare.MirrorStatus) *metav1.Condition {
	if len(m.Warnings) == 0 {
		return nil
	}
	return condition(metav1.ConditionTrue, reasonWarning, strings.Join(m.Warnings, ". "))
}

func condition(status metav1.ConditionStatus, reason, message string) *metav1.Condition {
	return &metav1.Condition{Status: status, Reason: reason, Message: printable(message)}
}

// totalLag is nil if the lag is unknown.
func totalLag(m declare.MirrorStatus) *int64 {
	if len(m.Topics) == 0 || m.SourceError != "" {
		return nil
	}
	var total int64
	for _, t := range m.Topics {
		switch {
		case t.State == statePromoted:
		case t.LagRecords < 0:
			return nil
		default:
			total += t.LagRecords
		}
	}
	return &total
}

func inState(m declare.MirrorStatus, state string) (topics []declare.MirrorTopicStatus) {
	for _, t := range m.Topics {
		if t.State == state {
			topics = append(topics, t)
		}
	}
	return topics
}

func listTopics(topics []declare.MirrorTopicStatus) string {
	var parts []string
	for _, t := range topics[:min(len(topics), maxListedTopics)] {
		parts = append(parts, t.Name+": "+cmp.Or(t.Note, t.State))
	}
	if more := len(topics) - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("kaas mirror describe shows %d more", more))
	}
	return strings.Join(parts, ". ")
}

// printable makes text that may come from the source fit for a status and for a terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, fmt.Sprintf("%.*s", maxMessageRunes, text))
}
