package topics

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// conditionRetentionKept has a type of its own, so that no other warning hides it.
const conditionRetentionKept = string(decl.RetentionKept)

// warnOfKeptRetention names the settings that the cluster has kept although the resource omits them.
func warnOfKeptRetention(status *v1alpha1.KafkaTopicStatus, o *v1alpha1.KafkaTopic, s *situation) {
	kept := keptRetention(o, s)
	if len(kept) == 0 {
		meta.RemoveStatusCondition(&status.Conditions, conditionRetentionKept)
		return
	}
	setCondition(status, o, conditionRetentionKept, metav1.ConditionTrue, reason(conditionRetentionKept), fmt.Sprintf(
		"topic %s keeps %s, which spec.config lacks: a missing key never shortens a retention. "+
			"Write the same value into spec.config to confirm it, or another one to shorten it on purpose", s.topic, strings.Join(kept, " and ")))
}

// keptRetention leaves out a topic that follows a mirror, because its source decides.
func keptRetention(o *v1alpha1.KafkaTopic, s *situation) (kept []string) {
	if s.live == nil || followed(s.live) != o.UID || s.live.Mirror.Follows() {
		return nil
	}
	inherited := s.live.WithInherited(nil)
	for _, key := range decl.RetentionKeys() {
		value, isKept := inherited[key]
		if _, declared := s.live.Declared.Config[key]; isKept && !declared {
			kept = append(kept, key+"="+value)
		}
	}
	return kept
}
