package coordinator_test

import (
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

func TestZeroOptions(t *testing.T) {
	type options struct {
		coordinator.Options
		Consumer consumer.Settings
		Share    share.Settings
	}
	eachField(t, func(t *testing.T, field string, leaveOut func(*options)) {
		synctest.Test(t, func(t *testing.T) {
			o := options{
				Consumer: consumer.Settings{SessionTimeout: time.Minute, HeartbeatInterval: time.Second},
				Share:    share.Settings{SessionTimeout: time.Minute, HeartbeatInterval: time.Second},
			}
			o.Options, _ = withShares()
			o.Groups, o.ProducerIDs, o.Delivery = group.DefaultConfig(), &producerIDs{}, newParticipants()
			o.Offsets = coordinator.OffsetConfig{Retention: time.Hour, CheckInterval: time.Minute, MaxMetadata: 10, CommitTimeout: time.Second}
			o.Transactions = coordinator.TransactionOptions{
				MaxTimeout: time.Hour, ReapInterval: time.Minute, IDExpiry: time.Hour, IDReapInterval: time.Minute, ProducerExpiry: time.Hour,
			}
			o.Consumers.Settings = func(string) consumer.Settings { return o.Consumer }
			o.Shares.Settings = func(string) share.Settings { return o.Share }
			leaveOut(&o)
			p := start(t, prepared(t), o.Options, "classic", "consumers", "g", "tx")
			must.Succeed(t, p.commitAs("classic", p.lone("classic", ""), commitOf("t", 0, 42)))
			if o.Features != nil {
				expectMembersToStay(t, p)
			}
			if _, err := p.InitProducerID(t.Context(), "tx", newProducerInit()); (err == nil) != (o.ProducerIDs != nil) {
				t.Errorf("register a producer: %v", err)
			}
			time.Sleep(11 * time.Minute)
			if got := p.fetch("classic", at("t", 0)).Offset; got != 42 {
				t.Errorf("offset %d", got)
			}
		})
	})
}

// expectMembersToStay joins a consumer group and a share group, and sends heartbeats as told.
func expectMembersToStay(t *testing.T, p *process) {
	t.Helper()
	member := reader{group: "consumers", id: "a"}
	var shareEpoch int32
	for range 2 {
		result, err := p.ConsumerHeartbeat(t.Context(), member.group, member.heartbeat())
		must.Succeed(t, err)
		shared, err := p.shareBeat("a", shareEpoch, "t")
		must.Succeed(t, err)
		if result.Interval <= 0 || shared.Interval <= 0 {
			t.Fatalf("heartbeat intervals %v and %v", result.Interval, shared.Interval)
		}
		member.epoch, shareEpoch = result.Epoch, shared.Epoch
		time.Sleep(max(result.Interval, shared.Interval))
	}
}

func TestRunNeedsASource(t *testing.T) {
	if err := coordinator.New(coordinator.Options{}).Run(t.Context()); err == nil {
		t.Error("a coordinator runs without a source")
	}
}

func TestCommitWithAZeroFieldIsKeptOrRefused(t *testing.T) {
	type options struct {
		Request coordinator.CommitRequest
		Offset  coordinator.CommitOffset
	}
	refused := []string{"Request", "Request.Identity", "Request.Identity.Generation"}
	eachField(t, func(t *testing.T, field string, leaveOut func(*options)) {
		synctest.Test(t, func(t *testing.T) {
			o := options{coordinator.CommitRequest{Identity: standalone(), Retention: -1}, commitOf("t", 1, 42)}
			leaveOut(&o)
			o.Request.Offsets = []coordinator.CommitOffset{o.Offset}
			p := start(t, prepared(t), coordinator.Options{}, "g")
			if _, err := p.Commit(t.Context(), "g", o.Request); (err != nil) != slices.Contains(refused, field) {
				t.Fatalf("commit: %v", err)
			} else if err != nil {
				return
			}
			time.Sleep(11 * time.Minute)
			if got := p.fetch("g", o.Offset.Partition).Offset; got != o.Offset.Offset {
				t.Errorf("offset %d, want %d", got, o.Offset.Offset)
			}
		})
	})
}

func TestStandaloneCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := coordinator.StandaloneCommit(map[offset.Partition]int64{at("b", 0): 3, at("a", 1): 2, at("a", 0): 1})
		p := start(t, prepared(t), coordinator.Options{}, "g")
		_, err := p.Commit(t.Context(), "g", r)
		must.Succeed(t, err)
		time.Sleep(11 * time.Minute)
		for i, o := range r.Offsets {
			if got := p.fetch("g", o.Partition); got.Offset != int64(i+1) || got.LeaderEpoch != -1 {
				t.Errorf("%v: %+v", o.Partition, got)
			}
		}
	})
}

// eachField runs test for each exported field of T, including nested ones, and once for none.
// leaveOut sets that field to its zero value.
func eachField[T any](t *testing.T, test func(t *testing.T, field string, leaveOut func(*T))) {
	t.Run("complete", func(t *testing.T) { test(t, "", func(*T) {}) })
	var visit func(prefix string, parent []int, of reflect.Type)
	visit = func(prefix string, parent []int, of reflect.Type) {
		for f := range of.Fields() {
			if !f.IsExported() {
				continue
			}
			name, index := prefix+f.Name, slices.Concat(parent, f.Index)
			t.Run(name, func(t *testing.T) {
				test(t, name, func(o *T) { reflect.ValueOf(o).Elem().FieldByIndex(index).SetZero() })
			})
			if f.Type.Kind() == reflect.Struct {
				visit(name+".", index, f.Type)
			}
		}
	}
	visit("", nil, reflect.TypeFor[T]())
}
