package topics_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources/fakeapi"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

const namespace = "kafka"

type apiServer = fakeapi.Server[v1alpha1.KafkaTopic, *v1alpha1.KafkaTopic]

func newAPIServer() *apiServer { return fakeapi.New[v1alpha1.KafkaTopic]("kafkatopics") }

// cluster is a real broker beside an API server, in a bubble of testing/synctest.
type cluster struct {
	t      *testing.T
	api    *apiServer
	broker *broker.Broker
	term   declare.Term
	client *kgo.Client
	// restart ends the Controller, and begins another one as a new term does.
	restart func()
	// meddle, if set, is called once before the Controller declares something: what it knows is old
	// then.
	meddle atomic.Pointer[func()]
	// trouble: the cluster can make and change no topic.
	trouble atomic.Bool
	// poolRemoved hides all volumes but the default one, and leaderless the leader of each topic's
	// first partition.
	poolRemoved, leaderless atomic.Bool
}

// observed is a term as a Controller sees it.
type observed struct {
	declare.Term
	cluster *cluster
}

func (o observed) Declare(ctx context.Context, topic string, d assignment.Declaration) (*assignment.Topic, error) {
	if meddle := o.cluster.meddle.Swap(nil); meddle != nil {
		(*meddle)()
	}
	if o.cluster.trouble.Load() {
		return nil, errors.New("the volume does not answer")
	}
	return o.Term.Declare(ctx, topic, d)
}

// inCluster runs a test with a Controller at work. flags are further ones of the broker. Without
// them it keeps everything in memory.
func inCluster(t *testing.T, api *apiServer, o topics.Options, test func(c *cluster), flags ...string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		o.Client, o.Namespace, o.Cluster = api, namespace, "kaas"
		if os.Getenv("KAAS_VERBOSE") != "" {
			o.Logger = zerolog.New(os.Stderr)
		}
		c := &cluster{t: t, api: api}
		network := memnet.New()
		loaded, err := config.Load(config.Input{Args: append([]string{"--listeners", "PLAINTEXT://10.0.0.1:9092", "--health-addr", "off"}, flags...)})
		if err != nil {
			t.Fatal(err)
		}
		elected, restarts := make(chan declare.Term, 1), make(chan struct{})
		c.restart = func() { restarts <- struct{}{} }
		controller := topics.New(o)
		b, err := broker.Open(t.Context(), broker.Options{
			Config: loaded, Listen: network.Host("10.0.0.1").Listen, MissingData: controller.MissingData,
			Elected: func(ctx context.Context, term declare.Term) {
				elected <- term
				for ctx.Err() == nil {
					turn, end := context.WithCancel(ctx)
					go func() {
						defer end()
						select {
						case <-restarts:
						case <-turn.Done():
						}
					}()
					controller.Run(turn, observed{term, c})
				}
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- b.Run(ctx) }()
		c.broker, c.term = b, <-elected
		dial := network.Host("10.0.0.2").Dial
		c.client, err = kgo.NewClient(kgo.SeedBrokers("10.0.0.1:9092"), kgo.Dialer(func(ctx context.Context, network, host string) (net.Conn, error) {
			return dial(ctx, network, host)
		}))
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			c.client.Close()
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
			time.Sleep(time.Minute) // lets abandoned connections end too
		}()
		c.settle()
		test(c)
	})
}

// settle gives everything the time to become quiet.
func (c *cluster) settle() {
	time.Sleep(5 * time.Minute)
	synctest.Wait()
}

// apply makes a resource, as people do.
func (c *cluster) apply(name string, spec v1alpha1.KafkaTopicSpec, annotations ...string) {
	c.t.Helper()
	o := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace}, Spec: spec}
	for i := 0; i < len(annotations); i += 2 {
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, annotations[i], annotations[i+1])
	}
	if err := c.api.Create(c.t.Context(), o); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) delete(name string) {
	c.t.Helper()
	if err := c.api.Delete(c.t.Context(), c.api.Find(name)); err != nil {
		c.t.Fatal(err)
	}
}

// topic is the one that clients see under a name; nil: there is none.
func (c *cluster) topic(name string) *assignment.Topic {
	row, _ := c.term.Assignment().Named(name)
	return row
}

// ready returns the Ready condition of a resource as "status reason: message".
func (c *cluster) ready(name string) string {
	o := c.api.Find(name)
	if o == nil {
		return "no resource"
	}
	for _, condition := range o.Status.Conditions {
		if condition.Type == "Ready" {
			return string(condition.Status) + " " + condition.Reason + ": " + condition.Message
		}
	}
	return "no condition"
}

// create makes a topic, as a client.
func (c *cluster) create(name string, partitions int32, config map[string]string) {
	c.t.Helper()
	asked := kmsg.NewCreateTopicsRequestTopic()
	asked.Topic, asked.NumPartitions, asked.ReplicationFactor = name, partitions, 1

	for key, value := range config {
		asked.Configs = append(asked.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, asked)
	response, err := request.RequestWith(c.t.Context(), c.client)
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	c.failUnlessCanceled(err)
}

// restoreAsClient sends the request of kaas topics restore, whose types are internal to the broker.
func (c *cluster) restoreAsClient(name, id string) {
	c.t.Helper()
	const envelopeTag = 0x6b61
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.UnknownTags.Set(envelopeTag, fmt.Appendf(nil, `{"operation":"RestoreTopic","timeoutMillis":30000,"body":{"topic":%q,"id":%q}}`, name, id))
	response, err := request.RequestWith(c.t.Context(), c.client.SeedBrokers()[0])
	if err == nil {
		response.UnknownTags.Each(func(_ uint32, envelope []byte) {
			if strings.Contains(string(envelope), "errorCode") {
				err = errors.New(string(envelope))
			}
		})
	}
	c.failUnlessCanceled(err)
}

// drop deletes a topic, as a client.
func (c *cluster) drop(name string) {
	c.t.Helper()
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TopicNames = []string{name}
	request.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}
	response, err := request.RequestWith(c.t.Context(), c.client)
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	c.failUnlessCanceled(err)
}

// configure sets a configuration of a topic, as a client; an empty value removes it.
func (c *cluster) configure(name, key, value string) {
	c.t.Helper()
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value}
	if value == "" {
		change.Op, change.Value = kmsg.IncrementalAlterConfigOpDelete, nil
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change},
	}}
	response, err := request.RequestWith(c.t.Context(), c.client)
	if err == nil {
		err = kerr.ErrorForCode(response.Resources[0].ErrorCode)
	}
	c.failUnlessCanceled(err)
}

// warning returns the Warning condition of a resource as "reason: message".
func (c *cluster) warning(name string) string {
	if condition := meta.FindStatusCondition(c.api.Find(name).Status.Conditions, "Warning"); condition != nil {
		return condition.Reason + ": " + condition.Message
	}
	return "no condition"
}

func (c *cluster) failUnlessCanceled(err error) {
	c.t.Helper()
	if err != nil && !errors.Is(err, context.Canceled) {
		c.t.Fatal(err)
	}
}
