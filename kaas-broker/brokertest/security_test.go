package brokertest_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

func as(user string) kgo.Opt {
	return kgo.SASL(scram.Auth{User: user, Pass: "secret"}.AsSha512Mechanism())
}

// describeTopic returns the error of one broker for a topic.
func describeTopic(t *testing.T, broker *brokertest.Broker, topic string, options ...kgo.Opt) error {
	t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	response, err := request.RequestWith(within(t), newClient(t, broker, options...).SeedBrokers()[0])
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].ErrorCode)
}

func TestAuthentication(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t, brokertest.Authentication())
	broker.CreateTopic("orders", 1, nil)
	broker.CreateUser("ada", "old")
	broker.CreateUser("ada", "secret")
	broker.Kill()
	broker.Start()
	for password, want := range map[string]error{"secret": nil, "old": kerr.SaslAuthenticationFailed} {
		for _, mechanism := range []sasl.Mechanism{
			scram.Auth{User: "ada", Pass: password}.AsSha512Mechanism(),
			scram.Auth{User: "ada", Pass: password}.AsSha256Mechanism(),
			plain.Auth{User: "ada", Pass: password}.AsMechanism(),
		} {
			if err := describeTopic(t, broker, "orders", kgo.SASL(mechanism)); !errors.Is(err, want) {
				t.Errorf("%s with the password %s: got %v, want %v", mechanism.Name(), password, err, want)
			}
		}
	}
	if describeTopic(t, broker, "orders") == nil {
		t.Error("a client without credentials is served")
	}
}

func TestACLsHoldOnEveryBrokerAtOnce(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	cluster := brokertest.StartCluster(t, 3, brokertest.Authorization(), brokertest.Config("super.users", "User:root"))
	cluster.CreateTopic("orders", 1, nil)
	for _, user := range []string{"ada", "bob", "root"} {
		cluster.CreateUser(user, "secret")
	}
	expect := func(user string, want error, brokers ...*brokertest.Broker) {
		t.Helper()
		for _, broker := range brokers {
			if err := describeTopic(t, broker, "orders", as(user)); !errors.Is(err, want) {
				t.Errorf("%s on broker %d: got %v, want %v", user, broker.ID(), err, want)
			}
		}
	}
	expect("ada", kerr.TopicAuthorizationFailed, cluster.Brokers()...)
	cluster.Allow("ada", brokertest.Topic("ord").Prefixed(), brokertest.Write)
	cluster.Allow("bob", brokertest.Topic("ord"), brokertest.Write)
	expect("ada", nil, cluster.Brokers()...)
	expect("bob", kerr.TopicAuthorizationFailed, cluster.Brokers()...)
	expect("root", nil, cluster.Brokers()...)
	produce(t, newClient(t, cluster, as("ada")), "orders", "one")

	cluster.Broker(1).Kill()
	cluster.Deny("ada", brokertest.Topic("orders"), brokertest.All)
	expect("ada", kerr.TopicAuthorizationFailed, cluster.Broker(2), cluster.Broker(3))
}

func TestResourcesAndOperationsOfACLs(t *testing.T) {
	t.Parallel()
	broker := brokertest.Start(t, brokertest.Authorization())
	broker.CreateUser("ada", "secret")
	broker.Allow("ada", brokertest.ClusterResource(), brokertest.Describe)
	broker.Allow("ada", brokertest.Group("billing"), brokertest.Read, brokertest.Delete)
	broker.Deny("*", brokertest.TransactionalID("shop"), brokertest.Write)

	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	request.Operation, request.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	response, err := request.RequestWith(within(t), newClient(t, broker, as("ada")))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range response.Resources {
		for _, acl := range r.ACLs {
			got = append(got, fmt.Sprint(acl.PermissionType, " ", acl.Principal, " ", acl.Operation, " ", r.ResourceType, " ", r.ResourceName))
		}
	}
	slices.Sort(got)
	want := []string{
		"ALLOW User:ada DELETE GROUP billing", "ALLOW User:ada DESCRIBE CLUSTER kafka-cluster",
		"ALLOW User:ada READ GROUP billing", "DENY User:* WRITE TRANSACTIONAL_ID shop",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
