package election

import (
	"slices"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// resetWindow is for how long after the reset of its session a broker expects a failover.
const resetWindow = 3 * time.Second

// crashEvidence decides whether the active controller has crashed, so that its successor need not
// wait for a timeout. Its inputs are the reset of this broker's session, and the refusals of the
// controller's port. The kernel causes both when a process dies.
//
// A firewall that rejects connections causes both too, and only the controller's next heartbeat
// would show the difference. Waiting for that in every crash outlasts the retries of some clients.
// So a broker believes the evidence, and two rules bound the cost of an error:
//
//   - A refusal counts only just after the reset of a session with the same controller. A broker
//     that cannot join a controller therefore never replaces it while its heartbeat continues.
//   - A refusal does not count while the process of the previous refusal is alive. A firewall that
//     comes and goes therefore misleads each broker at most once.
//
// No safety depends on this, because the claim fences a controller that is replaced by mistake. The
// zero value has seen nothing.
type crashEvidence struct {
	reset   event      // the last reset of a session
	crash   event      // the last refusal that counted as a crash; probeOf passes it to vacancy
	refuser Controller // the controller whose port has last refused a connection
}

// event is something that has happened to the controller of an epoch. The zero value is none.
type event struct {
	epoch storage.Epoch
	at    time.Time
}

// expectsFailover reports whether a session was reset within resetWindow.
func (c *crashEvidence) expectsFailover(now time.Time) bool {
	return now.Sub(c.reset.at) < resetWindow
}

// noteRefusal records that the controller's port has refused a connection. It reports whether that
// shows a crash.
func (c *crashEvidence) noteRefusal(controller Controller, brokers []BrokerHeartbeat, now time.Time) bool {
	// c.refuser is still the controller of the previous refusal. If that process is alive, the
	// previous refusal came from a firewall, and this one may too.
	refuserLives := slices.ContainsFunc(brokers, func(b BrokerHeartbeat) bool {
		return b.Node == c.refuser.Node && b.Incarnation == c.refuser.Incarnation && !b.Still
	})
	c.refuser = controller
	followsReset := c.reset.epoch == controller.Epoch && c.expectsFailover(now)
	if refuserLives || !followsReset {
		return false
	}
	c.crash = event{controller.Epoch, now}
	return true
}

// SessionReset tells the election that this broker's connection to the controller of an epoch was
// closed without warning. If the controller's port then refuses a connection, a successor claims at
// once. It does not block.
func (e *Election) SessionReset(epoch storage.Epoch) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.evidence.reset = event{epoch, time.Now()}
	wake(e.probeNow)
	wake(e.listNow)
}

func (e *Election) expectsFailover() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.evidence.expectsFailover(time.Now())
}

// wake makes a loop run at once, and does not block.
func wake(loop chan<- struct{}) {
	select {
	case loop <- struct{}{}:
	default: // the loop has not yet seen the last one
	}
}
