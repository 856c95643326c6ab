package schema

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/apiserver"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/must"
)

// declared is a broker without an authorizer that follows the resources of a real API server.
type declared struct {
	server *apiserver.Server
	api    client.WithWatch
	broker *broker.Broker
	term   decl.Term
	kafka  *kgo.Client
}

// TestOrdinaryMistakes needs the real API server and kubectl, which decide what becomes of an empty
// value, of a misspelled key and of a large number.
func TestOrdinaryMistakes(t *testing.T) {
	d := startDeclared(t)
	t.Run("a manifest without config for a client's topic", d.manifestWithoutConfig)
	t.Run("an empty value", d.emptyValue)
	t.Run("a refused manifest whose topic a producer creates", d.refusedManifest)
	t.Run("the largest number", d.largestNumber)
	t.Run("a client deletes a declared topic", d.deletionByAClient)
	t.Run("ACLs without an authorizer", d.unenforcedACLs)
}

func (d *declared) manifestWithoutConfig(t *testing.T) {
	forever := map[string]string{"retention.ms": "-1"}
	must.Succeed(t, d.broker.CreateTopic(t.Context(), "Ledger_V1", 1, forever))
	var all v1alpha1.KafkaTopicList
	eventually(t, "kaas writes its own resource", func() bool { return d.api.List(t.Context(), &all) == nil && len(all.Items) == 1 })
	// The name sorts after that of kaas's own, which so stays the owner within one second.
	d.apply(t, "KafkaTopic", "ledger", "topicName: Ledger_V1")
	d.awaitCondition(t, "ledger", "Ready", "delete one of the two")
	d.server.MustKubectl(t, "", "delete", "kkt", all.Items[0].Name)
	d.awaitCondition(t, "ledger", "RetentionKept", "keeps retention.ms=-1")
	d.expectTopic(t, "Ledger_V1", 1, forever)
}

func (d *declared) emptyValue(t *testing.T) {
	d.apply(t, "KafkaTopic", "empty", "config: {retention.ms: -1, segment.ms: 60000}")
	d.awaitCondition(t, "empty", "Ready", "Served")
	d.apply(t, "KafkaTopic", "empty", "config:\n    retention.ms:")
	d.awaitCondition(t, "empty", "RetentionKept", "keeps retention.ms=-1")
	d.expectTopic(t, "empty", 1, map[string]string{"retention.ms": "-1"})
}

func (d *declared) refusedManifest(t *testing.T) {
	d.apply(t, "KafkaTopic", "typo", "partitions: 6\n  config: {retention.ms: -1, segmnt.ms: 60000}")
	d.awaitCondition(t, "typo", "Ready", "segmnt.ms")
	must.Succeed(t, d.kafka.ProduceSync(t.Context(), &kgo.Record{Topic: "typo"}).FirstErr())
	d.awaitCondition(t, "typo", "Ready", "The topic exists without the partitions and the configuration")
	d.expectTopic(t, "typo", 1, nil)
	d.apply(t, "KafkaTopic", "typo", "partitions: 6\n  config: {retention.ms: -1}")
	d.awaitCondition(t, "typo", "Ready", "Served")
	d.expectTopic(t, "typo", 6, map[string]string{"retention.ms": "-1"})
}

func (d *declared) largestNumber(t *testing.T) {
	const largest = "9223372036854775807"
	want, written := map[string]string{}, ""
	for _, key := range []string{"retention.ms", "retention.bytes", "segment.ms", "delete.retention.ms", "max.compaction.lag.ms", "flush.ms"} {
		want[key] = largest
		written += key + ": " + largest + ", "
	}
	d.apply(t, "KafkaTopic", "large", "config: {"+written+"}")
	d.awaitCondition(t, "large", "Ready", "Served")
	d.expectTopic(t, "large", 1, want)
	d.apply(t, "KafkaTopic", "large", `config: {retention.ms: "9223372036854775808"}`)
	d.awaitCondition(t, "large", "Ready", "Not a number")
	d.expectTopic(t, "large", 1, want)
	for _, tooLarge := range []string{"9223372036854775808", "9.223372036854776e+18"} {
		if _, err := d.server.Kubectl(t.Context(), manifest("KafkaTopic", "larger", "config: {retention.ms: "+tooLarge+"}"), "apply", "-f", "-"); err == nil {
			t.Errorf("the API server accepts %s", tooLarge)
		}
	}

	d.apply(t, "KafkaUser", "large", "quotas: {producerByteRate: "+largest+"}")
	d.awaitUser(t, "large", "Applied")
	quotas, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(t.Context(), d.kafka)
	must.Succeed(t, err)
	if len(quotas.Entries) != 1 || quotas.Entries[0].Values[0].Value != 1<<63 {
		t.Errorf("the quotas are %+v", quotas.Entries)
	}
}

func (d *declared) deletionByAClient(t *testing.T) {
	d.apply(t, "KafkaTopic", "orders", "partitions: 1")
	d.awaitCondition(t, "orders", "Ready", "Served")
	live, _ := d.term.Assignment().Named("orders")
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: new("orders")}}
	_, err := request.RequestWith(t.Context(), d.kafka)
	must.Succeed(t, err)
	if row, _ := d.term.Assignment().Topic(live.ID); row.State != assignment.SoftDeleted || row.KeepFor < 23*time.Hour {
		t.Errorf("the topic is %s, for %s", row.State, row.KeepFor)
	}
}

func (d *declared) unenforcedACLs(t *testing.T) {
	const spec = "authentication: {type: scram-sha-512}\n  authorization: {type: simple, acls: [{resource: {type: topic, name: news}, operations: [Read]}]}"
	d.apply(t, "KafkaUser", "reader", spec)
	if status := d.awaitUser(t, "reader", v1alpha1.ReasonACLsNotEnforced); status.Username != "" {
		t.Errorf("the brokers approve credentials for %s", status.Username)
	}
	eventually(t, "the cluster reports it", func() bool {
		all, _ := d.broker.ClusterProblems(t.Context())
		return len(all) == 1 && all[0].Kind == decl.ACLsNotEnforced
	})
}

func startDeclared(t *testing.T) *declared {
	d := &declared{server: apiserver.Start(t)}
	d.server.MustKubectl(t, "", "apply", "--server-side", "-f", definitions)
	d.server.MustKubectl(t, "", "wait", "--for=condition=Established", "--timeout=60s", "-f", definitions)
	scheme := runtime.NewScheme()
	must.Succeed(t, corev1.AddToScheme(scheme))
	must.Succeed(t, v1alpha1.AddToScheme(scheme))
	d.api = d.server.WatchClient(t, scheme)
	settings, err := config.Load(config.Input{Args: []string{"--listeners", "PLAINTEXT://10.0.0.1:9092", "--health-addr", "off"}})
	must.Succeed(t, err)
	network, elected := memnet.New(), make(chan decl.Term, 1)
	followTopics := topics.New(topics.Options{Client: d.api, Namespace: "default", Cluster: "kaas", KeepDeleted: topics.DefaultKeepDeleted})
	followUsers := users.New(users.Options{
		Client: d.api, Namespace: "default", Cluster: "kaas", Operator: true,
		Report: func(all []decl.Problem) { d.broker.SetProblems("users", all) },
	})
	d.broker, err = broker.Open(t.Context(), broker.Options{
		Config: settings, Listen: network.Host("10.0.0.1").Listen, MissingData: followTopics.MissingData,
		Elected: func(ctx context.Context, term decl.Term) {
			elected <- term
			var work sync.WaitGroup
			work.Go(func() { followTopics.Run(ctx, term) })
			work.Go(func() { followUsers.Run(ctx, term) })
			work.Wait()
		},
	})
	must.Succeed(t, err)
	ended := make(chan error, 1)
	go func() { ended <- d.broker.Run(t.Context()) }()
	t.Cleanup(func() { must.Succeed(t, <-ended) })
	d.term = <-elected
	d.kafka, err = kgo.NewClient(kgo.SeedBrokers("10.0.0.1:9092"), kgo.Dialer(network.Host("10.0.0.2").Dial), kgo.AllowAutoTopicCreation())
	must.Succeed(t, err)
	t.Cleanup(d.kafka.Close)
	return d
}

func manifest(kind, name, spec string) string {
	return fmt.Sprintf("apiVersion: kaas.rs/v1alpha1\nkind: %s\nmetadata: {name: %s}\nspec:\n  %s\n", kind, name, spec)
}

func (d *declared) apply(t *testing.T, kind, name, spec string) {
	t.Helper()
	d.server.MustKubectl(t, manifest(kind, name, spec), "apply", "-f", "-")
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	err := wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) { return holds(), nil })
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

// awaitCondition waits until a KafkaTopic's condition has a text in its reason or its message.
func (d *declared) awaitCondition(t *testing.T, name, kind, text string) {
	t.Helper()
	eventually(t, fmt.Sprintf("%s of %s says %q", kind, name, text), func() bool {
		var o v1alpha1.KafkaTopic
		must.Succeed(t, d.api.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, &o))
		c := meta.FindStatusCondition(o.Status.Conditions, kind)
		return c != nil && c.ObservedGeneration == o.Generation && strings.Contains(c.Reason+c.Message, text)
	})
}

// awaitUser waits until a KafkaUser's condition Ready has a reason.
func (d *declared) awaitUser(t *testing.T, name, reason string) v1alpha1.KafkaUserStatus {
	t.Helper()
	var o v1alpha1.KafkaUser
	eventually(t, name+" has the reason "+reason, func() bool {
		must.Succeed(t, d.api.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, &o))
		c := meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionReady)
		return c != nil && c.Reason == reason
	})
	return o.Status
}

func (d *declared) expectTopic(t *testing.T, name string, partitions int, settings map[string]string) {
	t.Helper()
	if row, _ := d.term.Assignment().Named(name); len(row.Partitions) != partitions || !maps.Equal(row.Config, settings) {
		t.Errorf("topic %s has %d partitions and %v, want %d and %v", name, len(row.Partitions), row.Config, partitions, settings)
	}
}
