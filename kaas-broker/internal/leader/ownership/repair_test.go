package ownership_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// damaged returns a served topic whose first batch of three is damaged.
func (b *bench) damaged() (*catalog.Topic, assignment.Key) {
	topic := b.publish("t", 1)
	for range 3 {
		must.Succeed(b.t, write(b.t, b.led(topic, 0)))
	}
	time.Sleep(5 * time.Minute) // for a checkpoint
	names := b.names(topic, 0)
	dir, err := topicdir.OpenPartition(b.volume, dirs(topic), 0, 0)
	must.Succeed(b.t, err)
	defer dir.Close()
	file, err := dir.OpenWrite(names[slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, ".log") })])
	must.Succeed(b.t, err)
	defer file.Close()
	_, err = file.WriteAt([]byte("!"), 70)
	must.Succeed(b.t, err)
	return topic, assignment.Key{Topic: topic.ID}
}

func TestRepairOutlastsItsClientAndTheTakeoverTimeout(t *testing.T) {
	o := ownership.Options{Fenced: func(label string, err error) { t.Errorf("%s was fenced: %v", label, err) }}
	bubble(t, o, func(b *bench) {
		topic, key := b.damaged()
		ctx, disconnect := context.WithCancel(b.t.Context())
		var takeovers atomic.Int32
		b.onFile(func(op vfs.Op) error {
			if _, is := claims(op); is && takeovers.Add(1) == 1 {
				disconnect()
				time.Sleep(time.Hour)
			}
			return nil
		})
		time.AfterFunc(time.Minute, func() {
			if _, err := b.Repair(b.t.Context(), key, false); !errors.Is(err, ownership.ErrRepairing) {
				t.Errorf("a second repair: %v", err)
			}
			b.change(topic, func(next *catalog.Topic) { next.Targets = map[int32]string{0: "bulk"} })
		})
		report, err := b.Repair(ctx, key, false)
		if err != nil || !report.Done || len(report.Lost) != 1 {
			t.Fatalf("%+v, %v", report, err)
		}
		time.Sleep(time.Minute)
		must.Succeed(t, write(t, b.led(topic, 0)))
		if led := b.Led(); led[0].Location.Volume != "bulk" {
			t.Errorf("the move did not follow the repair: %+v", led)
		}
	})
}

func TestRepairEndsTheReportOfDamageThatIsGone(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic, key := b.damaged()
		p := b.led(topic, 0)
		if _, err := p.Read(0, storage.ReadOptions{MaxBytes: 1, AtLeastOneBatch: true}); len(b.Health().Damaged) != 1 {
			t.Fatalf("the read returned %v, and no damage is reported", err)
		}
		_, err := p.DeleteRecords(b.t.Context(), -1)
		must.Succeed(t, err)
		if report, err := b.Repair(b.t.Context(), key, false); err != nil || report.Done || len(b.Health().Damaged) > 0 {
			t.Errorf("%+v, %v; still reported: %v", report, err, b.Health().Damaged)
		}
	})
}

func TestFailedRepairLeavesThePartitionUnchanged(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic, key := b.damaged()
		b.onFile(func(op vfs.Op) error {
			if _, is := claims(op); is {
				return errDisk
			}
			return nil
		})
		if _, err := b.Repair(b.t.Context(), key, false); !errors.Is(err, errDisk) {
			t.Fatalf("repair: %v", err)
		}
		b.onFile(nil)
		time.Sleep(time.Minute)
		must.Succeed(t, write(t, b.led(topic, 0)))
		if report, err := b.Repair(b.t.Context(), key, false); err != nil || !report.Done {
			t.Errorf("the next repair: %+v, %v", report, err)
		}
	})
}

func TestRepairThatCannotFitLeavesThePartitionOnline(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic, key := b.damaged()
		p := b.led(topic, 0)
		usage, err := b.files.Usage()
		must.Succeed(t, err)
		b.files.(*vfs.Mem).SetLimits(vfs.Limits{Bytes: usage.Total - usage.Free})
		if report, err := b.Repair(b.t.Context(), key, true); err != nil || report.MissingBytes == 0 {
			t.Errorf("dry run: %+v, %v", report, err)
		}
		_, err = b.Repair(b.t.Context(), key, false)
		if !errors.Is(err, storage.ErrStorageFull) || p.Err() != nil {
			t.Errorf("repair: %v; leadership: %v", err, p.Err())
		}
		b.files.(*vfs.Mem).SetLimits(vfs.Limits{Bytes: usage.Total})
	})
}

func TestMissingDirectoryIsDamageOnceAllVolumesAreSearched(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		b.pool.Replace("bulk", nil, errDisk)
		topic := b.publish("t", 1)
		b.change(topic, func(next *catalog.Topic) { next.Partitions = 2 })
		key := assignment.Key{Topic: topic.ID, Partition: 1}
		time.Sleep(time.Minute)
		if _, err := b.Repair(b.t.Context(), key, false); err == nil || len(b.Health().Damaged) > 0 {
			t.Fatalf("it may be on the offline volume; repair: %v, damaged: %v", err, b.Health().Damaged)
		}
		b.pool.Replace("bulk", b.others["bulk"].volume, nil)
		time.Sleep(time.Minute)
		if damaged := b.Health().Damaged; len(damaged) != 1 || damaged[0].Key != key {
			t.Errorf("damaged: %v", damaged)
		}
	})
}

// The leader of a new, empty directory would remove the other one as left over from a move.
func TestRepairSparesADirectoryOnAnotherVolume(t *testing.T) {
	bubble(t, ownership.Options{}, func(b *bench) {
		topic := b.publish("t", 1)
		dir, err := topicdir.MakeCopy(b.others["bulk"].volume, dirs(topic), 1, 0)
		must.Succeed(t, errors.Join(err, dir.Close()))
		b.change(topic, func(next *catalog.Topic) { next.Partitions = 2 })
		time.Sleep(time.Minute)
		_, err = b.Repair(b.t.Context(), assignment.Key{Topic: topic.ID, Partition: 1}, false)
		if err == nil || !strings.Contains(err.Error(), "volume bulk") {
			t.Errorf("got %v, want a refusal that names the volume", err)
		}
	})
}

// writeAndLose commits one more batch, which begins at position, and then lets lose destroy it. That is
// above the last checkpoint, so the files alone look like those of a crash.
func (b *bench) writeAndLose(topic *catalog.Topic, lose func(file vfs.File, position int64) error) {
	dir, err := topicdir.OpenPartition(b.volume, dirs(topic), 0, 0)
	must.Succeed(b.t, err)
	defer dir.Close()
	names := b.names(topic, 0)
	file, err := dir.OpenWrite(names[slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, ".log") })])
	must.Succeed(b.t, err)
	defer file.Close()
	size, err := file.Size()
	must.Succeed(b.t, err)
	must.Succeed(b.t, write(b.t, b.led(topic, 0)))
	must.Succeed(b.t, lose(file, size))
}

func cut(file vfs.File, position int64) error { return file.(vfs.Extender).Truncate(position) }

func overwrite(with []byte) func(vfs.File, int64) error {
	return func(file vfs.File, position int64) error {
		_, err := file.WriteAt(with, position)
		return err
	}
}

func TestDryRunPredictsTheRepairOfALostTail(t *testing.T) {
	sound := func(b *bench) (*catalog.Topic, assignment.Key) {
		topic := b.publish("t", 1)
		for range 3 {
			must.Succeed(b.t, write(b.t, b.led(topic, 0)))
		}
		return topic, assignment.Key{Topic: topic.ID}
	}
	for _, c := range []struct {
		name    string
		prepare func(*bench) (*catalog.Topic, assignment.Key)
		lose    func(vfs.File, int64) error
		lost    []storage.OffsetRange
	}{
		{"alone", sound, cut, []storage.OffsetRange{{First: 3, Last: 3}}},
		{"zeros", sound, overwrite(make([]byte, 76)), []storage.OffsetRange{{First: 3, Last: 3}}},
		{"garbage", sound, overwrite(bytes.Repeat([]byte("!"), 40)), []storage.OffsetRange{{First: 3, Last: 3}}},
		{"behind other damage", (*bench).damaged, cut, []storage.OffsetRange{{First: 0, Last: 0}, {First: 3, Last: 3}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var fenced storage.Repair
			fence := func(_ context.Context, _ assignment.Key, plan storage.Repair, _ bool) ([]adminapi.UnfinishedTransaction, error) {
				fenced = plan
				return nil, nil
			}
			bubble(t, ownership.Options{FenceTransactions: fence}, func(b *bench) {
				topic, key := c.prepare(b)
				b.writeAndLose(topic, c.lose)

				planned, err := b.Repair(b.t.Context(), key, true)
				if err != nil || !slices.Equal(planned.Lost, c.lost) {
					t.Errorf("%+v, %v; want the loss of %v", planned, err, c.lost)
				}
				done, err := b.Repair(b.t.Context(), key, false)
				if err != nil || done.NextOffset != planned.NextOffset || !slices.Equal(done.Lost, c.lost) {
					t.Errorf("the repair: %+v, %v; the dry run: %+v", done, err, planned)
				}
				if done.NextOffset != 5 || fenced.EndUnknown || !fenced.IncompleteKnown {
					t.Errorf("the leader knows the end, but the repair continues at %d after the plan %+v", done.NextOffset, fenced)
				}
			})
		})
	}
}

func TestDryRunPredictsTheRepairOfALostManifest(t *testing.T) {
	for name, idle := range map[string]time.Duration{"which the handover writes again": 0, "which stays lost": 5 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			bubble(t, ownership.Options{}, func(b *bench) {
				topic := b.publish("t", 1)
				must.Succeed(b.t, write(b.t, b.led(topic, 0)))
				time.Sleep(time.Second + idle)
				dir, err := topicdir.OpenPartition(b.volume, dirs(topic), 0, 0)
				must.Succeed(b.t, err)
				defer dir.Close()
				must.Succeed(b.t, dir.Remove("manifest.00000001"))

				key := assignment.Key{Topic: topic.ID}
				planned, err := b.Repair(b.t.Context(), key, true)
				must.Succeed(b.t, err)
				done, err := b.Repair(b.t.Context(), key, false)
				if err != nil || !done.Done || done.NextOffset != planned.NextOffset || b.led(topic, 0).Offsets().LogEnd != done.NextOffset {
					b.t.Errorf("the repair: %+v, %v; the dry run: %+v", done, err, planned)
				}
			})
		})
	}
}

func TestRepairFencesForALossAfterItsPlan(t *testing.T) {
	var onFence func(storage.Repair) error
	fence := func(_ context.Context, _ assignment.Key, plan storage.Repair, _ bool) ([]adminapi.UnfinishedTransaction, error) {
		return []adminapi.UnfinishedTransaction{{ProducerID: int64(len(plan.Lost)), Fenced: true}}, onFence(plan)
	}
	bubble(t, ownership.Options{FenceTransactions: fence}, func(b *bench) {
		topic, key := b.damaged()
		ctx, disconnect := context.WithCancel(b.t.Context())
		onFence = func(plan storage.Repair) error {
			if len(plan.Lost) == 2 {
				return errDisk
			}
			disconnect()
			b.writeAndLose(topic, overwrite(bytes.Repeat([]byte("!"), 40)))
			return nil
		}
		if _, err := b.Repair(ctx, key, false); !errors.Is(err, errDisk) {
			b.t.Fatalf("the repair does not wait for the second fence: %v", err)
		}
		time.Sleep(time.Minute)
		onFence = func(storage.Repair) error { return nil }
		report, err := b.Repair(b.t.Context(), key, false)
		if err != nil || !report.Done || len(report.Lost) == 0 || report.Lost[0].First != 0 {
			b.t.Errorf("the refused repair has hidden the damage: %+v, %v", report, err)
		}
	})
}
