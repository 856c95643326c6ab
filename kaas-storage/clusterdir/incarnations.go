package clusterdir

import (
	"context"
	"fmt"
)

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
