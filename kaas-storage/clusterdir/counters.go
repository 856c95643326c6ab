package clusterdir

import (
	"context"
	"fmt"
	"math"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// counter is numbers in a directory of their own.
type counter struct {
	dir    *Subdir
	format numberFormat
	resume func(highest int64) int64 // see numbers
}

func (c counter) do(work func(numbers) error) error {
	return c.dir.Do(func(dir vfs.Dir) error { return work(numbers{dir: dir, format: c.format, resume: c.resume}) })
}

func (c counter) number(find func(numbers) (int64, error)) (number int64, err error) {
	err = c.do(func(n numbers) (err error) {
		number, err = find(n)
		return err
	})
	return number, err
}

func (c counter) highest() (int64, error) { return c.number(numbers.highest) }

func (c counter) takeNext() (int64, error) { return c.number(numbers.takeNext) }

func (c counter) raise(number int64) error {
	return c.do(func(n numbers) error { return n.raise(number) })
}

// EpochFloor is the number that first manifests of new partitions carry: their leaders' epochs are
// above it. 0 at first. It is read anew each time, because other processes may raise it.
func (d *Dir) EpochFloor() (storage.Epoch, error) {
	highest, err := d.floor.highest()
	if err != nil {
		return 0, fmt.Errorf("read epoch floor: %w", err)
	}
	return storage.Epoch(max(highest, 0)), nil
}

// RaiseEpochFloor makes the floor at least epoch. It is durable when the call returns and never
// goes down. Deleting a topic raises it above the topic's epochs first, so that a later topic of
// the same name starts above them.
//
// Any number of processes may raise it at once. The floor is the highest name, so a late raise to a
// lower epoch has no effect.
func (d *Dir) RaiseEpochFloor(epoch storage.Epoch) error {
	if epoch < 0 {
		return fmt.Errorf("raise epoch floor to %d: %w", epoch, ErrFormat)
	}
	if err := d.floor.raise(int64(epoch)); err != nil {
		return fmt.Errorf("raise epoch floor: %w", err)
	}
	d.tidy(d.floor, int64(epoch))
	return nil
}

// tidy trims, and only logs when it cannot: leftovers are harmless.
func (d *Dir) tidy(c counter, durable int64) {
	if err := c.do(func(n numbers) error { return n.trim(durable) }); err != nil {
		d.logger.Debug().Err(err).Str("dir", c.dir.name).Msg("old numbers could not be removed")
	}
}

// maxIncarnation is the last number of a name in incarnations/: 16 digits, and less than an int64
// holds.
const maxIncarnation = 1e16 - 1

// NextIncarnation allocates the number of a broker's process. Of two processes with one node id,
// the one with the higher number wins. Numbers begin at 1, and are unique across processes and
// crashes.
//
// A number is taken by making a directory of its name, and the highest one is never removed. A
// repeated call takes another number.
func (d *Dir) NextIncarnation(ctx context.Context) (int64, error) {
	if err := ctx.Err(); err != nil {
		return 0, fmt.Errorf("register this start of the broker: %w", err)
	}
	number, err := d.incarnations.takeNext()
	if err != nil {
		return 0, fmt.Errorf("register this start of the broker: %w", err)
	}
	d.tidy(d.incarnations, number)
	return number + 1, nil
}

// producerBlockSize is how many producer ids one block has, as Kafka's (ProducerIdsBlock).
const producerBlockSize = 1000

const maxBlock = math.MaxInt64/producerBlockSize - 1

// NextProducerBlock allocates count producer ids, starting at first. They are unique across
// processes and crashes, because the block's name is durable before its ids are returned. Ids of a
// block that was not used up are lost.
//
// Any number of brokers may call it at once. A repeated call takes another block.
func (d *Dir) NextProducerBlock(ctx context.Context) (first, count int64, err error) {
	if err := ctx.Err(); err != nil {
		return 0, 0, fmt.Errorf("take a block of producer ids: %w", err)
	}
	block, err := d.producers.takeNext()
	if err != nil {
		return 0, 0, fmt.Errorf("take a block of producer ids: %w", err)
	}
	d.tidy(d.producers, block)
	return block * producerBlockSize, producerBlockSize, nil
}

// ProducerIDsUsed reports whether any producer id may have been given out. Skipped ids count too.
func (d *Dir) ProducerIDsUsed() (bool, error) {
	highest, err := d.producers.highest()
	if err != nil {
		return false, fmt.Errorf("read the blocks of producer ids: %w", err)
	}
	return highest >= 0, nil
}
