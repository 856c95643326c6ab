package api_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// What can hang for the faulty partitions of a run.
const (
	hangingServer   = "file server"
	hangingFile     = "file"
	hangingStore    = "remote store"
	hangingTakeover = "takeover"
	hangingCheck    = "claim check"
)

// The bounds of the rule, in virtual time.
const (
	delayPerFault = 700 * time.Millisecond // for each faulty partition
	delayPerClose = 6 * time.Second        // for each connection that the broker closes
	longestPoll   = 3 * time.Second        // beyond the maximum wait of the request
)

// The rule: whatever hangs, a consumer gets each record of its healthy partitions within a bound, and
// each of its requests ends. KAAS_SEED selects one schedule.
func TestHealthyPartitionsAreServedWhateverHangs(t *testing.T) {
	first, count := uint64(0), uint64(12)
	if seed, err := strconv.ParseUint(os.Getenv("KAAS_SEED"), 10, 64); err == nil {
		first, count = seed, 1
	} else if testtier.Long() {
		count = 300
	}
	for _, key := range []kmsg.Key{kmsg.Fetch, kmsg.ShareFetch} {
		for _, fault := range []string{hangingServer, hangingFile, hangingStore, hangingTakeover, hangingCheck} {
			for seed := first; seed < first+count; seed++ {
				t.Run(fmt.Sprintf("%s/%s/seed %d", key.Name(), fault, seed), func(t *testing.T) {
					r := &hangRun{key: key, fault: fault, random: rand.New(rand.NewPCG(seed, 62)), unread: map[string]time.Time{}}
					withQueue(t, r.play, r.mount)
				})
			}
		}
	}
}

// hangRun is one consumer of a topic with healthy and faulty partitions, on a real connection.
type hangRun struct {
	api.Partitions
	*queueBench

	key    kmsg.Key
	fault  string
	random *rand.Rand
	topic  *catalog.Topic
	faulty []bool

	began   atomic.Pointer[time.Time] // of the fault
	spared  atomic.Int32              // calls that still return, so that any of them can be the first to hang
	resumed chan struct{}

	mu     sync.Mutex
	unread map[string]time.Time // when each record of a healthy partition became readable
}

func (r *hangRun) hangs(fault, partition string) bool {
	index, err := strconv.Atoi(partition)
	return r.began.Load() != nil && fault == r.fault && err == nil && r.faulty[index]
}

func (r *hangRun) mount(s *setup) {
	r.resumed = make(chan struct{})
	block := func(hangs bool) error {
		if hangs && r.spared.Add(-1) < 0 {
			<-r.resumed
		}
		return nil
	}
	s.fs = faultfs.NewFault(s.fs, func(op vfs.Op) error {
		partition := path.Base(op.Path)
		return block(!op.After && (r.hangs(hangingServer, partition) ||
			op.Kind == vfs.OpReadAt && strings.HasSuffix(op.Name, ".log") && r.hangs(hangingFile, partition) ||
			op.Kind == vfs.OpCheck && r.hangs(hangingCheck, partition)))
	})
	s.remote = storage.RemoteOptions{TaskInterval: -1, Store: remotetest.NewFault(remote.NewFS(vfs.NewMem(0)),
		func(_ context.Context, op remotetest.Op) error {
			return block(r.hangs(hangingStore, path.Base(path.Dir(op.Key))))
		})}
	s.wrap = func(_ *setup, p api.Partitions) api.Partitions {
		r.Partitions = p
		return r
	}
}

func (r *hangRun) Partition(topic *catalog.Topic, index int32) (*storage.Partition, error) {
	if r.hangs(hangingTakeover, fmt.Sprint(index)) {
		return nil, &ownership.TakeoverError{Since: *r.began.Load()}
	}
	return r.Partitions.Partition(topic, index)
}

func (r *hangRun) Await(ctx context.Context, topic *catalog.Topic, index int32) (*storage.Partition, error) {
	if r.hangs(hangingTakeover, fmt.Sprint(index)) {
		<-ctx.Done()
	}
	return r.Partition(topic, index)
}

func (r *hangRun) play(q *queueBench) {
	r.queueBench, r.faulty = q, make([]bool, 2+r.random.IntN(4))
	r.topic = q.topic("t", int32(len(r.faulty)))
	order := r.random.Perm(len(r.faulty))
	faults := 1 + r.random.IntN(len(order)-1)
	for _, index := range order[:faults] {
		r.faulty[index] = true
	}
	r.writeBacklog()
	r.spared.Store(r.random.Int32N(6))
	r.began.Store(new(time.Now()))
	defer close(r.resumed)
	for value := range r.unread {
		r.unread[value] = time.Now()
	}
	const duration = 8 * time.Second
	for _, index := range order[faults:] {
		for range 2 {
			time.AfterFunc(time.Duration(r.random.Int64N(int64(duration))), func() { r.produce(index) })
		}
	}
	r.consume(duration, faults)
}

// writeBacklog leaves records in the remote store, in closed files and just written.
func (r *hangRun) writeBacklog() {
	for index, faulty := range r.faulty {
		if faulty && r.fault == hangingStore || r.random.IntN(4) == 0 {
			p := r.partition(r.topic, int32(index))
			c := p.Config()
			c.SegmentBytes, c.RetentionAge, c.Remote.Enabled, c.Remote.LocalRetentionBytes = 14, -1, true, 0
			p.SetConfig(c)
			for range 2 {
				r.produce(index)
				must.Succeed(r.t, p.Tier(r.t.Context()))
			}
			if synctest.Wait(); p.Tiers().LocalStart == 0 {
				r.t.Fatal("no record is only in the remote store")
			}
		} else if r.random.IntN(3) > 0 {
			r.produce(index)
		}
	}
	time.Sleep(20 * time.Second)
	for index := range r.faulty {
		if r.random.IntN(2) == 0 {
			r.produce(index)
		}
	}
}

func (r *hangRun) produce(index int) {
	r.mu.Lock()
	value := fmt.Sprintf("%d at %s", index, time.Now().Format(time.StampNano))
	for _, taken := r.unread[value]; taken; _, taken = r.unread[value] {
		value += "+"
	}
	if !r.faulty[index] {
		r.unread[value] = time.Now()
	}
	r.mu.Unlock()
	r.write("t", int32(index), value)
}

// consume polls until the writes have ended and all are read. The consumer's own pauses do not count.
func (r *hangRun) consume(duration time.Duration, faults int) {
	c := r.newConsumer()
	var pauses []time.Time
	pause := []time.Duration{0, 0, 1200 * time.Millisecond}[r.random.IntN(3)]
	for unread := true; unread || time.Since(*r.began.Load()) <= duration; {
		got := c.poll()
		if c.closed > faults || c.closed > 0 && r.fault != hangingServer && r.fault != hangingFile {
			r.t.Fatalf("%d connections were closed for %d faulty partitions", c.closed, faults)
		}
		bound := time.Duration(faults)*delayPerFault + time.Duration(c.closed)*delayPerClose
		r.mu.Lock()
		for value, since := range r.unread {
			before, _ := slices.BinarySearchFunc(pauses, since, time.Time.Compare)
			if waited := time.Since(since) - time.Duration(len(pauses)-before)*pause; waited > bound {
				r.t.Errorf("faulty partitions %v: record %q has waited for %v, want at most %v", r.faulty, value, waited, bound)
			}
			if slices.Contains(got, value) {
				delete(r.unread, value)
			}
		}
		unread = len(r.unread) > 0
		r.mu.Unlock()
		switch {
		case r.t.Failed():
			r.t.FailNow()
		case len(got) == 0:
			time.Sleep(100 * time.Millisecond)
		default:
			time.Sleep(pause)
			pauses = append(pauses, time.Now())
		}
	}
}

// hangConsumer reconnects when the broker closes its connection.
type hangConsumer struct {
	*hangRun

	dial              func() net.Conn
	socket            net.Conn
	closed            int
	maxWait, maxBytes int32
	wanted            []kmsg.FetchRequestTopicPartition
	shareEpoch        int32
}

func (r *hangRun) newConsumer() *hangConsumer {
	const address = "10.0.0.1:9092"
	host := memnet.New().Host("10.0.0.1")
	row := r.rows[r.key.Int16()]
	row.MaxVersion = func() int16 { return r.key.Request().MaxVersion() }
	server, err := protocol.New(protocol.Config{
		Listeners: []protocol.Listener{{Name: listenerName, Address: address, Open: host.Listen}},
		APIs:      []protocol.API{row},
	})
	must.Succeed(r.t, err)
	must.Succeed(r.t, server.Listen())
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(r.t.Context()) })
	r.t.Cleanup(serving.Wait)
	c := &hangConsumer{hangRun: r, maxWait: []int32{0, 50, 500, 5000}[r.random.IntN(4)], maxBytes: []int32{1, 1 << 20}[r.random.IntN(2)]}
	c.dial = func() net.Conn {
		socket, err := host.Dial(r.t.Context(), "tcp", address)
		must.Succeed(r.t, err)
		return socket
	}
	c.socket = c.dial()
	for index, faulty := range r.faulty {
		wanted := fetchRequest(12, r.topic, int32(index), 0).Topics[0].Partitions[0]
		if faulty && r.random.IntN(4) == 0 {
			wanted.CurrentLeaderEpoch = 1 << 30 // only a confirmed leader may refuse it
		}
		c.wanted = append(c.wanted, wanted)
	}
	return c
}

// poll returns the values of one response.
func (c *hangConsumer) poll() (got []string) {
	if c.key == kmsg.ShareFetch {
		request := c.worker(fmt.Sprint("w", c.closed)).ShareFetchRequest
		request.MaxWaitMillis, request.MaxBytes, request.ShareSessionEpoch = c.maxWait, c.maxBytes, c.shareEpoch
		request.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: c.topic.ID}}
		for _, wanted := range c.wanted {
			request.Topics[0].Partitions = append(request.Topics[0].Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: wanted.Partition})
		}
		c.shareEpoch++
		for _, topic := range c.exchange(&request).(*kmsg.ShareFetchResponse).Topics {
			for _, p := range topic.Partitions {
				got = append(got, values(c.t, p.Records)...)
			}
		}
		return got
	}
	request := fetchRequest(12, c.topic, 0, 0)
	request.MaxWaitMillis, request.MaxBytes, request.Topics[0].Partitions = c.maxWait, c.maxBytes, c.wanted
	for _, topic := range c.exchange(request).(*kmsg.FetchResponse).Topics {
		for i, p := range topic.Partitions {
			if p.ErrorCode == 0 && p.HighWatermark < 0 {
				c.t.Errorf("partition %d has neither an error nor a high watermark", i)
			}
			fetched := values(c.t, p.RecordBatches)
			c.wanted[i].FetchOffset += int64(len(fetched))
			got = append(got, fetched...)
		}
	}
	return got
}

// exchange returns an empty response if the broker has closed the connection.
func (c *hangConsumer) exchange(request kmsg.Request) kmsg.Response {
	response, began := request.ResponseKind(), time.Now()
	limit := time.Duration(c.maxWait)*time.Millisecond + longestPoll
	must.Succeed(c.t, c.socket.SetReadDeadline(began.Add(limit+delayPerClose)))
	_, err := c.socket.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1))
	must.Succeed(c.t, err)
	var frame []byte
	size, err := codec.ReadFrameSize(c.socket, 1<<20)
	if err == nil {
		frame, err = codec.ReadFrameBody(c.socket, nil, size)
	}
	switch {
	case os.IsTimeout(err), err == nil && time.Since(began) > limit:
		c.t.Fatalf("faulty partitions %v: a request took %v: %v", c.faulty, time.Since(began), err)
	case err != nil:
		c.socket, c.closed, c.shareEpoch = c.dial(), c.closed+1, 0
	default:
		must.Succeed(c.t, response.ReadFrom(frame[5:]))
	}
	return response
}
