package teams_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

const (
	home     = "kafka"
	twoTeams = `{namespace: shop, maxPartitions: 10, quotas: {producerByteRate: 1000}}, {namespace: billing}`
)

// cluster is a real broker with both controllers, in a bubble of testing/synctest. It has the
// reserved volume premium, and deletes a topic's data at once.
type cluster struct {
	*apiServer
	t        *testing.T
	broker   *broker.Broker
	volume   *fileserver.Server // the default one
	term     declare.Term
	client   *kgo.Client
	pruning  *pruning.Detector
	teams    atomic.Pointer[teams.Teams]
	topics   atomic.Pointer[topics.Controller]
	problems atomic.Pointer[[]declare.Problem]
	stop     func() // ends the controllers

	keepDeleted time.Duration // from the next setTeams on
}

func inCluster(t *testing.T, list string, test func(c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{apiServer: &apiServer{}, t: t, stop: func() {}}
		c.topics.Store(topics.New(topics.Options{}))
		c.problems.Store(new([]declare.Problem))
		c.pruning = pruning.New(func(_ context.Context, _, namespace, name string) (*unstructured.Unstructured, error) {
			fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c.in(namespace).topics.Find(name))
			return &unstructured.Unstructured{Object: fields}, err
		})
		c.volume = fileserver.New(fileserver.Policy{})
		premium := fileserver.New(fileserver.Policy{}).Client("broker")
		network := memnet.New()
		loaded, err := config.Load(config.Input{Args: []string{
			"--listeners", "PLAINTEXT://10.0.0.1:9092", "--health-addr", "off", "--data-dir", "/data",
			"--log-dirs", "premium=/premium:class=fast:reserved",
			"--override", "authorizer.class.name=" + config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS",
			"--override", "kaas.storage.reserve.bytes=0",
		}})
		must.Succeed(c.t, err)
		elected := make(chan declare.Term, 1)
		b, err := broker.Open(t.Context(), broker.Options{
			Config: loaded, Listen: network.Host("10.0.0.1").Listen, Memory: c.volume.Client("broker").Process("broker"),
			OpenVolume:  func(config.Volume) (vfs.FS, error) { return premium.Process("broker"), nil },
			Elected:     func(_ context.Context, term declare.Term) { elected <- term },
			MissingData: func() ([]string, bool) { return c.topics.Load().MissingData() }, TopicLimit: c.topicLimit,
		})
		must.Succeed(c.t, err)
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- b.Run(ctx) }()
		c.broker, c.term = b, <-elected
		dial := network.Host("10.0.0.2").Dial
		c.client, err = kgo.NewClient(kgo.SeedBrokers("10.0.0.1:9092"), kgo.Dialer(func(ctx context.Context, network, host string) (net.Conn, error) {
			return dial(ctx, network, host)
		}))
		must.Succeed(c.t, err)
		defer func() {
			c.stop()
			c.client.Close()
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
			time.Sleep(time.Minute) // lets abandoned connections end too
		}()
		c.setTeams(list)
		test(c)
	})
}

func (c *cluster) topicLimit(topic string) declare.TopicLimit {
	if team := c.teams.Load().Owner(topic); team != nil {
		return declare.TopicLimit{
			Prefix: team.Prefix, Team: team.Namespace, MaxPartitions: team.MaxPartitions, MaxBytes: team.MaxBytes,
			Unread: !c.topics.Load().HasRead(team.Namespace),
		}
	}
	return declare.TopicLimit{}
}

// setTeams starts the controllers again, as a new term or a change of the teams does.
func (c *cluster) setTeams(list string) {
	c.t.Helper()
	c.stop()
	file, err := yaml.YAMLToJSON([]byte("teams: [" + list + "]"))
	must.Succeed(c.t, err)
	all, err := teams.Parse(file, home)
	must.Succeed(c.t, err)
	c.teams.Store(all)
	c.topics.Store(topics.New(topics.Options{
		Client: c.apiServer, Namespace: home, Cluster: "kaas", Teams: all, ArgoCD: &topics.ArgoCD{Application: "kaas"}, Pruning: c.pruning,
		Problems: c.broker.ClusterProblems, KeepDeleted: c.keepDeleted,
	}))
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { c.topics.Load().Run(ctx, c.term) })
	work.Go(func() {
		report := func(problems []declare.Problem) { c.problems.Store(&problems) }
		users.New(users.Options{Client: c.apiServer, Namespace: home, Cluster: "kaas", Operator: true, Teams: all, Report: report}).Run(ctx, c.term)
	})
	c.stop = func() {
		cancel()
		work.Wait()
	}
	c.settle()
}

func (c *cluster) settle() { c.wait(5 * time.Second) }

func (c *cluster) wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// applyTopic creates a resource from YAML. The brokers first see it with its status, which a team can
// forge.
func (c *cluster) applyTopic(namespace, name, text string) {
	c.t.Helper()
	o := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	must.Succeed(c.t, yaml.UnmarshalStrict([]byte("{"+text+"}"), o))
	if o.Status.TopicName == "" && o.Status.TopicID == "" {
		must.Succeed(c.t, c.Create(c.t.Context(), o))
		return
	}
	placeholder := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	metav1.SetMetaDataAnnotation(&placeholder.ObjectMeta, v1alpha1.AnnotationPause, "true")
	must.Succeed(c.t, c.Create(c.t.Context(), placeholder))
	c.in(namespace).topics.Edit(name, func(stored *v1alpha1.KafkaTopic) {
		stored.Annotations, stored.Spec, stored.Status = o.Annotations, o.Spec, o.Status
	})
}

func (c *cluster) applyUser(namespace, name, text string) {
	c.t.Helper()
	o := &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	must.Succeed(c.t, yaml.UnmarshalStrict([]byte("{"+text+"}"), o))
	status := o.Status
	must.Succeed(c.t, c.Create(c.t.Context(), o))
	c.in(namespace).users.Edit(name, func(stored *v1alpha1.KafkaUser) { stored.Status = status })
}

// allowing is the spec of a user with one ACL.
func allowing(resource, operations string) string {
	return fmt.Sprintf("spec: {authorization: {type: simple, acls: [{resource: {%s}, operations: [%s]}]}}", resource, operations)
}

func reading(topic string) string { return allowing("type: topic, name: "+topic, "Read") }

func (c *cluster) deleteTopic(namespace, name string) {
	c.t.Helper()
	must.Succeed(c.t, c.Delete(c.t.Context(), c.in(namespace).topics.Find(name)))
}

func (c *cluster) deleteUser(namespace, name string) {
	c.t.Helper()
	must.Succeed(c.t, c.Delete(c.t.Context(), c.in(namespace).users.Find(name)))
}

// topic is nil for one that clients do not see.
func (c *cluster) topic(name string) *assignment.Topic {
	row, _ := c.term.Assignment().Named(name)
	return row
}

// ready returns the condition Ready of the topic or else the user of a name, as "reason: message".
func (c *cluster) ready(namespace, name string) string {
	var conditions []metav1.Condition
	if o := c.in(namespace).topics.Find(name); o != nil {
		conditions = o.Status.Conditions
	} else if o := c.in(namespace).users.Find(name); o != nil {
		conditions = o.Status.Conditions
	}
	if ready := meta.FindStatusCondition(conditions, v1alpha1.ConditionReady); ready != nil {
		return ready.Reason + ": " + ready.Message
	}
	return "no condition"
}

func (c *cluster) expectReady(namespace, name, words string) {
	c.t.Helper()
	if got := c.ready(namespace, name); !strings.Contains(got, words) {
		c.t.Errorf("%s/%s says %q, want %q", namespace, name, got, words)
	}
}

// acls are all that allow something, as Kafka's tools see them: "principal operation resource".
func (c *cluster) acls() (all []string) {
	c.t.Helper()
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	request.Operation, request.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAllow
	response, err := request.RequestWith(c.t.Context(), c.client)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.ErrorCode))
	for _, resource := range response.Resources {
		for _, acl := range resource.ACLs {
			all = append(all, fmt.Sprint(strings.TrimPrefix(acl.Principal, "User:"), " ", acl.Operation, " ", resource.ResourceName))
		}
	}
	slices.Sort(all)
	return all
}

func (c *cluster) expectACLs(when string, want ...string) {
	c.t.Helper()
	if got := c.acls(); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		c.t.Errorf("%s: the ACLs are %q, want %q", when, got, want)
	}
}

// create makes a topic as a client, with pairs of a setting and its value.
func (c *cluster) create(name string, partitions int32, settings ...string) error {
	c.t.Helper()
	asked := kmsg.NewCreateTopicsRequestTopic()
	asked.Topic, asked.NumPartitions, asked.ReplicationFactor = name, partitions, 1
	for pair := range slices.Chunk(settings, 2) {
		asked.Configs = append(asked.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: pair[0], Value: &pair[1]})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, asked)
	response, err := request.RequestWith(c.t.Context(), c.client)
	must.Succeed(c.t, err)
	return kerr.ErrorForCode(response.Topics[0].ErrorCode)
}

// createsAutomatically asks for a topic as a producer does.
func (c *cluster) createsAutomatically(name string) bool {
	c.t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation, request.Topics = true, []kmsg.MetadataRequestTopic{{Topic: &name}}
	_, err := request.RequestWith(c.t.Context(), c.client)
	must.Succeed(c.t, err)
	c.settle()
	return c.topic(name) != nil
}
