package topics

import (
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// situation is the input of plan for one topic name.
type situation struct {
	topic string
	// resources name the topic, in order of precedence.
	resources []*v1alpha1.KafkaTopic
	// lost are the fields of the first resource that its CRD drops.
	lost pruning.Fields
	// live is the topic that has the name, also while it is being made; nil: there is none.
	live *assignment.Topic
	// outlived are topics that clients have deleted, and whose resources may still exist.
	outlived []*assignment.Topic
	// expiring describes the soft-deleted topics of the name; empty: there is none.
	expiring string
	// deletion is that of the resource that the live topic follows; nil: none was reported.
	deletion *deletion
	// pool is the cluster's volumes.
	pool pool
	// outside is how many partitions of the live topic are on volumes that it may not use.
	outside int
	// offline: partitions of the live topic have had no leader for offlineGrace.
	offline bool
	// damage is that of all topics.
	damage damageReport
	// gitWins, keepDeleted and teams are those of Options.
	gitWins     bool
	keepDeleted time.Duration
	teams       *teams.Teams
	// foreign: another namespace declares the topic, so nothing of it is known here.
	foreign bool
	// objectName is what a resource for the topic would be called.
	objectName string
	// byID finds any topic that the volume knows, in every state.
	byID func(id uuid.UUID) (*assignment.Topic, bool)
}

// verb says what to do next.
type verb string

const (
	show     verb = "show"     // the resources' status; there is nothing else to do
	wait     verb = "wait"     // for something that ends by itself, and is reported then
	remove   verb = "remove"   // the resource of a topic that a client has deleted
	keep     verb = "keep"     // the topic's data, and take it out of service: its resource was deleted
	makeWay  verb = "make way" // for data that the resource names: keep the topic's own
	restore  verb = "restore"  // a soft-deleted topic
	remember verb = "remember" // the declaration of a resource that is not written yet
	write    verb = "write"    // that resource
	declare  verb = "declare"  // what the resource says
	follow   verb = "follow"   // a client's change, with the resource
	move     verb = "move"     // partitions to the volume that the resource names
	refuse   verb = "refuse"   // what the resource says, in its status
	guard    verb = "guard"    // the topic as its resources ask
	spare    verb = "spare"    // a protected topic whose resource was deleted
	release  verb = "release"  // a topic whose unmanaged or paused resource is gone
)

// step is what to do next for a topic.
type step struct {
	do          verb
	row         *assignment.Topic      // that it is done to
	declaration assignment.Declaration // for remember and declare
	guard       assignment.Guard       // for guard
	volume      string                 // for move
	reason      reason                 // for refuse
	message     string                 // for refuse, to the resource's author
}

// plan decides the next step. Only keep deletes data, after its delay. Apart from that, only a
// client's deletion of a topic does.
func plan(s *situation) step {
	switch {
	case s.foreign:
		return step{do: show}
	case len(s.outlived) > 0:
		return step{do: remove, row: s.outlived[0]}
	case s.live != nil && s.live.State == assignment.Making:
		return step{do: wait}
	case s.deletion != nil && !s.deletion.meant:
		return step{do: wait}
	case s.deletion != nil && !hasHeir(s):
		return planDeleted(s, s.deletion.object)
	case len(s.resources) > 0:
		return planDeclared(s, s.resources[0])
	case s.live == nil || isInternal(s.topic):
		return step{do: show}
	case s.live.Guard.Detached && !s.live.Guard.Protected && s.live.Guard.Readers != "":
		return step{do: guard, row: s.live, guard: assignment.Guard{Detached: true}} // no resource could end the grant
	case s.live.Guard.Detached && !s.live.Guard.Protected && s.live.Declared != nil:
		return step{do: release, row: s.live}
	case s.live.Guard.Detached && !s.live.Guard.Protected:
		return step{do: show}
	}
	next := assignment.Declaration{Name: s.objectName, Partitions: int32(len(s.live.Partitions)), Config: s.live.Config}
	if !sameDeclaration(s.live.Declared, next) {
		return step{do: remember, declaration: next}
	}
	return step{do: write, row: s.live}
}

// planDeleted decides for a topic whose resource a user has deleted. The resource's last state
// counts, because an annotation may have changed just before.
func planDeleted(s *situation, o *v1alpha1.KafkaTopic) step {
	if !v1alpha1.IsProtected(o) && !isSuspended(o) {
		return step{do: keep, row: s.live}
	}
	if wanted := s.guardOf([]*v1alpha1.KafkaTopic{o}); wanted != s.live.Guard {
		return step{do: guard, row: s.live, guard: wanted}
	}
	if v1alpha1.IsProtected(o) {
		return step{do: spare}
	}
	return step{do: release, row: s.live}
}

// hasHeir reports whether another resource named the topic already when its own was deleted. One
// that came later means a new topic.
func hasHeir(s *situation) bool {
	for _, heir := range s.deletion.heirs {
		for _, o := range s.resources {
			if o.UID == heir.UID {
				return true
			}
		}
	}
	return false
}

// planDeclared decides for a topic that has a resource.
func planDeclared(s *situation, o *v1alpha1.KafkaTopic) step {
	wanted := s.guardOf(s.resources)
	if s.live != nil && s.lost.Has("readers") {
		wanted.Readers = s.live.Guard.Readers
	}
	switch {
	case s.live != nil && s.live.Guard != wanted:
		return step{do: guard, row: s.live, guard: wanted}
	case !o.DeletionTimestamp.IsZero(), len(s.lost) > 0 && o.Status.ObservedGeneration == o.Generation:
		return step{do: wait}
	case len(s.lost) > 0: // the author's change has erased the lost fields, so a status does no harm
		return refused(reasonFieldsLost, "an older CRD has dropped %.200s, so no change is applied: once the CRDs of this version are back, "+
			"set that again, or to an empty value", strings.Join(s.lost, ", "))
	case isSuspended(o):
		return step{do: show}
	}
	o, verdict := s.teams.ConfineTopic(o)
	if verdict.Refused {
		return refused(reason(verdict.Reason), "%s", verdict.Message)
	}
	if name := o.TopicName(); name != s.topic {
		return refused(reasonNotSupported, "a topic cannot be renamed: set spec.topicName back to %s, or make another KafkaTopic for %s", s.topic, name)
	}
	d, err := declarationOf(o)
	if err != nil {
		return refused(reasonInvalid, "%v", err)
	}
	if next, decided := planData(s, o); decided {
		return next
	}
	switch live := apartFromPause(s.live, d); {
	case s.live == nil || !sameDeclaration(s.live.Declared, d):
		return step{do: declare, declaration: d}
	case int(d.Partitions) > len(s.live.Partitions):
		return planShrunk(s, o, d)
	case live.Guard.Locked && !sameSettings(live, d):
		// A client changed the topic while it was not locked. With that change as the former
		// declaration, the next step undoes it.
		d.Config = live.Config
		return step{do: declare, declaration: d}
	case !agree(live, d):
		return step{do: follow, row: s.live}
	}
	if next, decided := planMove(s, o); decided {
		return next
	}
	if verdict.Message != "" {
		return refused(reason(verdict.Reason), "%s", verdict.Message)
	}
	return step{do: show}
}

// planShrunk decides for a topic that a restore or a resync has left with fewer partitions than its
// resource, whose number cannot be lowered. Growth moves keys, so only a manifest may ask for it.
func planShrunk(s *situation, o *v1alpha1.KafkaTopic, d assignment.Declaration) step {
	if isAuthored(o) {
		return step{do: declare, declaration: d}
	}
	return refused(reasonRefused, "a restore or a resync has changed the partition count to %d, and spec.partitions cannot be lowered: "+
		"annotate this KafkaTopic with %s: \"false\", delete it, and apply one with that count", len(s.live.Partitions), v1alpha1.AnnotationManaged)
}

// planData decides which data a resource gets, where the topic's name alone does not.
func planData(s *situation, o *v1alpha1.KafkaTopic) (next step, decided bool) {
	if text := o.Annotations[TopicIDAnnotation]; text != "" {
		return planNamedData(s, o, text)
	}
	if o.Status.TopicID == "" || s.live != nil && s.live.Declared != nil && s.live.Declared.UID == string(o.UID) {
		return step{}, false
	}
	id, _ := uuid.Parse(o.Status.TopicID) // no topic has the zero id
	row, known := s.byID(id)
	switch {
	case known && row.State == assignment.SoftDeleted && row.Name == s.topic && s.live == nil:
		return step{do: restore, row: row}, true
	case !lacksData(o, s.live, s.byID):
		return step{}, false
	}
	return refused(reasonDataMissing, "the volume has no data of topic id %s. Is it the right volume? "+
		"To give that data up, annotate this KafkaTopic with %s: \"true\"", o.Status.TopicID, StartEmptyAnnotation), true
}

// planNamedData decides for a resource whose author names the data that it should have.
func planNamedData(s *situation, o *v1alpha1.KafkaTopic, text string) (next step, decided bool) {
	id, err := uuid.Parse(text)
	if err != nil {
		return refused(reasonInvalid, "the annotation %s is no topic id: %v", TopicIDAnnotation, err), true
	}
	row, known := s.byID(id)
	switch {
	case known && row.Name != s.topic:
		return refused(reasonDataMissing, "the data of topic id %s is that of topic %s: declare it under that name", id, row.Name), true
	case known && row == s.live:
		return step{}, false
	case known && row.State == assignment.SoftDeleted && s.live == nil:
		return step{do: restore, row: row}, true
	case known && row.State == assignment.SoftDeleted && s.live.Guard.Protected:
		return refused(reasonRefused, "the data of topic id %s would replace the present topic, which is protected from deletion: "+
			"remove the annotation %s or %s", id, TopicIDAnnotation, v1alpha1.AnnotationDeletionProtection), true
	case known && row.State == assignment.SoftDeleted:
		return step{do: makeWay, row: row}, true
	case o.Annotations[StartEmptyAnnotation] == "true":
		return step{}, false
	}
	return refused(reasonDataMissing, "there is no data of topic id %s any more: remove the annotation %s", id, TopicIDAnnotation), true
}

func refused(why reason, message string, arguments ...any) step {
	return step{do: refuse, reason: why, message: fmt.Sprintf(message, arguments...)}
}
