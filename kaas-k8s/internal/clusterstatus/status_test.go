package clusterstatus_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/clusterstatus"
)

// world is an API server and the controller's view of its cluster.
type world struct {
	t     *testing.T
	api   client.Client
	lease *coordinationv1.Lease

	topics             atomic.Pointer[assignment.Assignment]
	leaderless, writes atomic.Int32
	volumeOffline      atomic.Bool
	formatLevel        atomic.Int32
	lastBackup         atomic.Value // a time.Time
	oldCRD             atomic.Bool  // it lacks status.formatLevel and status.lastBackupTime
	relayed            atomic.Value // the last argument of BackupJobFailed
	faults             atomic.Pointer[faults]
}

// faults are the answers of Options.MissingData and Options.Problems.
type faults struct {
	missing  []string
	problems []declare.Problem
	complete bool
}

func (w *world) Assignment() *assignment.Assignment { return w.topics.Load() }

func (w *world) Partitions() (int, int) { return 6, int(w.leaderless.Load()) }

func (w *world) Size(context.Context, *assignment.Topic) (int64, error) {
	if w.volumeOffline.Load() {
		return 0, errors.New("away")
	}
	return 4096, nil
}

func play(t *testing.T, test func(w *world)) { playOn(t, assignment.Empty(), test) }

func playOn(t *testing.T, topics *assignment.Assignment, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		scheme := runtime.NewScheme()
		w := &world{t: t, lease: &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "kaas-operator"}}}
		w.must(errors.Join(v1alpha1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme), corev1.AddToScheme(scheme)))
		w.faults.Store(&faults{})
		w.topics.Store(topics)
		cluster := &v1alpha1.KafkaCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "kaas"}}
		cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue}}
		w.api = fake.NewClientBuilder().WithScheme(scheme).WithObjects(cluster, w.lease).WithStatusSubresource(cluster).
			WithObjectTracker(clienttesting.NewObjectTracker(scheme, serializer.NewCodecFactory(scheme).UniversalDecoder())).
			WithInterceptorFuncs(interceptor.Funcs{SubResourcePatch: w.patch}).Build()
		go clusterstatus.Run(t.Context(), clusterstatus.Options{
			Client: w.api, Cluster: client.ObjectKeyFromObject(cluster), Pod: "kaas-1", Version: "1.2.3",
			FormatLevel: func() int { return int(w.formatLevel.Load()) },
			LastBackup:  func() time.Time { last, _ := w.lastBackup.Load().(time.Time); return last },
			MissingData: func() ([]string, bool) { f := w.faults.Load(); return f.missing, f.complete },
			Problems:    func(context.Context) ([]declare.Problem, bool) { f := w.faults.Load(); return f.problems, f.complete },

			BackupJobFailed: func(message string) { w.relayed.Store(message) },
		}, w)
		synctest.Wait()
		test(w)
	})
}

func (w *world) patch(ctx context.Context, c client.Client, _ string, o client.Object, p client.Patch, _ ...client.SubResourcePatchOption) error {
	w.writes.Add(1)
	if w.oldCRD.Load() {
		o.(*v1alpha1.KafkaCluster).Status.FormatLevel = 0
		o.(*v1alpha1.KafkaCluster).Status.LastBackupTime = nil
	}
	return c.Status().Patch(ctx, o, p)
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// after lets time pass, in which the operator renews its Lease, and returns the status.
func (w *world) after(d time.Duration) v1alpha1.KafkaClusterStatus {
	for ; d > 0; d -= 5 * time.Second {
		if w.lease != nil {
			w.must(w.api.Update(w.t.Context(), w.lease))
		}
		time.Sleep(5 * time.Second)
		synctest.Wait()
	}
	cluster := &v1alpha1.KafkaCluster{}
	w.must(w.api.Get(w.t.Context(), client.ObjectKey{Namespace: "ns", Name: "kaas"}, cluster))
	return cluster.Status
}

func (w *world) keep(count int) {
	topics := []*assignment.Topic{{ID: uuid.UUID{9, 9}, Name: "live", State: assignment.Live}}
	for i := range count {
		topics = append(topics, &assignment.Topic{
			ID: uuid.UUID{1, byte(i), byte(i >> 8)}, Name: fmt.Sprint("t", i), State: assignment.SoftDeleted, KeepFor: time.Duration(i+1) * time.Hour,
		})
	}
	w.topics.Store(assignment.With(assignment.Assignment{}, topics))
}

func TestOnlyLastingChangesAreWritten(t *testing.T) {
	play(t, func(w *world) {
		if s := w.after(0); s.Controller != "kaas-1" || s.Version != "1.2.3" || s.Partitions != 6 || *s.LeaderlessPartitions != 0 {
			w.t.Errorf("at the start: %+v", s)
		}
		w.leaderless.Store(3)
		w.after(5 * time.Second)
		w.leaderless.Store(0)
		if w.after(2 * time.Minute); w.writes.Load() != 1 {
			w.t.Errorf("%d writes after a handover and at rest", w.writes.Load())
		}
		w.leaderless.Store(3)
		if s := w.after(10 * time.Second); *s.LeaderlessPartitions != 3 {
			w.t.Errorf("%d partitions without a leader, want 3", *s.LeaderlessPartitions)
		}
	})
}

func TestDeletedTopics(t *testing.T) {
	play(t, func(w *world) {
		expect := func(after time.Duration, want string) {
			var got []string
			for _, topic := range w.after(after).DeletedTopics {
				size := "?"
				if topic.SizeBytes != nil {
					size = fmt.Sprint(*topic.SizeBytes)
				}
				got = append(got, fmt.Sprint(topic.TopicName, " ", topic.TopicID[:4], " ", size, " ", topic.TimeLeft.Duration))
			}
			if strings.Join(got, ", ") != want {
				w.t.Errorf("got %q, want %q", got, want)
			}
		}
		w.volumeOffline.Store(true)
		w.keep(2)
		expect(5*time.Second, "t1 0101 ? 1h59m0s, t0 0100 ? 59m0s")
		w.volumeOffline.Store(false)
		expect(3*time.Minute, "t1 0101 4096 1h56m0s, t0 0100 4096 56m0s")
		w.keep(1001)
		if s := w.after(5 * time.Second); len(s.DeletedTopics) != 1000 || s.DeletedTopicCount != 1001 {
			w.t.Errorf("%d of %d are listed", len(s.DeletedTopics), s.DeletedTopicCount)
		}
		w.keep(0)
		expect(5*time.Second, "")
	})
}

func TestReadyIsUnknownWithoutAnOperator(t *testing.T) {
	play(t, func(w *world) {
		w.after(time.Minute)
		w.lease = nil
		if !meta.IsStatusConditionTrue(w.after(25*time.Second).Conditions, v1alpha1.ConditionReady) {
			w.t.Error("Ready has changed too early")
		}
		if c := w.after(5 * time.Second).Conditions[0]; c.Status != metav1.ConditionUnknown || c.Reason != v1alpha1.ReasonNoOperator {
			w.t.Errorf("%+v", c)
		}
	})
}

func TestFaultsAreConditionsWithOneEvent(t *testing.T) {
	play(t, func(w *world) {
		w.faults.Store(&faults{missing: strings.Fields("a b c d e f g"), problems: []declare.Problem{
			{Kind: declare.VolumeFull, Volume: "bulk", Message: "volume bulk is full"},
			{Kind: declare.PartitionDamaged, Topic: "orders", Message: "orders-0 is damaged"},
			{Kind: declare.PartitionDamaged, Topic: declare.CoordinatorTopic, Message: "slot 3 is damaged"},
			{Kind: declare.RevocationPending, Message: "ada keeps her ACLs"},
			{Kind: declare.OtherProblem, Message: "something else"},
		}})
		w.after(time.Minute)
		w.faults.Store(&faults{}) // a broker does not answer
		conditions, events := w.after(time.Minute).Conditions, &corev1.EventList{}
		w.must(w.api.List(w.t.Context(), events))
		for kind, want := range map[string]string{
			"DataMissing": "the volume lacks the data of the topics a, b, c, d, e and 2 more", "VolumeFull": "volume bulk is full", "CoordinatorDamaged": "slot 3 is damaged",
			"RevocationPending": "ada keeps her ACLs", "PartitionDamaged": "orders-0", "OtherProblem": "broker 0: something else",
		} {
			c := meta.FindStatusCondition(conditions, kind)
			if c == nil || !strings.HasPrefix(c.Message, want) {
				w.t.Fatalf("%s is %+v, want %q", kind, c, want)
			}
			if len(events.Items) != 6 || !slices.ContainsFunc(events.Items, func(e corev1.Event) bool { return e.Reason == kind && e.Message == c.Message }) {
				w.t.Errorf("%s: the events are %+v", kind, events.Items)
			}
		}
		w.faults.Store(&faults{complete: true})
		if left := w.after(5 * time.Second).Conditions; len(left) != 1 {
			w.t.Errorf("after the faults: %+v", left)
		}
	})
}

func TestATopicThatARestoreLacksIsNoFaultOfTheCluster(t *testing.T) {
	restored := assignment.With(assignment.Assignment{}, []*assignment.Topic{{ID: uuid.UUID{1}, Name: "orders", State: assignment.Live}})
	playOn(t, restored, func(w *world) {
		w.faults.Store(&faults{missing: []string{"shop.later"}, complete: true})
		if c := meta.FindStatusCondition(w.after(time.Minute).Conditions, v1alpha1.ConditionDataMissing); c != nil {
			w.t.Errorf("the cluster says: %+v", c)
		}
	})
}

func TestFencedBrokers(t *testing.T) {
	play(t, func(w *world) {
		for _, step := range []struct {
			second assignment.Broker
			want   []int32
		}{{assignment.Broker{ID: 2, State: assignment.Fenced}, []int32{2}}, {assignment.Broker{ID: 2, State: assignment.Alive}, nil}} {
			w.topics.Store(assignment.With(assignment.Assignment{Brokers: []assignment.Broker{{ID: 1, State: assignment.Alive}, step.second}}, nil))
			if got := w.after(5 * time.Second).FencedBrokers; !slices.Equal(got, step.want) {
				w.t.Errorf("fenced: %v, want %v", got, step.want)
			}
		}
	})
}

func TestBriefAndChangingProblemsCauseFewWrites(t *testing.T) {
	play(t, func(w *world) {
		for range 3 { // a rolling restart
			w.faults.Store(&faults{problems: []declare.Problem{{Kind: declare.BrokerFenced, Message: "fenced"}}, complete: true})
			w.after(20 * time.Second)
			w.faults.Store(&faults{complete: true})
			w.after(5 * time.Second)
		}
		if w.writes.Load() != 1 {
			w.t.Errorf("%d writes during a rolling restart", w.writes.Load())
		}
		for age := range 24 {
			w.faults.Store(&faults{problems: []declare.Problem{{Kind: declare.ACLsStale, Message: fmt.Sprint("age ", age)}}})
			w.after(5 * time.Second)
		}
		events := &corev1.EventList{}
		if w.must(w.api.List(w.t.Context(), events)); len(events.Items) != 1 || w.writes.Load() != 4 {
			w.t.Errorf("%d events and %d writes in two minutes", len(events.Items), w.writes.Load())
		}
	})
}

func TestFormatLevel(t *testing.T) {
	play(t, func(w *world) {
		w.oldCRD.Store(true)
		w.formatLevel.Store(3)
		w.writes.Store(0)
		if w.after(time.Minute); w.writes.Load() != 1 {
			w.t.Errorf("%d writes in a minute of a field that the CRD lacks", w.writes.Load())
		}
		w.oldCRD.Store(false)
		for _, step := range []struct{ known, want int32 }{{3, 3}, {4, 4}, {0, 4}} {
			w.formatLevel.Store(step.known)
			if got := w.after(5 * time.Second).FormatLevel; got != step.want {
				w.t.Errorf("level %d, want %d", got, step.want)
			}
		}
	})
}

func TestLastBackup(t *testing.T) {
	play(t, func(w *world) {
		if got := w.after(5 * time.Second).LastBackupTime; got != nil {
			w.t.Errorf("the time before the first backup is %v", got)
		}
		backup := time.Now().Truncate(time.Second)
		w.lastBackup.Store(backup.Add(time.Millisecond))
		for _, old := range []bool{true, false} {
			w.oldCRD.Store(old)
			w.writes.Store(0)
			if w.after(time.Minute); w.writes.Load() != 1 {
				w.t.Errorf("%d writes in a minute; old CRD: %t", w.writes.Load(), old)
			}
		}
		w.lastBackup.Store(time.Time{}) // a new controller has not read it yet
		if got := w.after(5 * time.Second).LastBackupTime; got == nil || !got.Time.Equal(backup) {
			w.t.Errorf("the time is %v, want %v", got, backup)
		}
	})
}

func TestTheOperatorsBackupConditionIsRelayed(t *testing.T) {
	play(t, func(w *world) {
		edit := func(change func(*[]metav1.Condition)) {
			c := &v1alpha1.KafkaCluster{}
			w.must(w.api.Get(w.t.Context(), client.ObjectKey{Namespace: "ns", Name: "kaas"}, c))
			change(&c.Status.Conditions)
			w.must(w.api.Status().Update(w.t.Context(), c))
		}
		list := func(messages ...string) {
			f := &faults{complete: true}
			for _, m := range messages {
				f.problems = append(f.problems, declare.Problem{Kind: declare.BackupFailed, Message: m})
			}
			w.faults.Store(f)
		}
		expect := func(want string) {
			w.t.Helper()
			got := ""
			if c := meta.FindStatusCondition(w.after(5*time.Second).Conditions, v1alpha1.ConditionBackupFailed); c != nil {
				got = c.Reason + ": " + c.Message
			}
			if got += fmt.Sprintf(" (%s)", w.relayed.Load()); got != want {
				w.t.Errorf("got %q, want %q", got, want)
			}
		}
		ofOperator := func(all *[]metav1.Condition) {
			meta.SetStatusCondition(all, metav1.Condition{Type: v1alpha1.ConditionBackupFailed, Reason: v1alpha1.ReasonBackupJobFailed, Message: "no pod"})
		}
		list("no pod")
		edit(ofOperator)
		expect("BackupJobFailed: no pod (no pod)")
		edit(func(all *[]metav1.Condition) { meta.RemoveStatusCondition(all, v1alpha1.ConditionBackupFailed) })
		expect(" ()")

		edit(ofOperator)
		list("no pod", "refused")
		expect("BackupFailed: refused (no pod)")
		list()
		expect(" ()")
	})
}
