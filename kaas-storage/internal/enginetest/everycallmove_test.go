package enginetest_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// A file call of a move that fails ends the move at most, or the leadership: there is one log with
// every promise, and the one who looks for it finds it.
func TestFailureAtEveryCallOfAMove(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	config := storage.DefaultConfig()
	config.SegmentBytes, config.IndexInterval, config.RetentionAge = 200, 1, -1
	eachFailure(t, func(memory *faultfs.Crash, filesystem vfs.FS, takes time.Duration) error {
		other, err := openOther(vfs.NewMem(1 << 20))
		if err != nil {
			return err
		}
		l := newLedger()
		moveStep := func(p *storage.Partition, step int) error {
			hasMoved := move(filesystem, p, storage.MoveOptions{Volume: other}) == nil
			isLed := p.Err() == nil
			switch {
			case hasMoved && isLed:
				return errors.New("the partition has moved, and is still led")
			case !isLed:
				return nil // the next leader finds it
			}
			if err := l.step(p, step); err != nil && p.Err() == nil {
				return fmt.Errorf("a move that has failed leaves the partition in this state: %w", err)
			}
			return nil
		}
		steps := []workStep{l.step, l.beginStep, l.step, idleStep, l.step, moveStep, l.step, l.endStep, l.deleteStep, moveStep, l.step}
		if err := work(filesystem, l, config, steps); err != nil {
			return err
		}
		if err := l.verify(memory, config); err != nil || takes == 0 {
			return err
		}
		time.Sleep(2 * takes)
		return l.verify(memory, config)
	})
}
