package broker_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// disk delays all file calls of a broker, and holds them while there is a channel, until that is
// closed.
type disk struct {
	held atomic.Pointer[chan struct{}]
}

func (d *disk) call(op vfs.Op) error {
	if !op.After {
		time.Sleep(100 * time.Microsecond)
	}
	if held := d.held.Load(); held != nil {
		<-*held
	}
	return nil
}

// inPair plays two brokers of one cluster in virtual time.
func inPair(t *testing.T, play func(ctx context.Context, brokers [2]*broker.Broker, disks *[2]disk)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		network, server := memnet.New(), fileserver.New(fileserver.Policy{})
		var disks [2]disk
		var brokers [2]*broker.Broker
		ctx, stop := context.WithCancel(context.Background())
		var work sync.WaitGroup
		defer work.Wait()
		defer stop()
		for i := range brokers {
			ip := fmt.Sprint("10.0.0.", i+1)
			host, client := network.Host(ip), server.Client(ip)
			options := broker.Options{
				Config: load(t, "--listeners", "PLAINTEXT://"+ip+":9092", "--node-id", fmt.Sprint(i), "--health-addr", "off", "--data-dir", "/in-memory"),
				Memory: client.Process(ip), Listen: host.Listen, Dial: host.Dial,
				WrapFS: func(inner vfs.FS) vfs.FS { return vfs.NewFault(inner, disks[i].call) },
			}
			b, err := broker.Open(ctx, options)
			if err != nil {
				t.Fatal(err)
			}
			brokers[i] = b
			work.Go(func() { _ = b.Run(ctx) })
		}
		time.Sleep(20 * time.Second)
		play(ctx, brokers, &disks)
	})
}

// A broker that does not reach the volume any more, while another one does, is not ready, and says
// so while its file calls hang.
func TestBrokerWithoutItsVolumeIsNotReady(t *testing.T) {
	inPair(t, func(ctx context.Context, brokers [2]*broker.Broker, disks *[2]disk) {
		expectReady(t, brokers[0], "")
		expectReady(t, brokers[1], "")
		hang := make(chan struct{})
		disks[1].held.Store(&hang)
		// The controller finds out when the other one shall take some of these.
		if err := brokers[0].CreateTopic(ctx, "orders", 4, nil); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
		expectReady(t, brokers[0], "")
		expectReady(t, brokers[1], "reassigned this broker's partitions")
		disks[1].held.Store(nil)
		close(hang)
		time.Sleep(20 * time.Second)
		expectReady(t, brokers[1], "")
	})
}

// The partitions of a new topic are led by both brokers, and either one may be asked to make it.
func TestCreateTopicInACluster(t *testing.T) {
	inPair(t, func(ctx context.Context, brokers [2]*broker.Broker, _ *[2]disk) {
		for i, b := range brokers {
			if err := b.CreateTopic(ctx, fmt.Sprint("topic-", i), 4, nil); err != nil {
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
