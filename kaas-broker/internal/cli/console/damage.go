package console

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// franz-go has no types for the errors of a batch that it cannot parse.
var unparsable = regexp.MustCompile(`calculated crc|not enough data|unknown magic|invalid record batch`)

func isDamage(err error) bool {
	return errors.Is(err, kerr.CorruptMessage) || unparsable.MatchString(err.Error())
}

// damaged returns the error for a damaged batch. It first fetches that batch again: a broker checks
// only a batch at which fetches begin, and then reports it in its status.
func (r *reader) damaged(ctx context.Context, failure kgo.FetchError) error {
	const attempts, timeout = 16, 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	reported := func(e kgo.FetchError) bool { return errors.Is(e.Err, kerr.CorruptMessage) }
	for n := 0; n < attempts && !reported(failure); n++ {
		if slices.ContainsFunc(r.PollFetches(ctx).Errors(), reported) {
			break
		}
	}
	return fmt.Errorf("read partition %d of topic %s: a batch is damaged (%w); see what a repair would lose with "+
		"kaas repair-partition --dry-run %[2]s %[1]d", failure.Partition, failure.Topic, failure.Err)
}
