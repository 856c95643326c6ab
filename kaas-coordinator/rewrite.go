package coordinator

import "context"

// Rewrite appends the state of a slot from memory, and removes all earlier records. Call it before
// the repair of a damaged slot, which then loses no state. It fails unless the slot is served here.
func (c *Coordinator) Rewrite(ctx context.Context, number int) error {
	led, err := c.enterSlot(number)
	if err != nil {
		return err
	}
	led.Unlock()
	return waitError(ctx, led.slot.Trim(ctx))
}
