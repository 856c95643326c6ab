package command

import "runtime"

// waitingCalls is how many goroutines may be inside a sync of the disk without keeping others from
// running.
const waitingCalls = 8

// tuneScheduler lets more goroutines run than there are cores. A goroutine in a blocking call keeps
// its place until the runtime's monitor reclaims it, which on a machine with few cores comes after
// up to 10 ms: every commit waits in such a call, and requests would wait behind a few of them.
// The spare places also serve heartbeats and probes while client requests have all cores. What the
// operator has set with GOMAXPROCS stays.
func tuneScheduler(environ []string) (cores int) {
	cores = runtime.GOMAXPROCS(0)
	if !isSet(environ, "GOMAXPROCS") {
		runtime.GOMAXPROCS(cores + waitingCalls)
	}
	return cores
}
