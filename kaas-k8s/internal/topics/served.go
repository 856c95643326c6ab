package topics

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	// servedPrefix and a topic id name an annotation, which outlasts a restore that drops the status.
	// The id is in the key, so a manifest from another cluster conflicts with nothing. The prefix is
	// not the API group, whose unknown annotations v0.0.8 refuses for teams.
	servedPrefix = "served." + v1alpha1.Group + "/"

	conditionRecordsMissing = string(decl.RecordsMissing)
	// maxMissingProblems bounds the list: on an empty volume, all topics have the problem.
	maxMissingProblems = 10
	reportInterval     = 2 * time.Second
)

func hasServed(o *v1alpha1.KafkaTopic, live *assignment.Topic) bool {
	return live != nil && metav1.HasAnnotation(o.ObjectMeta, servedPrefix+live.ID.String())
}

// missingRecords returns a warning if a resource has had a topic that the volume lacks. It is no
// refusal, because the manifest may have been exported from another cluster.
func missingRecords(o *v1alpha1.KafkaTopic, live *assignment.Topic, byID func(uuid.UUID) (*assignment.Topic, bool)) string {
	switch {
	case hasServed(o, live), v1alpha1.IsUnmanaged(o), o.Annotations[StartEmptyAnnotation] == "true", live != nil && live.Mirror.Name != "":
		return ""
	case o.Status.TopicID != "" && (live == nil || o.Status.TopicID != live.ID.String()):
		return "" // a restore has replaced the topic, or lacksData refuses the resource
	}
	for _, key := range slices.Sorted(maps.Keys(o.Annotations)) {
		text, is := strings.CutPrefix(key, servedPrefix)
		id, err := uuid.Parse(text)
		if !is || err != nil {
			continue
		}
		if row, known := byID(id); !known || row.State == assignment.Deleting {
			return fmt.Sprintf("topic %s lacks its earlier records: its KafkaTopic was restored or copied, and the volume has no data of that topic id. "+
				`Mount the right volume, or restore a backup. If it is meant to be new, run "kubectl annotate -n %s kafkatopic.%s %s %s-"`,
				topicOf(o), o.Namespace, v1alpha1.Group, o.Name, key)
		}
	}
	return ""
}

// withServed returns annotations that name only the live topic, unless that would end a warning.
func withServed(annotations map[string]string, o *v1alpha1.KafkaTopic, s *situation) map[string]string {
	if isSuspended(o) || hasServed(o, s.live) || missingRecords(o, s.live, s.byID) != "" {
		return annotations
	}
	all := map[string]string{servedPrefix + s.live.ID.String(): "true"}
	for key, value := range annotations {
		if !strings.HasPrefix(key, servedPrefix) {
			all[key] = value
		}
	}
	return all
}

func warnOfMissingRecords(status *v1alpha1.KafkaTopicStatus, o *v1alpha1.KafkaTopic, s *situation) {
	if text := missingRecords(o, s.live, s.byID); text != "" && !s.foreign && o == s.resources[0] {
		setCondition(status, o, conditionRecordsMissing, metav1.ConditionTrue, reason(conditionRecordsMissing), text)
	} else {
		meta.RemoveStatusCondition(&status.Conditions, conditionRecordsMissing)
	}
}

// reportMissingRecords passes the resources' conditions to Options.Report until ctx ends.
func (c *Controller) reportMissingRecords(ctx context.Context, all map[string]*reconciler) {
	defer c.options.Report(nil)
	for resources.Sleep(ctx, reportInterval) {
		var problems []decl.Problem
		for _, r := range all {
			problems = append(problems, r.missingRecords()...)
		}
		slices.SortFunc(problems, func(a, b decl.Problem) int { return strings.Compare(a.Message, b.Message) })
		if more := len(problems) - maxMissingProblems; more > 0 {
			problems = append(problems[:maxMissingProblems],
				decl.Problem{Kind: decl.RecordsMissing, Message: fmt.Sprintf("topics that also lack their earlier records: %d", more)})
		}
		c.options.Report(problems)
	}
}

// missingRecords does not take the text from the status, which a team may be able to write.
func (r *reconciler) missingRecords() (problems []decl.Problem) {
	r.view.mu.Lock()
	defer r.view.mu.Unlock()
	now := r.term.Assignment()
	for _, o := range r.view.objects {
		if !meta.IsStatusConditionTrue(o.Status.Conditions, conditionRecordsMissing) || !r.owns(topicOf(o)) {
			continue
		}
		live, _ := now.Named(topicOf(o))
		if text := missingRecords(o, live, r.ownByID(now)); text != "" {
			problems = append(problems, decl.Problem{Kind: decl.RecordsMissing, Topic: topicOf(o), Message: text})
		}
	}
	return problems
}
