package integration_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// inPair plays two brokers of one cluster in virtual time. The first is the active controller.
func inPair(t *testing.T, play func(c *testcluster.Cluster, brokers [2]*broker.Broker)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Brokers: 2})
		defer c.End()
		time.Sleep(20 * time.Second)
		first := c.Controller()
		play(c, [2]*broker.Broker{c.Process(first).Broker(), c.Process(3 - first).Broker()})
	})
}

// A broker that does not reach the volume any more, while another one does, is not ready, and says
// so while its file calls hang.
func TestBrokerWithoutItsVolumeIsNotReady(t *testing.T) {
	testtier.Change(t)
	inPair(t, func(c *testcluster.Cluster, brokers [2]*broker.Broker) {
		expectReady(t, brokers[0], "")
		expectReady(t, brokers[1], "")
		heal := c.Inject(c.Process(3 - c.Controller()).Mount(testcluster.Data).Hang)
		// The controller finds out when the other one shall take some of these.
		if err := brokers[0].CreateTopic(context.Background(), "orders", 4, nil); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
		expectReady(t, brokers[0], "")
		expectReady(t, brokers[1], "reassigned this broker's partitions")
		heal()
		time.Sleep(20 * time.Second)
		expectReady(t, brokers[1], "")
	})
}

// The partitions of a new topic are led by both brokers, and either one may be asked to make it.
func TestCreateTopicInACluster(t *testing.T) {
	inPair(t, func(_ *testcluster.Cluster, brokers [2]*broker.Broker) {
		for i, b := range brokers {
			if err := b.CreateTopic(context.Background(), fmt.Sprint("topic-", i), 4, nil); err != nil {
				t.Error(err)
			}
		}
	})
}

func expectReady(t *testing.T, b *broker.Broker, reason string) {
	t.Helper()
	err := b.Ready()
	if reason == "" && err != nil || reason != "" && (err == nil || !strings.Contains(err.Error(), reason)) {
		t.Errorf("ready: %v, want %q", err, reason)
	}
}
