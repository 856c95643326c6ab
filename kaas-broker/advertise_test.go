package broker_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Every broker learns a new address, that of the controller too, and no partition changes hands.
func TestAdvertiseInACluster(t *testing.T) {
	withThreeBrokers(t, func(t *testing.T, f *fixture) {
		if err := f.nodes[0].CreateTopic(t.Context(), "orders", 6, nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		before := f.nodes[0].member().Assignment()

		for _, n := range f.nodes {
			n.Advertise(map[string]broker.Address{n.parts.Config.Listeners[0].Name: {Host: fmt.Sprint("outside-", n.id()), Port: 443}})
		}
		time.Sleep(20 * time.Second)
		for _, n := range f.nodes {
			for _, b := range n.member().Assignment().Brokers {
				if got := b.Listeners[0]; got.Host != fmt.Sprint("outside-", b.ID) || got.Port != 443 {
					t.Errorf("broker %d sends clients of broker %d to %v", n.id(), b.ID, got)
				}
			}
		}

		for _, n := range f.nodes {
			n.Advertise(nil)
		}
		time.Sleep(20 * time.Second)
		after := f.nodes[0].member().Assignment()
		if !reflect.DeepEqual(before.Brokers, after.Brokers) {
			t.Errorf("the brokers were %v and are %v", before.Brokers, after.Brokers)
		}
		was, _ := before.Named("orders")
		if is, _ := after.Named("orders"); !reflect.DeepEqual(was.Partitions, is.Partitions) {
			t.Errorf("the partitions were %v and are %v", was.Partitions, is.Partitions)
		}
	})
}

// After a crash the assignment describes the dead process until the controller has written the next
// one. Meanwhile the new process is not ready, and sends no client to the old address.
func TestRestartAtAnotherAddress(t *testing.T) {
	playStarted(t, 1, nil, func(f *fixture) {
		t, crashed := f.t, f.nodes[0]
		time.Sleep(20 * time.Second)
		crashed.process.Kill()
		<-crashed.process.Ended()

		f.disturb(func(op vfs.Op) error {
			if !op.After && strings.Contains(op.Path, "assignment") {
				time.Sleep(100 * time.Millisecond)
			}
			return nil
		}, crashed)
		n := f.startAgain(crashed)
		want := n.process.IP
		if want == crashed.process.IP {
			t.Fatal("the address has not changed")
		}
		for deadline := time.Now().Add(time.Minute); n.Ready() != nil; time.Sleep(time.Millisecond) {
			if host, _ := n.parts.Cluster.View().Brokers()[0].Advertised("PLAINTEXT"); host != want {
				t.Fatalf("the broker sends its clients to %s, want %s", host, want)
			}
			if time.Now().After(deadline) {
				t.Fatal(n.Ready())
			}
		}
		if host := n.member().Assignment().Brokers[0].Listeners[0].Host; host != want {
			t.Errorf("the broker is ready while the assignment sends clients to %s, want %s", host, want)
		}
	})
}

func withOutsideListener(f *fixture) {
	f.adjust = func(_ *testcluster.Process, o *broker.Options) {
		o.OutsideListeners = map[string]func() string{"plaintext": nil}
	}
}

func TestBrokerLeadsOnlyWithItsOutsideAddress(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 2, withOutsideListener, func(f *fixture) {
		expectLeaders := func(want ...int32) {
			f.t.Helper()
			time.Sleep(time.Minute)
			topic, _ := f.nodes[0].member().Assignment().Named("orders")
			var leaders []int32
			for _, p := range topic.Partitions {
				leaders = append(leaders, p.Leader)
			}
			slices.Sort(leaders)
			if leaders = slices.Compact(leaders); !slices.Equal(leaders, want) {
				f.t.Errorf("the leaders are %v, want %v", leaders, want)
			}
		}
		expectLeaders(1, 2) // no other broker can lead
		f.nodes[0].Advertise(map[string]broker.Address{"plaintext": {Host: "outside-1", Port: 443}})
		expectLeaders(1)
		f.expectProblemWith("it has no outside address yet")
		f.nodes[1].Advertise(map[string]broker.Address{"plaintext": {Host: "outside-2", Port: 443}})
		expectLeaders(1, 2)
	})
}

// A Java client treats a certificate without the broker's name as a fatal authentication error.
func TestMetadataOmitsAStandbyWithoutItsOutsideAddress(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 2, withOutsideListener, func(f *fixture) {
		expectListed := func(want ...int32) {
			f.t.Helper()
			time.Sleep(time.Minute)
			for _, n := range f.nodes {
				metadata := f.request(n, &kmsg.MetadataRequest{Version: 12}).(*kmsg.MetadataResponse)
				var listed []int32
				for _, b := range metadata.Brokers {
					listed = append(listed, b.NodeID)
				}
				if !slices.Equal(listed, want) || !slices.Contains(want, metadata.ControllerID) {
					f.t.Errorf("broker %d lists %v with the controller %d, want %v", n.id(), listed, metadata.ControllerID, want)
				}
			}
		}
		expectListed(1, 2) // both lead, because no other broker can
		controller, others := f.roles()
		host, port := others[0].parts.Advertised.Lookup("plaintext")
		others[0].Advertise(map[string]broker.Address{"plaintext": {Host: host, Port: uint16(port)}})
		expectListed(others[0].id())

		client := f.client(others[0])
		defer client.Close()
		status, err := admin.New(client, time.Minute).Status(f.t.Context())
		want := fmt.Sprintf("broker %d lacks an outside address", controller.id())
		if err != nil || len(status.Brokers) != 2 || len(status.Problems) != 1 || !strings.HasPrefix(status.Problems[0], want) {
			f.t.Errorf("the status is %+v, %v", status, err)
		}

		controller.Advertise(map[string]broker.Address{"plaintext": {Host: "outside", Port: 443}})
		expectListed(1, 2)
	})
}
