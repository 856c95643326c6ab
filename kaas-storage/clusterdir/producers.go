package clusterdir

import (
	"context"
	"fmt"
	"math"
)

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
