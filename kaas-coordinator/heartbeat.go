package coordinator

import (
	"context"
	"time"
)

// runHeartbeat runs a heartbeat of any type of group under its slot's lock, and returns when what
// it has seen is durable. If the result is an error or assigns something exclusively, the slot must
// also have been owned here after the request arrived.
func runHeartbeat[R any](
	ctx context.Context, c *Coordinator, id string, event func(*leadership) (result R, exclusive bool, err error),
) (none R, _ error) {
	arrived := time.Now()
	led, err := c.enterUnlessStalled(id)
	if err != nil {
		return none, err
	}
	next := led.slot.Next()
	var result R
	var exclusive bool
	refusal := led.mayHaveGroup(id)
	if refusal == nil {
		result, exclusive, refusal = event(led)
	}
	answer := committed{refusal: refusal, rests: led.Barrier(), appended: led.slot.Next() > next}
	led.Unlock()
	if refusal == nil && !exclusive {
		arrived = arrived.Add(-heartbeatGrace)
	}
	if _, err := c.awaitCertainInTime(ctx, led, answer, arrived); err != nil {
		return none, err
	}
	return result, nil
}
