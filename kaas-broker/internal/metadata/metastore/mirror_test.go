package metastore_test

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const mirror = "old"

func withMirror(o *metastore.Options) {
	o.EnforceGuards, o.HasMirror = true, func(name string) bool { return name == mirror }
}

func sourceTopic(name string) metastore.MirrorTopic {
	return metastore.MirrorTopic{Name: name, Partitions: 1, SourceID: uuid.UUID{1}, SourceEpoch: 7, Config: map[string]string{"retention.ms": "1000"}}
}

func (p *process) follow(t *testing.T, m metastore.MirrorTopic) error {
	return p.CreateMirrored(t.Context(), mirror, []metastore.MirrorTopic{m})[0].Err
}

func (p *process) update(t *testing.T, m metastore.MirrorTopic) error {
	return p.UpdateMirrored(t.Context(), mirror, []metastore.MirrorTopic{m})[0]
}

// promotePartition acts as the leader of a partition, which must follow.
func (p *process) promotePartition(t *testing.T, topic *catalog.Topic, partition int32) {
	t.Helper()
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(t, err)
	defer engine.Close()
	dir, err := topicdir.OpenPartition(p.volume, topicdir.Topic{Name: topic.Name, ID: topic.ID}, partition, 0)
	must.Succeed(t, err)
	led, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: p.volume, Config: storage.DefaultConfig()})
	must.Succeed(t, err)
	if !led.Following() {
		t.Errorf("%s-%d does not follow", topic.Name, partition)
	}
	must.Succeed(t, led.Promote(t.Context()))
}

func expectRefusal(t *testing.T, err, want error, text string) {
	t.Helper()
	if !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %q with %q", err, want, text)
	}
}

func TestMirrorTopicFollowsItsSource(t *testing.T) {
	p, source := start(t, vfs.NewMem(0), withMirror), sourceTopic("orders")
	must.Succeed(t, p.follow(t, source))
	must.Succeed(t, p.set("orders", "flush.messages", "1"))
	source.Partitions, source.SourceEpoch = 2, 5000
	source.Config = map[string]string{"cleanup.policy": "compact", "flush.ms": "5"}
	must.Succeed(t, p.update(t, source))

	topic := p.topic(t, "orders")
	if want := map[string]string{"cleanup.policy": "compact", "flush.messages": "1"}; !maps.Equal(topic.Overrides, want) {
		t.Errorf("settings %v, want %v", topic.Overrides, want)
	}
	for partition, sourceEpoch := range map[int32]storage.Epoch{0: 7, 1: 5000} {
		if epoch := p.lead(t, topic, partition); epoch <= sourceEpoch+1<<20 {
			t.Errorf("partition %d has leader epoch %d", partition, epoch)
		}
		p.promotePartition(t, topic, partition)
	}

	before := p.assignments.Current()
	must.Succeed(t, p.update(t, source))
	source.Partitions, source.SourceID = 3, uuid.UUID{2}
	expectRefusal(t, p.update(t, source), metastore.ErrNotMirrored, "orders")
	expectRefusal(t, p.follow(t, source), metastore.ErrTopicExists, "orders")
	expectRefusal(t, p.CreateMirrored(t.Context(), "gone", []metastore.MirrorTopic{sourceTopic("bills")})[0].Err, metastore.ErrNotMirrored, "gone")
	if p.assignments.Current() != before {
		t.Error("a repeat or a refusal changed the assignment")
	}
}

func TestMutualMirrorsDoNotUseUpLeaderEpochs(t *testing.T) {
	from, to := start(t, vfs.NewMem(0), withMirror), start(t, vfs.NewMem(0), withMirror)
	for turn := range 8 {
		source := sourceTopic(fmt.Sprint("t", turn))
		local, err := from.create(source.Name, 1, nil)
		must.Succeed(t, err)
		if source.SourceEpoch = int32(from.lead(t, local, 0)); source.SourceEpoch >= 3*metastore.SourceEpochMargin {
			t.Fatalf("turn %d: a new local topic has leader epoch %d", turn, source.SourceEpoch)
		}
		expectAbove := func(partition int32) {
			if epoch := int32(to.lead(t, to.topic(t, source.Name), partition)); epoch <= source.SourceEpoch+metastore.SourceEpochMargin {
				t.Errorf("turn %d: partition %d has leader epoch %d, and its source %d", turn, partition, epoch, source.SourceEpoch)
			}
		}
		must.Succeed(t, to.follow(t, source))
		expectAbove(0)
		source.Partitions, source.SourceEpoch = 2, source.SourceEpoch+100
		must.Succeed(t, to.update(t, source))
		expectAbove(1)
		from, to = to, from
	}
}

func TestNamesakeOfAMirroredTopicStartsAboveIt(t *testing.T) {
	for _, offline := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			p, source := startPooled(t, withMirror), sourceTopic("orders")
			source.SourceEpoch, source.Config = 9*metastore.SourceEpochMargin, map[string]string{"kaas.volumes": "bulk"}
			must.Succeed(t, p.follow(t, source))
			if offline {
				p.setOffline("bulk")
			}
			must.Succeed(t, p.remove("orders"))
			again, err := p.create("orders", 1, map[string]string{"kaas.volumes": "default"})
			must.Succeed(t, err)
			if epoch := p.lead(t, again, 0); epoch <= 10*metastore.SourceEpochMargin {
				t.Errorf("offline %v: leader epoch %d is not above that of the deleted topic", offline, epoch)
			}
		})
	}
}

func TestSourceCannotExhaustLeaderEpochs(t *testing.T) {
	p, source := start(t, vfs.NewMem(0), withMirror), sourceTopic("orders")
	source.SourceEpoch = 1<<31 - 1
	made := p.CreateMirrored(t.Context(), mirror, []metastore.MirrorTopic{source, sourceTopic("bills")})
	if floor, _ := p.cluster.EpochFloor(); made[0].Err == nil || made[1].Err != nil || floor != 7+1<<20 {
		t.Errorf("outcomes %v, floor %d", made, floor)
	}
}

func TestChangesOfAMirrorTopicWaitForItsPromotion(t *testing.T) {
	declare := func(partitions int32, config map[string]string) func(*process) error {
		return func(p *process) error {
			_, err := p.Declare(t.Context(), "orders", &assignment.Declaration{Name: "orders", UID: "1", Partitions: partitions, Config: config}, 1)
			return err
		}
	}
	source := sourceTopic("orders")
	for name, change := range map[string]func(*process) error{
		"more partitions":     func(p *process) error { return p.grow("orders", 2) },
		"another value":       func(p *process) error { return p.set("orders", "retention.ms", "5") },
		"a new setting":       func(p *process) error { return p.set("orders", "cleanup.policy", "compact") },
		"declared partitions": declare(2, source.Config),
		"a declared removal":  declare(1, nil),
	} {
		t.Run(name, func(t *testing.T) {
			p := start(t, vfs.NewMem(0), withMirror)
			must.Succeed(t, p.follow(t, source))
			must.Succeed(t, declare(1, source.Config)(p))
			for _, next := range []assignment.MirrorState{assignment.Promoting, assignment.Promoted} {
				expectRefusal(t, change(p), metastore.ErrMirrored, "kaas mirror promote old orders")
				must.Succeed(t, p.SetMirrorState(t.Context(), mirror, []uuid.UUID{p.topic(t, "orders").ID}, next))
			}
			must.Succeed(t, change(p))
			expectRefusal(t, p.update(t, source), metastore.ErrNotMirrored, "orders")
		})
	}
}

func TestPromotionIsAtomicAndFinal(t *testing.T) {
	p := start(t, vfs.NewMem(0), withMirror)
	must.Succeed(t, errors.Join(p.follow(t, sourceTopic("orders")), p.follow(t, sourceTopic("bills"))))
	ids := []uuid.UUID{p.topic(t, "orders").ID, p.topic(t, "bills").ID}
	must.Succeed(t, p.SetMirrorState(t.Context(), mirror, ids[:1], assignment.Promoting))
	expectRefusal(t, p.SetMirrorState(t.Context(), mirror, []uuid.UUID{ids[0], {9}}, assignment.Promoted), metastore.ErrUnknownTopic, "")
	expectRefusal(t, p.SetMirrorState(t.Context(), "other", ids, assignment.Promoted), metastore.ErrNotMirrored, "other")
	if state := p.topic(t, "orders").Mirror.State; state != assignment.Promoting {
		t.Errorf("after refused promotions orders is %s", state)
	}
	before := p.assignments.Current().Generation
	for range 2 {
		must.Succeed(t, p.SetMirrorState(t.Context(), mirror, ids, assignment.Promoted))
	}
	if changes := p.assignments.Current().Generation - before; changes != 1 || p.topic(t, "bills").Mirror.Follows() {
		t.Errorf("after %d changes bills is %+v", changes, p.topic(t, "bills").Mirror)
	}
	expectRefusal(t, p.SetMirrorState(t.Context(), mirror, ids, assignment.Following), metastore.ErrNotMirrored, "orders is promoted")
}

func TestResyncReplacesATopicOnce(t *testing.T) {
	p, source := start(t, vfs.NewMem(0), withMirror), sourceTopic("orders")
	old, err := p.Declare(t.Context(), "orders", &assignment.Declaration{Name: "orders", UID: "1", Config: map[string]string{"flush.ms": "5", "segment.ms": "9"}}, 1)
	must.Succeed(t, err)
	source.Replaces = uuid.UUID{9}
	expectRefusal(t, p.follow(t, source), metastore.ErrTopicExists, "orders")
	source.Replaces = old.ID
	invalid := source
	invalid.Partitions = 0
	expectRefusal(t, p.follow(t, invalid), metastore.ErrInvalidPartitions, "0")
	must.Succeed(t, p.SetGuard(t.Context(), old.ID, assignment.Guard{Protected: true}))
	expectRefusal(t, p.follow(t, source), metastore.ErrGuarded, "deletion protection")

	must.Succeed(t, p.SetGuard(t.Context(), old.ID, assignment.Guard{Locked: true}))
	for range 2 {
		must.Succeed(t, p.follow(t, source))
	}
	a := p.assignments.Current()
	if softDeleted, _ := a.Topic(old.ID); len(a.Topics()) != 2 || softDeleted.State != assignment.SoftDeleted || softDeleted.KeepFor != 7*24*time.Hour || softDeleted.Declared != nil {
		t.Errorf("of %d topics, the replaced one is %+v", len(a.Topics()), softDeleted)
	}
	want := map[string]string{"flush.ms": "5", "retention.ms": "1000"}
	if row, _ := a.Named("orders"); !row.Mirror.Follows() || row.Declared != old.Declared || !row.Guard.Locked || !maps.Equal(row.Config, want) {
		t.Errorf("the new topic is %+v", row)
	}
}

func TestNextControllerFinishesAResync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, source := vfs.NewMem(0), sourceTopic("orders")
		old, err := start(t, files).create("orders", 1, nil)
		must.Succeed(t, err)
		p := start(t, faultfs.NewFault(files, func(op vfs.Op) error {
			if op.Kind == vfs.OpMkdir && strings.HasPrefix(op.Path, "orders") {
				return syscall.EIO
			}
			return nil
		}), withMirror)
		source.Replaces = old.ID
		expectRefusal(t, p.follow(t, source), syscall.EIO, "")
		expectRefusal(t, p.follow(t, source), assignment.ErrUncertain, "not finished")
		_, err = p.create("orders", 1, nil)
		expectRefusal(t, err, assignment.ErrUncertain, "not finished")

		next := start(t, files, withMirror)
		defer next.run(t)()
		time.Sleep(time.Second)
		next.promotePartition(t, next.topic(t, "orders"), 0)
	})
}

func TestTopicsNameTheirMirrorWhileAManifestFollows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var deleted atomic.Bool
		p := start(t, vfs.NewMem(0), func(o *metastore.Options) { o.HasMirror = func(string) bool { return !deleted.Load() } })
		defer p.run(t)()
		expectLinked := func(want string) {
			t.Helper()
			time.Sleep(time.Minute)
			var linked []string
			for _, row := range p.assignments.Current().Topics() {
				if row.Mirror != (assignment.Mirror{}) {
					linked = append(linked, row.Name+" "+string(row.Mirror.State))
				}
			}
			if got := strings.Join(linked, ", "); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		for _, name := range []string{"orders", "kept", "deleted"} {
			must.Succeed(t, p.follow(t, sourceTopic(name)))
		}
		orders, softDeleted := p.topic(t, "orders"), p.topic(t, "kept")
		must.Succeed(t, errors.Join(p.Keep(t.Context(), softDeleted.ID, time.Hour), p.remove("deleted")))
		expectRefusal(t, p.ForgetMirror(t.Context(), mirror), metastore.ErrMirrored, "(orders)")
		must.Succeed(t, p.SetMirrorState(t.Context(), mirror, []uuid.UUID{orders.ID}, assignment.Promoted))
		expectRefusal(t, p.ForgetMirror(t.Context(), mirror), metastore.ErrMirrored, "orders-0")
		p.promotePartition(t, orders, 0)
		expectLinked("kept following, orders promoted")

		must.Succeed(t, p.ForgetMirror(t.Context(), mirror))
		deleted.Store(true)
		_, err := p.Restore(t.Context(), softDeleted.ID)
		must.Succeed(t, err)
		expectLinked("kept promoted")
		p.promotePartition(t, softDeleted, 0)
		expectLinked("")
	})
}
