package active

import "time"

// beatTime is the maximum age of a live directory heartbeat: it changes every second, and is read
// about as often.
const beatTime = 2500 * time.Millisecond

// liveness is what a broker's directory heartbeat says of its process. It lets the controller tell
// a dead broker from one whose session has only lost the network; see judgeSilent.
type liveness int

const (
	unclear liveness = iota // the recent listings are inconclusive
	beating                 // the process is alive, and reaches the volume
	still                   // the process is dead, frozen or cut off from the volume; others beat
	gone                    // the process has shut down cleanly
)

// dirHeartbeats are all directory heartbeats at one moment.
type dirHeartbeats struct {
	of    map[int32]DirectoryHeartbeat
	now   time.Time
	fresh bool // some heartbeat has changed within beatTime, so the listing is recent
}

func indexDirHeartbeats(all []DirectoryHeartbeat, now time.Time) dirHeartbeats {
	s := dirHeartbeats{of: make(map[int32]DirectoryHeartbeat, len(all)), now: now}
	for _, dirHeartbeat := range all {
		s.of[dirHeartbeat.Node] = dirHeartbeat
		s.fresh = s.fresh || now.Sub(dirHeartbeat.Changed) < beatTime
	}
	return s
}

func (s dirHeartbeats) liveness(node int32) liveness {
	dirHeartbeat, found := s.of[node]
	switch {
	// A broker removes its heartbeat in a clean shutdown. But an old listing may lack the heartbeat
	// only because the broker has started since.
	case !found && s.fresh:
		return gone
	case !found:
		return unclear
	case dirHeartbeat.Still:
		return still
	case s.now.Sub(dirHeartbeat.Changed) < beatTime:
		return beating
	default:
		return unclear
	}
}
