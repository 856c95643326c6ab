package topics

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const topicName = "orders"

var (
	liveID  = uuid.MustParse("11111111-1111-4111-8111-111111111111")
	otherID = uuid.MustParse("22222222-2222-4222-8222-222222222222")
)

// resourceOf is one for the topic, with one partition.
func resourceOf(uid types.UID, change ...func(o *v1alpha1.KafkaTopic)) *v1alpha1.KafkaTopic {
	o := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: topicName, UID: uid}, Spec: v1alpha1.KafkaTopicSpec{Partitions: 1}}
	for _, c := range change {
		c(o)
	}
	return o
}

func withStatus(id uuid.UUID) func(o *v1alpha1.KafkaTopic) {
	return func(o *v1alpha1.KafkaTopic) { o.Status.TopicID, o.Status.TopicName = id.String(), topicName }
}

func annotated(key, value string) func(o *v1alpha1.KafkaTopic) {
	return func(o *v1alpha1.KafkaTopic) { metav1.SetMetaDataAnnotation(&o.ObjectMeta, key, value) }
}

// rowOf is the topic with one partition, which follows the resource with this UID; none for an
// empty one.
func rowOf(id uuid.UUID, state assignment.TopicState, uid string) *assignment.Topic {
	row := &assignment.Topic{Name: topicName, ID: id, State: state, Partitions: make([]assignment.Partition, 1)}
	if uid != "" {
		row.Declared = &assignment.Declaration{Name: topicName, UID: uid, Partitions: 1}
	}
	return row
}

func configured(row *assignment.Topic, value string) *assignment.Topic {
	row.Config = map[string]string{"retention.ms": value}
	return row
}

func deletionOf(uid types.UID, meant bool, heirs ...*v1alpha1.KafkaTopic) *deletion {
	return &deletion{object: resourceOf(uid), meant: meant, heirs: heirs}
}

func TestPlan(t *testing.T) {
	cases := []struct {
		name      string
		resources []*v1alpha1.KafkaTopic
		rows      []*assignment.Topic
		deletion  *deletion
		want      verb
		message   string // a part of it, for refuse
	}{
		// The table of deletions.
		{name: "a client deleted the topic", resources: list(resourceOf("a")), rows: rows(rowOf(liveID, assignment.Deleting, "a")), want: remove},
		{
			name: "a client deleted the topic and made it anew", resources: list(resourceOf("a")),
			rows: rows(rowOf(otherID, assignment.Deleting, "a"), rowOf(liveID, assignment.Live, "")), want: remove,
		},
		{name: "then the resource is gone", rows: rows(rowOf(liveID, assignment.Deleting, "")), want: show},
		{name: "then a resource means a new topic", resources: list(resourceOf("b")), rows: rows(rowOf(liveID, assignment.Deleting, "")), want: declare},
		{name: "DELETED was seen", rows: rows(rowOf(liveID, assignment.Live, "a")), deletion: deletionOf("a", false), want: wait},
		{
			name: "DELETED was seen, and a new resource came", resources: list(resourceOf("b")), rows: rows(rowOf(liveID, assignment.Live, "a")),
			deletion: deletionOf("a", false), want: wait,
		},
		{name: "DELETED was seen, and the kind lives", rows: rows(rowOf(liveID, assignment.Live, "a")), deletion: deletionOf("a", true), want: keep},
		{
			name: "the same, and a new resource came", resources: list(resourceOf("b")), rows: rows(rowOf(liveID, assignment.Live, "a")),
			deletion: deletionOf("a", true), want: keep,
		},
		{
			name: "the same, and another resource had named the topic before", resources: list(resourceOf("b")), rows: rows(rowOf(liveID, assignment.Live, "a")),
			deletion: deletionOf("a", true, resourceOf("b")), want: declare,
		},
		{
			name: "the same, and that one is deleted as well", rows: rows(rowOf(liveID, assignment.Live, "a")),
			deletion: deletionOf("a", true, resourceOf("b")), want: keep,
		},
		{name: "after it a resource means a new topic", resources: list(resourceOf("b")), rows: rows(rowOf(otherID, assignment.SoftDeleted, "")), want: declare},
		{name: "the resource is missing from a list", rows: rows(rowOf(liveID, assignment.Live, "a")), want: remember},
		{name: "it has another UID in a list", resources: list(resourceOf("b")), rows: rows(rowOf(liveID, assignment.Live, "a")), want: declare},

		// Topics of clients.
		{name: "a client made a topic", rows: rows(rowOf(liveID, assignment.Live, "")), want: remember},
		{name: "what its resource will say is remembered", rows: rows(awaiting(rowOf(liveID, assignment.Live, "a"))), want: write},
		{name: "a client changes it meanwhile", rows: rows(configured(awaiting(rowOf(liveID, assignment.Live, "a")), "5")), want: remember},
		{name: "its resource is written", resources: list(resourceOf("a")), rows: rows(awaiting(rowOf(liveID, assignment.Live, "a"))), want: declare},
		{name: "a client changed a declared topic", resources: list(resourceOf("a")), rows: rows(configured(rowOf(liveID, assignment.Live, "a"), "5")), want: follow},
		{name: "a topic is being made", rows: rows(rowOf(liveID, assignment.Making, "")), want: wait},

		// Resources.
		{name: "a new resource", resources: list(resourceOf("a")), want: declare},
		{name: "both are the same", resources: list(resourceOf("a", withStatus(liveID))), rows: rows(rowOf(liveID, assignment.Live, "a")), want: show},
		{
			name: "the resource was changed", resources: list(resourceOf("a", func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = 2 })),
			rows: rows(rowOf(liveID, assignment.Live, "a")), want: declare,
		},
		{
			name: "the resource is on its way out", resources: list(resourceOf("a", func(o *v1alpha1.KafkaTopic) { o.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)} })),
			rows: rows(configured(rowOf(liveID, assignment.Live, "a"), "5")), want: wait,
		},
		{
			name: "the topic was renamed", resources: list(resourceOf("a", withStatus(liveID), func(o *v1alpha1.KafkaTopic) { o.Spec.TopicName = "other" })),
			rows: rows(rowOf(liveID, assignment.Live, "a")), want: refuse, message: "set spec.topicName back to orders",
		},
		{name: "the spec is invalid", resources: list(resourceOf("a", func(o *v1alpha1.KafkaTopic) { o.Spec.Partitions = -1 })), want: refuse, message: "spec.partitions is -1"},

		// Volumes.
		{
			name: "partitions shall move", resources: list(resourceOf("a", annotated(MigrateAnnotation, "bulk"))),
			rows: rows(rowOf(liveID, assignment.Live, "a")), want: move,
		},
		{
			name: "they are on their way", resources: list(resourceOf("a", annotated(MigrateAnnotation, "bulk"))),
			rows: rows(placed(rowOf(liveID, assignment.Live, "a"), "", "bulk")), want: show,
		},
		{
			name: "they are there", resources: list(resourceOf("a", annotated(MigrateAnnotation, "bulk"))),
			rows: rows(placed(rowOf(liveID, assignment.Live, "a"), "bulk", "")), want: show,
		},
		{
			name: "somebody sends them elsewhere", resources: list(resourceOf("a", annotated(MigrateAnnotation, "bulk"))),
			rows: rows(placed(rowOf(liveID, assignment.Live, "a"), "bulk", "default")), want: move,
		},
		{
			name: "the volume takes no partitions", resources: list(resourceOf("a", annotated(MigrateAnnotation, "old"))),
			rows: rows(rowOf(liveID, assignment.Live, "a")), want: show,
		},
		{
			name: "there is no such volume", resources: list(resourceOf("a", annotated(MigrateAnnotation, "blk"))),
			rows: rows(rowOf(liveID, assignment.Live, "a")), want: show,
		},

		// Missing and soft-deleted data.
		{name: "an empty volume under an old resource", resources: list(resourceOf("a", withStatus(liveID))), want: refuse, message: "Is it the right volume?"},
		{
			name: "the same, and a client made the topic since", resources: list(resourceOf("a", withStatus(otherID))), rows: rows(rowOf(liveID, assignment.Live, "")),
			want: refuse, message: otherID.String(),
		},
		{name: "its data is given up", resources: list(resourceOf("a", withStatus(liveID), annotated(StartEmptyAnnotation, "true"))), want: declare},
		{name: "the new topic after that", resources: list(resourceOf("a", withStatus(otherID))), rows: rows(rowOf(liveID, assignment.Live, "a")), want: show},
		{name: "a backup of the resource with its status", resources: list(resourceOf("b", withStatus(liveID))), rows: rows(rowOf(liveID, assignment.Live, "a")), want: declare},
		{name: "the same after the deletion", resources: list(resourceOf("b", withStatus(liveID))), rows: rows(rowOf(liveID, assignment.SoftDeleted, "")), want: restore},
		{name: "kept data is named", resources: list(resourceOf("b", annotated(TopicIDAnnotation, otherID.String()))), rows: rows(rowOf(otherID, assignment.SoftDeleted, "")), want: restore},
		{
			name: "kept data is named for a topic that has other data", resources: list(resourceOf("b", annotated(TopicIDAnnotation, otherID.String()))),
			rows: rows(rowOf(otherID, assignment.SoftDeleted, ""), rowOf(liveID, assignment.Live, "b")), want: makeWay,
		},
		{name: "the named data is served", resources: list(resourceOf("b", annotated(TopicIDAnnotation, liveID.String()))), rows: rows(rowOf(liveID, assignment.Live, "b")), want: show},
		{
			name: "the named data is gone", resources: list(resourceOf("b", annotated(TopicIDAnnotation, otherID.String()))), rows: rows(rowOf(otherID, assignment.Deleting, "")),
			want: refuse, message: "remove the annotation kaas.rs/topic-id",
		},
		{name: "no id is named", resources: list(resourceOf("b", annotated(TopicIDAnnotation, "yesterday"))), want: refuse, message: "no topic id"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			now := assignment.With(assignment.Assignment{}, c.rows)
			s := &situation{topic: topicName, objectName: topicName, resources: c.resources, deletion: c.deletion, byID: now.Topic, pool: testPool}
			s.live, _ = now.Named(topicName)
			s.outlived = outlived(now, topicName)
			got := plan(s)
			if got.do != c.want || !strings.Contains(got.message, c.message) {
				t.Errorf("%s: %q, want %s: %q", got.do, got.message, c.want, c.message)
			}
		})
	}
}

func list(all ...*v1alpha1.KafkaTopic) []*v1alpha1.KafkaTopic { return all }

func rows(all ...*assignment.Topic) []*assignment.Topic { return all }

// awaiting makes a topic one whose resource is about to be written.
func awaiting(row *assignment.Topic) *assignment.Topic {
	row.Declared.UID = ""
	return row
}

func TestPlanAfterAResyncToFewerPartitions(t *testing.T) {
	row, o := rowOf(liveID, assignment.Live, "a"), resourceOf("a", withStatus(otherID))
	row.Declared.Partitions, o.Spec.Partitions = 3, 3
	s := &situation{topic: topicName, live: row, resources: list(o)}
	if got := plan(s); got.do != declare {
		t.Errorf("a manifest: %s, want %s", got.do, declare)
	}
	resources.Label(o, "kaas")
	if got := plan(s); got.do != refuse {
		t.Errorf("a resource that kaas wrote: %s, want %s", got.do, refuse)
	}
}

func TestPlanOfInternalTopic(t *testing.T) {
	row := rowOf(liveID, assignment.Live, "")
	row.Name = "__consumer_offsets"
	if got := plan(&situation{topic: row.Name, live: row}); got.do != show {
		t.Errorf("%s, want %s", got.do, show)
	}
}

func TestObjectName(t *testing.T) {
	cases := []struct{ topic, before, taken, want string }{
		{topic: "orders", want: "orders"},
		{topic: "orders.v1", want: "orders.v1"},
		{topic: "Orders_v1", want: "kaas-topic-c9d540381152b3bf"},
		{topic: "-", want: "kaas-topic-3973e022e93220f9"},
		{topic: "orders", taken: "orders", want: "kaas-topic-1c168adb00d208e4"},
		{topic: "orders", before: "my-orders", want: "my-orders"},
		{topic: "orders", before: "my-orders", taken: "my-orders", want: "orders"},
	}
	for _, c := range cases {
		if got := objectName(c.topic, c.before, func(name string) bool { return name != c.taken }); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
