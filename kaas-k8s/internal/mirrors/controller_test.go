package mirrors_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/mirrors"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources/fakeapi"
)

type (
	spec   = v1alpha1.KafkaMirrorSpec
	status = declare.MirrorStatus
	topics = []declare.MirrorTopicStatus
)

// fixture is both the API server and the cluster. The test holds mu except in advance.
type fixture struct {
	*fakeapi.Server[v1alpha1.KafkaMirror, *v1alpha1.KafkaMirror]
	t *testing.T

	mu       sync.Mutex
	secrets  map[string]string
	declared map[string]declare.DeclaredMirror
	status   status
	refusal  error
	attempts int
}

func (f *fixture) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	text, found := f.secrets[key.Name]
	if !found {
		return apierrors.NewNotFound(corev1.Resource("secrets"), key.Name)
	}
	o.(*corev1.Secret).Data = map[string][]byte{"client.properties": []byte(text)}
	return nil
}

func (f *fixture) DeclaredMirrors() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Keys(f.declared))
}

func (f *fixture) DeclareMirror(ctx context.Context, d declare.DeclaredMirror) error {
	if d.Name == "hanging" {
		<-ctx.Done()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.attempts++; f.refusal == nil {
		f.declared[d.Name] = d
	}
	return f.refusal
}

func (f *fixture) UndeclareMirror(_ context.Context, name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.declared, name)
	return nil
}

func (f *fixture) MirrorStatus(string) (status, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.status, true
}

// run runs a test with the KafkaMirror "old", which has not been reconciled yet.
func run(t *testing.T, s spec, test func(f *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{
			Server: fakeapi.New[v1alpha1.KafkaMirror]("kafkamirrors"), t: t, status: status{State: "mirroring"},
			secrets: map[string]string{"source": "a=1", "unlisted": "a=2", "empty": ""}, declared: map[string]declare.DeclaredMirror{},
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.create("old", s)
		go mirrors.Run(t.Context(), mirrors.Options{Client: f, Secrets: []string{"source", "empty", "absent"}, Pruning: pruning.New(nil)}, f)
		test(f)
	})
}

func (f *fixture) create(name string, s spec) {
	if err := f.Create(f.t.Context(), &v1alpha1.KafkaMirror{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: s}); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) advance(d time.Duration) {
	f.mu.Unlock()
	defer f.mu.Lock()
	time.Sleep(d)
	synctest.Wait()
}

// expect lets a poll pass, and checks the start of a condition, and its event.
func (f *fixture) expect(kind, want string) {
	f.t.Helper()
	f.advance(3 * time.Second)
	c := meta.FindStatusCondition(f.Find("old").Status.Conditions, kind)
	if c == nil || !strings.HasPrefix(fmt.Sprint(c.Status, " ", c.Reason, ": ", c.Message), want) {
		f.t.Fatalf("%s is %v, want %q", kind, c, want)
	}
	if !f.Told(c.Reason, "") || len(c.Message) > 32768 {
		f.t.Errorf("%s has no event, or its message is too long for the API server", c.Reason)
	}
}

func TestLifeOfAMirror(t *testing.T) {
	run(t, spec{SourceSecret: "source", Topics: "t", ExcludeTopics: "x", Groups: "g", MaxBytesPerSecond: 7, Paused: true, FollowACLs: true}, func(f *fixture) {
		want := declare.DeclaredMirror{Name: "old", Source: []byte("a=1"), Topics: "t", ExcludeTopics: "x", Groups: "g", MaxBytesPerSecond: 7, Paused: true, FollowACLs: true}
		check := func(step, ready string) {
			f.t.Helper()
			if f.expect("Ready", ready); !reflect.DeepEqual(f.declared["old"], want) {
				f.t.Fatalf("%s: declared %+v, want %+v", step, f.declared["old"], want)
			}
		}
		f.create("hanging", spec{SourceSecret: "source"})
		check("created", "True Mirroring")

		f.secrets["source"], want.Source = "a=3", []byte("a=3")
		check("Secret changed", "True")

		f.Refuse(apierrors.NewNotFound(corev1.Resource("kafkamirrors"), ""))
		check("list fails", "True")
		f.Refuse(nil)

		f.Edit("old", func(o *v1alpha1.KafkaMirror) {
			o.Annotations = map[string]string{v1alpha1.AnnotationPause: "true"}
			o.Spec.Promote = &v1alpha1.MirrorPromotion{Topics: []string{"t"}, Force: true}
		})
		check("reconciliation paused", "Unknown ReconciliationPaused")

		delete(f.secrets, "source")
		f.Edit("old", func(o *v1alpha1.KafkaMirror) { o.Annotations = nil })
		want.Source, want.Promote, want.Force = nil, []string{"t"}, true
		check("failover without the Secret", "False SecretUnavailable")

		f.Lose("old", nil)
		if f.advance(time.Minute); len(f.declared) > 0 || !f.Told("Deleted", "paused") {
			f.t.Errorf("after the deletion: %v", f.declared)
		}
	})
}

func TestUnusableSecretDeclaresNothing(t *testing.T) {
	for secret, advice := range map[string]string{
		"unlisted": `add "unlisted" to mirrors.secrets`, "absent": `secrets "absent" not found`, "empty": "put the client properties",
	} {
		run(t, spec{SourceSecret: secret}, func(f *fixture) {
			if f.expect("Ready", "False SecretUnavailable: cannot use spec.sourceSecret: "+advice); f.attempts > 0 {
				f.t.Errorf("declared with the Secret %s", secret)
			}
		})
	}
}

func TestFailedDeclarationBacksOffUntilItChanges(t *testing.T) {
	run(t, spec{SourceSecret: "source"}, func(f *fixture) {
		f.refusal = fmt.Errorf("%w: wrong password", declare.ErrRefused)
		if f.expect("Ready", "False Refused: wrong password"); f.attempts != 1 {
			f.t.Errorf("%d attempts", f.attempts)
		}
		f.secrets["source"], f.refusal = "a=3", errors.New("timeout")
		f.expect("Ready", "False Retrying: timeout")
		f.refusal = nil
		f.advance(15 * time.Second)
		f.expect("Ready", "True")
	})
}

func TestConditions(t *testing.T) {
	partly := status{State: "promoting", Topics: topics{{Name: "a", State: "promoted"}, {Name: "b", State: "promoting", Note: "why"}}}
	failed := slices.Repeat(topics{{Name: "a", State: "failed", Note: "why"}}, 7)
	for name, test := range map[string]struct {
		status              status
		promote, kind, want string
	}{
		"starting":       {status{}, "*", "Ready", "Unknown Pending"},
		"source down":    {status{State: "mirroring", SourceError: "a\x1bb" + strings.Repeat("c", 40000)}, "*", "Ready", "False SourceUnavailable: a bc"},
		"source retired": {status{State: "promoted", SourceError: "down"}, "*", "Ready", "True Promoted"},
		"failed":         {status{State: "failed", Topics: failed}, "*", "Ready", "False TopicsFailed: " + strings.Repeat("a: why. ", 5) + "kaas mirror describe shows 2 more"},
		"blocked":        {status{State: "copying", Topics: topics{{Name: "a", State: "blocked"}}}, "*", "Ready", "False TopicsBlocked: a"},
		"stalled":        {status{State: "stalled", Topics: topics{{Name: "a", State: "stalled", Note: "full"}}}, "*", "Ready", "False TopicsStalled: a: full"},
		"warning":        {status{State: "copying", Warnings: []string{"why"}}, "*", "Warning", "True NeedsAttention: why"},
		"one promoted":   {partly, "a", "Promoted", "True"},
		"one waits":      {partly, "a b", "Promoted", "False PromotionPending: b: why"},
		"unknown topic":  {partly, "a c", "Promoted", "False"},
		"not all yet":    {partly, "*", "Promoted", "False PromotionPending: b: why"},
		"all promoted":   {status{State: "promoted"}, "*", "Promoted", "True"},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, spec{SourceSecret: "source", Promote: &v1alpha1.MirrorPromotion{Topics: strings.Fields(test.promote)}}, func(f *fixture) {
				f.status = test.status
				f.expect(test.kind, test.want)
			})
		})
	}
}

func TestChangingLagIsWrittenTwiceAMinute(t *testing.T) {
	run(t, spec{SourceSecret: "source"}, func(f *fixture) {
		before := f.Writes()
		for lag := range int64(50) {
			f.status.Topics = topics{{LagRecords: lag}, {LagRecords: 100}, {State: "promoted", LagRecords: -1}}
			f.advance(time.Second)
		}
		f.advance(5 * time.Minute)
		if s := f.Find("old").Status; f.Writes()-before != 3 || *s.LagRecords != 149 || s.TopicCount != 3 || s.PromotedTopicCount != 1 {
			f.t.Errorf("%d writes led to %+v", f.Writes()-before, s)
		}
	})
}

func TestNoCallsWithoutSecrets(t *testing.T) {
	api := fakeapi.New[v1alpha1.KafkaMirror]("kafkamirrors")
	api.Refuse(errors.New("no such CRD"))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if mirrors.Run(ctx, mirrors.Options{Client: api}, nil); api.Refused() > 0 {
		t.Error("KafkaMirrors were listed")
	}
}
