package cli_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func TestStatusBlamesOnlyTheBrokerThatIsDown(t *testing.T) {
	t.Parallel()
	cluster := brokertest.StartCluster(t, 2)
	controller, frozen := cluster.Controller(), cluster.Brokers()[0]
	if frozen == controller {
		frozen = cluster.Brokers()[1]
	}
	sh := clitest.NewShell(t, frozen.Addr()+","+controller.Addr())
	sh.Await("topics create orders -p 2 -r 2 --if-not-exists", 0)
	sh.Await("status", 0, "Partitions: 2")

	var delays []*brokertest.Interception
	for _, key := range []kmsg.Key{kmsg.Metadata, kmsg.DescribeQuorum, kmsg.DescribeCluster, kmsg.DescribeConfigs, kmsg.DescribeLogDirs} {
		delays = append(delays, frozen.Intercept(int16(key), -1, brokertest.Delay(time.Hour)))
	}
	// A slow machine needs a longer timeout to hear from the healthy broker.
	for _, timeout := range []string{"1s", "4s", "30s"} {
		line, want := "status --timeout "+timeout, []string{"does not answer at " + frozen.Addr(), "!at " + controller.Addr(), "!active controller", "!volumes"}
		if timeout == "30s" {
			sh.Await(line, 1, want...)
		} else if sh.Run(line).Matches(1, want) {
			break
		}
	}
	for _, delay := range delays {
		delay.Stop()
	}

	frozen.Stop()
	sh.Await("status --timeout 2s", 1, "is fenced", "!do not reach the controller", "!under-replicated")
}

func TestACLsWithoutAnAuthorizer(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("acls", 1, "describe ACLs: the brokers have no authorizer", "!rule")
	sh.Expect("acls create ada --allow 'read topic a'", 1, "no authorizer", "!rule")
}

func TestStatusAsksTheActiveController(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Await("status", 0)
	sh.Expect("status -o json", 0, `"lastHeartbeat"`)
}

func TestStatusAsksApacheKafkaWithStandardRequests(t *testing.T) {
	t.Parallel()
	var failing atomic.Bool
	wrap := func(api protocol.API) protocol.API {
		start := ignoreOperations(api).Start
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			request, is := r.Message.(*kmsg.DescribeLogDirsRequest)
			if !is || !failing.Load() {
				return start(ctx, r)
			}
			response := &kmsg.DescribeLogDirsResponse{Version: request.Version, ErrorCode: kerr.KafkaStorageError.Code}
			return func(context.Context) (protocol.Reply, error) { return protocol.Reply{Message: response}, nil }
		}
		return api
	}
	kafka, _ := serveWith(t, broker.Options{WrapAPI: wrap}, config.Input{})
	sh := clitest.NewShell(t, kafka.Addr("PLAINTEXT").String())
	sh.Await("status", 0, "broker-0 0 0 B", "No problems.")
	sh.Expect("status -o json", 0, `"lastHeartbeat"`)
	failing.Store(true)
	sh.Await("status", 1, "Problem:", "KAFKA_STORAGE_ERROR", "!No problems")
	sh.Expect("status -o json", 1, `"healthy": false`)
}
