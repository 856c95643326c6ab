package integration_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestAuthorizerIsOn(t *testing.T) {
	for _, c := range []struct {
		name     string
		settings []string
		want     int16
	}{
		{"without an authorizer", nil, 0},
		{"without rules", []string{"authorizer.class.name=" + config.StandardAuthorizer}, kerr.TopicAuthorizationFailed.Code},
		{"as super user", []string{"authorizer.class.name=" + config.StandardAuthorizer, "super.users=User:ada;User:ANONYMOUS"}, 0},
		{"while there are no rules", []string{"authorizer.class.name=" + config.StandardAuthorizer, "allow.everyone.if.no.acl.found=true"}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			arguments := []string{"--health-addr", "off"}
			for _, setting := range c.settings {
				arguments = append(arguments, "--override", setting)
			}
			b := open(t, broker.Options{Config: load(t, arguments...)})
			serve(t, b)
			request := kmsg.NewPtrCreateTopicsRequest()
			topic := kmsg.NewCreateTopicsRequestTopic()
			topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "orders", 1, 1
			request.Topics = []kmsg.CreateTopicsRequestTopic{topic}
			response, err := request.RequestWith(within(t), newClient(t, b))
			if err != nil {
				t.Fatal(err)
			}
			if got := response.Topics[0].ErrorCode; got != c.want {
				t.Errorf("got %v, want %v", kerr.ErrorForCode(got), kerr.ErrorForCode(c.want))
			}
		})
	}
}
