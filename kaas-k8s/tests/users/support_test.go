package users_test

import (
	"context"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources/fakeapi"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const namespace = "kafka"

var errNoKind = apierrors.NewNotFound(schema.GroupResource{}, "")

// cluster is a real broker beside an API server, in a bubble of testing/synctest.
type cluster struct {
	t      *testing.T
	api    *fakeapi.Server[v1alpha1.KafkaUser, *v1alpha1.KafkaUser]
	client *kgo.Client
	gate   *gate
	broker *broker.Broker
	// readOnly makes writes of the policy fail.
	readOnly atomic.Bool
	// unenforced tells the Controller that the broker has no authorizer.
	unenforced atomic.Bool
	// revoked has the subjects whose certificates the Controller has revoked.
	revoked sync.Map
	// pause ends the Controller; another one begins, as a new term does, when resume is called.
	pause func() (resume func())
}

// inCluster runs a test with a Controller at work. The broker enforces ACLs, and the anonymous user
// is a super user.
func inCluster(t *testing.T, test func(c *cluster), with ...func(*users.Options)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, api: fakeapi.New[v1alpha1.KafkaUser]("kafkausers")}
		c.gate = &gate{WithWatch: c.api}
		o := users.Options{Client: c.gate, Namespace: namespace, Cluster: "kaas"}
		var opened atomic.Pointer[broker.Broker]
		o.Report = func(pending []declare.Problem) { opened.Load().SetProblems("users", pending) }
		for _, change := range with {
			change(&o)
		}
		if os.Getenv("KAAS_VERBOSE") != "" {
			o.Logger = zerolog.New(os.Stderr)
		}
		network := memnet.New()
		loaded, err := config.Load(config.Input{Args: []string{
			"--listeners", "PLAINTEXT://10.0.0.1:9092", "--health-addr", "off",
			"--override", "authorizer.class.name=" + config.StandardAuthorizer, "--override", "super.users=User:ANONYMOUS",
		}})
		must.Succeed(c.t, err)
		pauses, resumes := make(chan struct{}), make(chan struct{})
		c.pause = func() func() {
			pauses <- struct{}{}
			synctest.Wait() // the Controller has ended
			return func() { resumes <- struct{}{} }
		}
		b, err := broker.Open(t.Context(), broker.Options{
			Config: loaded, Listen: network.Host("10.0.0.1").Listen,
			Elected: func(ctx context.Context, term declare.Term) {
				followInTurns(ctx, &o, switchableTerm{term, &c.unenforced, &c.revoked}, pauses, resumes)
			},
			WrapFS: func(inner vfs.FS) vfs.FS {
				return faultfs.NewFault(inner, func(op vfs.Op) error {
					if c.readOnly.Load() && op.Kind.Mutating() && strings.Contains(op.Name, "users.") {
						return syscall.EROFS
					}
					return nil
				})
			},
		})
		must.Succeed(c.t, err)
		c.broker = b
		opened.Store(b)
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- b.Run(ctx) }()
		dial := network.Host("10.0.0.2").Dial
		c.client, err = kgo.NewClient(kgo.SeedBrokers("10.0.0.1:9092"), kgo.Dialer(func(ctx context.Context, network, host string) (net.Conn, error) {
			return dial(ctx, network, host)
		}))
		must.Succeed(c.t, err)
		defer func() {
			c.client.Close()
			cancel()
			if err := <-ended; err != nil {
				t.Error(err)
			}
			time.Sleep(time.Minute) // lets abandoned connections end too
		}()
		time.Sleep(5 * time.Second)
		test(c)
	})
}

type switchableTerm struct {
	declare.Term

	unenforced *atomic.Bool
	revoked    *sync.Map
}

func (t switchableTerm) EnforcesACLs() bool { return !t.unenforced.Load() }

func (t switchableTerm) SetCertificateRevoked(ctx context.Context, name, subject string, revoked bool) error {
	t.revoked.Store(subject, revoked)
	return t.Term.SetCertificateRevoked(ctx, name, subject, revoked)
}

func followInTurns(ctx context.Context, o *users.Options, term declare.Term, pauses, resumes <-chan struct{}) {
	for ctx.Err() == nil {
		turn, end := context.WithCancel(ctx)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			users.New(*o).Run(turn, term)
		}()
		select {
		case <-pauses:
			end()
			<-ended
			<-resumes
		case <-ctx.Done():
			end()
			<-ended
		}
	}
}

// settle gives everything the time to become quiet.
func (c *cluster) settle() {
	time.Sleep(5 * time.Minute)
	synctest.Wait()
}

// apply makes a resource, as people do.
func (c *cluster) apply(name string, spec v1alpha1.KafkaUserSpec) {
	c.t.Helper()
	must.Succeed(c.t, c.api.Create(c.t.Context(), &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace}, Spec: spec}))
	c.settle()
}

func (c *cluster) delete(name string) {
	c.t.Helper()
	must.Succeed(c.t, c.api.Delete(c.t.Context(), c.api.Find(name)))
}

// condition returns one of a resource as "status reason: message".
func (c *cluster) condition(name, kind string) string {
	o := c.api.Find(name)
	if o == nil {
		return "no resource"
	}
	for _, condition := range o.Status.Conditions {
		if condition.Type == kind {
			return string(condition.Status) + " " + condition.Reason + ": " + condition.Message
		}
	}
	return "no condition"
}

// acls are the topics that rules of a principal name, as Kafka's tools see it.
func (c *cluster) acls(principal string) string {
	c.t.Helper()
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	request.Operation, request.PermissionType, request.Principal = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny, &principal
	response, err := request.RequestWith(c.t.Context(), c.client)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.ErrorCode))
	var names []string
	for _, row := range response.Resources {
		names = append(names, row.ResourceName)
	}
	return strings.Join(slices.Sorted(slices.Values(names)), " ")
}

// allow lets a principal read a topic, as Kafka's tools do.
func (c *cluster) allow(principal, topic string) {
	c.t.Helper()
	c.grant(principal, kmsg.ACLResourceTypeTopic, topic, kmsg.ACLOperationRead)
}

func (c *cluster) grant(principal string, kind kmsg.ACLResourceType, name string, operation kmsg.ACLOperation) {
	c.t.Helper()
	row := kmsg.NewCreateACLsRequestCreation()
	row.ResourceType, row.ResourceName, row.ResourcePatternType = kind, name, kmsg.ACLResourcePatternTypeLiteral
	row.Principal, row.Host, row.Operation, row.PermissionType = principal, "*", operation, kmsg.ACLPermissionTypeAllow
	request := kmsg.NewPtrCreateACLsRequest()
	request.Creations = append(request.Creations, row)
	response, err := request.RequestWith(c.t.Context(), c.client)
	must.Succeed(c.t, err)
	must.Succeed(c.t, kerr.ErrorForCode(response.Results[0].ErrorCode))
}
