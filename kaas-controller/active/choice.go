package active

import (
	"context"
	"maps"
)

// choice is an administrator's request to give partitions to certain brokers. Assign queues it in
// Controller.choices. The next plan moves it to loop.followed and applies it (takeChoices). Once the
// result of that plan is in the store, answer wakes the caller.
type choice struct {
	leaders   map[Key]int32
	published chan struct{} // closed when the assignment includes the choice
}

// Assign gives partitions to the brokers that an administrator has chosen. They stay there until
// that broker stops, dies, is drained or has unhealthy storage. Assign returns when all live
// brokers have applied the new assignment; the moves may still be running. It skips a partition
// that is gone, or that the chosen broker cannot lead. Errors: ErrEnded, or that of ctx, after
// which the partitions may still move.
func (o *Controller) Assign(ctx context.Context, leaders map[Key]int32) error {
	c := &choice{leaders: leaders, published: make(chan struct{})}
	o.mu.Lock()
	o.choices = append(o.choices, c)
	o.changed = true
	o.mu.Unlock()
	o.wakeLoop()
	select {
	case <-c.published:
		return o.Applied(ctx, o.options.Assignments.Current().Version)
	case <-o.ended:
		return ErrEnded
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// takeChoices returns the leaders that administrators have chosen, by partition. If two choices
// name one partition, the later one counts. The choices stay in loop.followed until answer is
// called.
func (o *Controller) takeChoices() map[Key]int32 {
	o.loop.followed = append(o.loop.followed, o.choices...)
	o.choices = nil
	chosen := map[Key]int32{}
	for _, c := range o.loop.followed {
		maps.Copy(chosen, c.leaders)
	}
	return chosen
}

// answer wakes the callers of Assign whose choices are now in the assignment.
func (d *loopState) answer() {
	for _, c := range d.followed {
		close(c.published)
	}
	d.followed = nil
}
