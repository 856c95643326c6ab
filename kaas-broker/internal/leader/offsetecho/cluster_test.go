package offsetecho_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster/clustertest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	topic = "__consumer_offsets"
	on    = "kaas.offsets.topic.enable=true"
)

type site struct{ *clustertest.Site }

func play(t *testing.T, o testcluster.Options, test func(s site)) {
	t.Helper()
	o.Single = o.Brokers == 1
	clustertest.Play(t, o, func(s *clustertest.Site) {
		s.Kaas("topics create orders --partitions=2")
		test(site{s})
	})
}

func (s site) commit(group string, partition int32, at int64) {
	s.T.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset("orders", partition, at, -1)
	must.Succeed(s.T, kadm.NewClient(s.NewClient()).CommitAllOffsets(s.T.Context(), group, offsets))
}

// expect compares the last record of each key. An offset has the key GROUP/PARTITION, and a removal
// the value -1.
func (s site) expect(want map[string]int64) {
	s.T.Helper()
	time.Sleep(3 * time.Second)
	got := map[string]int64{}
	for _, r := range s.Read(topic) {
		var group kmsg.GroupMetadataKey
		var key kmsg.OffsetCommitKey
		value := kmsg.OffsetCommitValue{Offset: -1}
		if r.Value != nil {
			must.Succeed(s.T, value.ReadFrom(r.Value))
		}
		if binary.BigEndian.Uint16(r.Key) == 2 {
			must.Succeed(s.T, group.ReadFrom(r.Key))
			got[group.Group] = value.Offset
		} else {
			must.Succeed(s.T, key.ReadFrom(r.Key))
			got[fmt.Sprint(key.Group, "/", key.Partition)] = value.Offset
		}
	}
	if !maps.Equal(got, want) {
		s.T.Fatalf("the topic has %v, want %v", got, want)
	}
}

func TestCommitsAndRemovalsAreEchoed(t *testing.T) {
	play(t, testcluster.Options{Brokers: 3, Settings: []string{on}}, func(s site) {
		s.commit("billing", 0, 1)
		s.commit("billing", 0, 2)
		s.commit("billing", 1, 3)
		s.commit("audit", 0, 4)
		s.expect(map[string]int64{"billing/0": 2, "billing/1": 3, "audit/0": 4})

		admin := kadm.NewClient(s.NewClient())
		_, err := admin.DeleteOffsets(s.T.Context(), "billing", kadm.TopicsSet{"orders": {1: {}}})
		must.Succeed(s.T, err)
		s.Kaas("groups delete audit")
		s.expect(map[string]int64{"billing/0": 2, "billing/1": -1, "audit/0": -1, "audit": -1})

		s.commit("billing", 0, 5) // and its coordinator dies before the echo
		s.Process(int(admin.FindGroupCoordinators(s.T.Context(), "billing")["billing"].NodeID)).Kill()
		time.Sleep(20 * time.Second)
		s.expect(map[string]int64{"billing/0": 5, "billing/1": -1, "audit/0": -1, "audit": -1})
	})
}

func TestTransactionsAreEchoedAfterTheirCommit(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Settings: []string{on}}, func(s site) {
		session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(s.Bootstrap()...), kgo.Dialer(s.Client(1)), kgo.DisableClientMetrics(),
			kgo.TransactionalID("copier"), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
		must.Succeed(s.T, err)
		defer session.Close()
		s.Kaas("produce --topic=orders --partition=0 a b")
		for end, want := range []map[string]int64{{}, {"billing/0": 2}} {
			must.Succeed(s.T, session.Begin())
			must.Succeed(s.T, session.PollFetches(s.T.Context()).Err())
			_, err := session.End(s.T.Context(), end == 1)
			must.Succeed(s.T, err)
			s.expect(want)
		}
	})
}

func TestTopicIsTheBrokers(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Settings: []string{on, "kaas.topic.soft.delete.ms=3600000"}}, func(s site) {
		s.commit("billing", 0, 1)
		for _, line := range []string{"produce --timeout=5s --topic=" + topic + " a", "topics clone " + topic + " copy"} {
			if output, succeeded := s.Try(line); succeeded {
				t.Errorf("kaas %s: %s", line, output)
			}
		}
		_, err := kadm.NewClient(s.NewClient()).DeleteTopic(s.T.Context(), topic)
		must.Succeed(s.T, err)
		s.expect(map[string]int64{"billing/0": 1})
	})
}

func TestCommitsGoOnWhileTheTopicFails(t *testing.T) {
	play(t, testcluster.Options{Brokers: 1, Volumes: []string{"bulk"}, Settings: []string{on}}, func(s site) {
		s.Kaas("volumes move " + topic + " bulk")
		heal := s.Inject(s.Process(1).Mount("bulk").FailCalls(syscall.ENOSPC, func(op vfs.Op) bool { return op.Kind == vfs.OpWriteAt || op.Kind == vfs.OpWriteVec }))
		for at := range int64(5) {
			s.commit("billing", 0, at)
			time.Sleep(2 * time.Second)
		}
		s.Expect("status", "offsets cannot be copied")
		heal()
		time.Sleep(30 * time.Second)
		s.expect(map[string]int64{"billing/0": 4})
		if records := s.Read(topic); len(records) > 2 { // the first write may have been repeated
			t.Errorf("%d values were queued", len(records))
		}
	})
}

// hints counts the log lines that name the setting.
type hints struct{ atomic.Int32 }

func (h *hints) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(on)) {
		h.Add(1)
	}
	return len(line), nil
}

func TestSwitchingOffDeletesTheTopic(t *testing.T) {
	var logged hints
	starts := 0
	o := testcluster.Options{Brokers: 1, Adjust: func(_ *testcluster.Process, o *broker.Options) {
		starts++
		c := *o.Config
		c.Groups.OffsetsTopic = starts == 1
		o.Config, o.Logger = &c, zerolog.New(&logged)
	}}
	play(t, o, func(s site) {
		restart := func() {
			must.Succeed(s.T, s.Process(1).Stop())
			s.Revive()
			time.Sleep(10 * time.Second)
		}
		exists := func() bool { return strings.Contains(s.Kaas("topics list --internal"), topic) }
		s.commit("billing", 0, 1)
		s.expect(map[string]int64{"billing/0": 1})
		if restart(); exists() {
			t.Error("the topic outlives its setting")
		}
		s.Expect("groups describe billing", "orders 0 1")
		s.Read(topic)
		if s.Read(topic); logged.Load() != 1 {
			t.Errorf("%d log lines name the setting", logged.Load())
		}
		s.Kaas("topics create " + topic)
		if restart(); !exists() {
			t.Error("a client's topic was deleted")
		}
	})
}

func TestTopicStaysWhileBrokersDisagree(t *testing.T) {
	var changed sync.Map // *config.Config by node
	o := testcluster.Options{Brokers: 2, Settings: []string{on}, Adjust: func(p *testcluster.Process, o *broker.Options) {
		if c, found := changed.Load(p.Node); found {
			o.Config = c.(*config.Config)
		}
	}}
	play(t, o, func(s site) {
		restart := func(node int, setting bool) {
			p := s.Process(node)
			c, err := config.Load(config.Input{Args: append(s.Flags(node, p.IP), "--override", fmt.Sprint("kaas.offsets.topic.enable=", setting))})
			must.Succeed(s.T, err)
			changed.Store(node, c)
			must.Succeed(s.T, p.Stop())
			time.Sleep(time.Minute)
			s.Revive()
			time.Sleep(90 * time.Second)
		}
		exists := func() bool { return strings.Contains(s.Kaas("topics list --internal"), topic) }
		first := s.Controller()
		restart(3-first, false)
		if restart(first, true); s.Controller() == first || !exists() {
			t.Fatalf("broker %d is the active controller, and the topic exists: %t", s.Controller(), exists())
		}
		if restart(first, false); exists() {
			t.Error("the topic outlives its setting")
		}
	})
}
