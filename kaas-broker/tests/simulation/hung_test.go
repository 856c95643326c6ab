package simulation

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// A volume that hangs and one that is slow hold up their own partitions only. The others take records
// as fast as before, and those of the volume that hung are taken once it answers.
func TestHungVolumeStopsNoOtherVolume(t *testing.T) { bubble.Play(t, 1, playHungVolume) }

func playHungVolume(t *testing.T, seed uint64) {
	const (
		hung  = "bulk"
		slow  = "premium"
		bound = 100 * time.Millisecond // the slowest file call takes 2 ms
	)
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
	defer r.cluster.End()
	time.Sleep(5 * time.Second) // new partitions avoid a volume that the controller has not opened yet
	if !r.createSteady() {
		return
	}
	time.Sleep(10 * time.Second) // until all partitions are where they stay
	a, err := r.cluster.Assignment()
	if err != nil {
		t.Fatal(err)
	}
	topic, _ := a.Named(steady)
	on := map[string]int{}
	var work sync.WaitGroup
	var mu sync.Mutex
	slowest := map[string]time.Duration{}
	ctx, stop := context.WithCancel(context.Background())
	for i := range topic.Partitions {
		volume := topic.Partitions[i].Location().Volume
		on[volume]++
		work.Go(func() {
			// One client each: a request that is about both would wait for the volume that hangs.
			client := r.client(firstProducer+i, kgo.DefaultProduceTopic(steady))
			defer client.Close()
			for ctx.Err() == nil {
				sent := time.Now()
				if err := client.ProduceSync(context.Background(), &kgo.Record{Partition: int32(i), Value: []byte("x")}).FirstErr(); err != nil {
					t.Errorf("partition %d on %s: %v", i, volume, err)
				}
				mu.Lock()
				slowest[volume] = max(slowest[volume], time.Since(sent))
				mu.Unlock()
				time.Sleep(50 * time.Millisecond)
			}
		})
	}
	time.Sleep(5 * time.Second)
	mu.Lock()
	clear(slowest) // the first records wait for connections
	mu.Unlock()
	var troubles sync.WaitGroup
	for _, trouble := range []Trouble{{Kind: HangVolume, Volume: hung}, {Kind: SlowVolume, Volume: slow}} {
		trouble.For = 30 * time.Second
		troubles.Go(func() { r.cluster.Happen(trouble) })
	}
	troubles.Wait()
	stop()
	r.await("records for the volume that hung", func(context.Context) { work.Wait() }, func() {})
	if on[hung] == 0 || on[slow] == 0 || len(on) < 3 {
		t.Errorf("the partitions lie on %v: this test shows nothing", on)
	}
	for volume, took := range slowest {
		if volume == hung && took < 20*time.Second || volume != hung && volume != slow && took > bound {
			t.Errorf("a record for volume %s took %v while %s hung and %s was slow", volume, took, hung, slow)
		}
	}
	t.Logf("partitions %v, slowest records %v", on, slowest)
}
