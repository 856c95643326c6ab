package broker_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// A broker's own requests need no ACL on the controller, and a client's forwarded requests do.
func TestForwardedRequestsAreAuthorized(t *testing.T) {
	enableACLs := func(f *fixture) {
		f.overrides = []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
	}
	playCluster(t, 2, enableACLs, func(f *fixture) {
		_, others := f.roles()
		must.Succeed(f.t, others[0].CreateTopic(f.t.Context(), "own", 1, nil))

		response := f.request(others[0], &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: "forwarded", NumPartitions: 1, ReplicationFactor: 1},
		}})
		if code := response.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode; code != kerr.TopicAuthorizationFailed.Code {
			f.t.Errorf("a client without an ACL gets %v", kerr.ErrorForCode(code))
		}
	})
}

func TestReplacedControllerForwardsAnAutomaticCreation(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		former, others := f.roles()
		thaw := f.freeze(former)
		time.Sleep(20 * time.Second)
		if !former.parts.Cluster.IsController() {
			f.t.Error("the frozen broker knows that it was replaced")
		}
		for _, other := range others {
			f.mend(former, other)
		}
		time.AfterFunc(time.Millisecond, thaw)
		response := f.request(former, &kmsg.MetadataRequest{Version: 12, AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: new("new")}}})
		must.Succeed(f.t, kerr.ErrorForCode(response.(*kmsg.MetadataResponse).Topics[0].ErrorCode))
	})
}
