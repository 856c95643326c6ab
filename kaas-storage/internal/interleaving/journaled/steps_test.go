package journaled

import (
	"context"
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// step is one command of a broker's program. Its error is only printed: faults make steps fail.
type step struct {
	name string
	run  func(*broker) error
}

var errNotLeader = errors.New("the broker has not taken the partition")

// onLeader makes a step that acts on the broker's latest leadership of a partition.
func onLeader(name string, number int, run func(*leadership) error) step {
	return step{fmt.Sprintf("%s %d", name, number), func(b *broker) error {
		if l := b.lead(number); l != nil {
			return run(l)
		}
		return errNotLeader
	}}
}

// async starts a step and goes on without waiting for it.
func async(s step) step {
	return step{"start: " + s.name, func(b *broker) error {
		b.start(s)
		return nil
	}}
}

// each repeats a step for every partition.
func each(makeStep func(int) step) (steps []step) {
	for number := range partitions {
		steps = append(steps, makeStep(number))
	}
	return steps
}

// idle lets the broker's housekeeping run: rebinding, trimming and closing files.
func idle() step {
	return step{"idle", func(*broker) error {
		time.Sleep(time.Second + time.Millisecond)
		return nil
	}}
}

// required turns a step's failure into a violation.
func required(s step) step {
	return step{s.name, func(b *broker) error {
		err := s.run(b)
		b.world.expect(err == nil, "%s: %s: %v", b.name, s.name, err)
		return err
	}}
}

// take takes a partition over, following its moves, and audits its log.
func take(number int) step {
	return step{fmt.Sprintf("take %d", number), func(b *broker) error {
		volume, name := firstVolume, partitionPath(number, 0)
		for {
			p, err := b.take(number, volume, name)
			if moved := (*storage.MovedError)(nil); errors.As(err, &moved) {
				volume, name = moved.Volume, partitionPath(number, moved.Epoch)
				continue
			}
			if err != nil {
				return err
			}
			l := b.world.tookOver(b, number, volume, p)
			err = l.audit()
			b.change(func() { b.leads[number] = l })
			return err
		}
	}}
}

func (b *broker) take(number int, volume, name string) (*storage.Partition, error) {
	w := b.world
	dir, err := b.volumes[volume].OpenDir(path.Join(w.root, name))
	if err != nil {
		return nil, err
	}
	return b.engine.Take(b.ctx, dir, storage.TakeOptions{
		Label: name, Volume: b.volumes[volume], Config: w.configs[number], JournalRoot: w.root, Path: name, Lazy: w.lazy,
	})
}

// claimInVain leaves a claim behind, as a broker does that turns out to have been replaced.
func claimInVain(number int) step {
	return step{fmt.Sprintf("claim %d in vain", number), func(b *broker) error {
		w := b.world
		dir, err := b.volumes[firstVolume].OpenDir(path.Join(w.root, partitionPath(number, 0)))
		if err != nil {
			return err
		}
		_, err = b.engine.Take(b.ctx, dir, storage.TakeOptions{
			Volume: b.volumes[firstVolume], Config: w.configs[number], StillAssigned: func() error { return errNotLeader },
		})
		return err
	}}
}

// The producers of every partition.
const (
	idempotent    int64 = 1
	transactional int64 = 2
)

// produce appends with acks=all.
func produce(number int) step {
	return onLeader("produce to", number, func(l *leadership) error { return l.produce(idempotent, 0, storage.AppendOptions{}) })
}

// produceBurst has five requests in flight, as a client does.
func produceBurst(number int) step {
	return step{fmt.Sprintf("start: a burst to %d", number), func(b *broker) error {
		for range 5 {
			b.start(produce(number))
		}
		return nil
	}}
}

// produceLarge appends a batch that is larger than JournalOptions.MaxGroupBytes of any setup that
// sets it.
func produceLarge(number int) step {
	return onLeader("produce a large batch to", number, func(l *leadership) error { return l.produce(idempotent, 300, storage.AppendOptions{}) })
}

// produceSynced appends as a coordinator does, which is durable whatever flush.messages says.
func produceSynced(number int) step {
	return onLeader("produce with a sync to", number, func(l *leadership) error {
		return l.produce(idempotent, 0, storage.AppendOptions{Sync: true})
	})
}

func produceInTransaction(number int) step {
	return onLeader("produce in a transaction to", number, func(l *leadership) error {
		return l.produce(transactional, 0, storage.AppendOptions{})
	})
}

// produceAcks0 overwrites its buffer as soon as the batch counts as written.
func produceAcks0(number int) step {
	return onLeader("produce with acks=0 to", number, func(l *leadership) error {
		buffer, ticket, err := l.append(idempotent, 0, storage.AppendOptions{})
		if err != nil {
			return err
		}
		if err := ticket.WaitWritten(l.broker.ctx); err != nil {
			return err
		}
		clear(buffer)
		return nil
	})
}

func endTransaction(number int, commit bool) step {
	return onLeader(fmt.Sprintf("end the transaction (commit=%t) on", commit), number, func(l *leadership) error {
		deleted := l.deleted()
		ticket, err := l.partition.AppendMarker(storage.MarkerAppend{ProducerID: transactional, Marker: batch.Marker{Commit: commit}})
		if err != nil {
			return err
		}
		l.learn(ticket.Result().BaseOffset, markerRecord(commit))
		return l.awaitDurable(ticket, deleted)
	})
}

func (l *leadership) produce(producer int64, padding int, o storage.AppendOptions) error {
	deleted := l.deleted()
	_, ticket, err := l.append(producer, padding, o)
	switch {
	case err != nil:
		return err
	case l.syncsEveryCommit() || o.Sync:
		return l.awaitDurable(ticket, deleted)
	}
	return ticket.WaitDurable(l.broker.ctx)
}

func (l *leadership) append(producer int64, padding int, o storage.AppendOptions) (batch.Batch, storage.Ticket, error) {
	state, known := l.partition.Producer(producer)
	r := record{producer: producer}
	if known {
		r.sequence = state.LastSequence + 1
	}
	r.value = fmt.Sprintf("%d/%d/%d%*s", l.ledger.number, l.partition.Epoch(), r.sequence, padding, "")
	buffer, err := r.batch()
	if err != nil {
		return nil, storage.Ticket{}, err
	}
	ticket, err := l.partition.Append(buffer, o)
	if err == nil {
		l.learn(ticket.Result().BaseOffset, r)
	}
	return buffer, ticket, err
}

func (l *leadership) awaitDurable(ticket storage.Ticket, deletedBefore bool) error {
	if err := ticket.WaitDurable(l.broker.ctx); err != nil {
		return err
	}
	l.broker.world.expect(!deletedBefore, "%v acknowledges a record after the partition was deleted", l)
	l.broker.change(func() { l.promiseLocked(ticket.Result().LastOffset + 1) })
	return nil
}

// consume reads everything below the high watermark.
func consume(number int) step {
	return onLeader("consume", number, func(l *leadership) error {
		_, err := l.read(l.partition.Offsets())
		return err
	})
}

// confirm must fail once another leader serves the partition.
func confirm(number int) step {
	return onLeader("confirm", number, func(l *leadership) error {
		superseded := l.superseded()
		err := l.partition.Confirm(l.broker.ctx, time.Now())
		l.broker.world.expect(err != nil || !superseded, "%v confirms a leadership that it has lost", l)
		return err
	})
}

// deleteRecords moves the log start, which writes a checkpoint and removes segments.
func deleteRecords(number int, keep int64) step {
	return onLeader(fmt.Sprintf("delete all but %d records of", keep), number, func(l *leadership) error {
		offset := max(l.partition.Offsets().HighWatermark-keep, 0)
		l.broker.change(func() { l.ledger.deletedBelow = max(l.ledger.deletedBelow, offset) })
		_, err := l.partition.DeleteRecords(l.broker.ctx, offset)
		return err
	})
}

func handOver(number int) step {
	return onLeader("hand over", number, func(l *leadership) error { return l.partition.Handover(l.broker.ctx) })
}

func unbind(number int) step {
	return onLeader("unbind", number, func(l *leadership) error { return l.partition.Unbind(l.broker.ctx) })
}

func abandon(number int) step {
	return onLeader("abandon", number, func(l *leadership) error {
		l.partition.Abandon()
		return nil
	})
}

// move moves a partition to the other volume. The broker has to take it again afterwards.
func move(number int) step {
	return onLeader("move", number, func(l *leadership) error {
		b, w := l.broker, l.broker.world
		var again bool
		if b.change(func() { again, l.moved = l.moved, true }); again {
			return errors.New("a leadership has only one name for a copy")
		}
		target := b.volumes[map[string]string{firstVolume: secondVolume, secondVolume: firstVolume}[l.volume]]
		dir, err := makeDir(target.FS(), path.Join(w.root, partitionPath(number, l.partition.Epoch())))
		if err != nil {
			return err
		}
		if err := l.partition.Move(b.ctx, storage.MoveOptions{Volume: target, Dir: dir}); err != nil {
			return err
		}
		b.change(func() { w.counts.moves++ })
		return nil
	})
}

// destroy deletes a partition that has never moved, regardless of its leader.
func destroy(number int) step {
	return step{fmt.Sprintf("destroy %d", number), func(b *broker) error {
		w := b.world
		b.change(func() { w.ledgers[number].deleting = true })
		parent, err := b.volumes[firstVolume].OpenDir(path.Join(w.root, topic))
		if err != nil {
			return err
		}
		defer parent.Close()
		if err := b.volumes[firstVolume].DestroyPartition(b.ctx, parent, path.Base(partitionPath(number, 0))); err != nil {
			return err
		}
		b.change(func() {
			w.ledgers[number].deleted = true
			w.counts.deletions++
		})
		return nil
	}}
}

// sweep treats every other broker as dead. That is often wrong, and must be safe anyway.
func sweep() step {
	return step{"sweep", func(b *broker) error {
		_, err := b.sweep(func(owner string) bool { return owner != b.name })
		return err
	}}
}

// sweepClosed leaves open journals alone.
func sweepClosed() step {
	return step{"sweep closed journals", func(b *broker) error {
		_, err := b.sweep(func(string) bool { return false })
		return err
	}}
}

func (b *broker) sweep(dead func(string) bool) (left int, err error) {
	for _, volume := range []string{firstVolume, secondVolume} {
		n, sweepErr := b.engine.SweepJournals(b.ctx, b.volumes[volume], b.world.root, dead)
		left, err = left+n, errors.Join(err, sweepErr)
	}
	return left, err
}

func disableJournal() step {
	return step{"disable the journal", func(b *broker) error {
		ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
		defer cancel()
		return b.engine.DisableJournal(ctx)
	}}
}

func enableJournal() step {
	return step{"enable the journal", func(b *broker) error {
		b.engine.EnableJournal(b.name)
		return nil
	}}
}
