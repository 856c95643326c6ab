package overload

import (
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// addProducers has so many idempotent producers write one batch each to a partition.
func addProducers(t *testing.T, p *pods, partition int32, count int) {
	t.Helper()
	const pipelined = 50
	conn := dial(t, p.Bootstrap())
	for first := 0; first < count; first += pipelined {
		var request *kmsg.ProduceRequest
		for id := range pipelined {
			builder := batch.NewBuilder()
			builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = int64(first+id), 0, 0
			request = produceZeros(t, builder, 1, topic, partition)
			_, err := conn.Write(rawconn.Encode(request, "producer", 1))
			must.Succeed(t, err)
		}
		for range pipelined {
			frame, err := conn.Receive(clientTimeout)
			must.Succeed(t, err)
			response := &kmsg.ProduceResponse{Version: request.Version}
			_, err = rawconn.Decode(frame, response)
			must.Succeed(t, err)
			must.Succeed(t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
		}
	}
}

// The CPU time is only logged, because it depends on the machine's other work.
func TestTenTimesTheClientsTakeTenTimesTheMemory(t *testing.T) {
	testtier.Nightly(t)
	const factor, tolerance = 10, 1.2 // maps grow in steps
	for name, kind := range map[string]struct {
		usual int
		add   func(t *testing.T, p *pods, count int)
	}{
		"connections": {400, func(t *testing.T, p *pods, count int) {
			for range count {
				_, err := dial(t, p.Bootstrap()).Call(&kmsg.MetadataRequest{Version: 4}, clientTimeout)
				must.Succeed(t, err)
			}
		}},
		"groups": {200, func(t *testing.T, p *pods, count int) {
			for i := range count {
				must.Succeed(t, joinGroup(p.Bootstrap(), i))
			}
		}},
		"producers": {10_000, func(t *testing.T, p *pods, count int) { addProducers(t, p, 0, count) }},
		"partitions": {200, func(t *testing.T, p *pods, count int) {
			const ofTopic = 100
			for i := range count / ofTopic {
				must.Succeed(t, createTopic(p.Bootstrap(), "topic-"+strconv.Itoa(i), ofTopic))
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			measure := func(count int) (heap int64, cpu time.Duration) {
				p := startPods(t, 1, 2048*mib, noRebalanceDelay)
				broker := p.Brokers[0]
				defer broker.Kill(t)
				p.createWide(t, 1)
				heap, cpu = broker.Usage(t).Heap, broker.CPUTime(t)
				kind.add(t, p, count)
				cpu = broker.CPUTime(t) - cpu
				return broker.Usage(t).Heap - heap, cpu
			}
			heap, cpu := measure(kind.usual)
			moreHeap, moreCPU := measure(factor * kind.usual)
			t.Logf("%d: %d KiB and %v; %d: %d KiB and %v", kind.usual, heap>>10, cpu, factor*kind.usual, moreHeap>>10, moreCPU)
			if float64(moreHeap) > tolerance*factor*float64(heap) {
				t.Error("the heap has grown faster than the input")
			}
		})
	}
}
