// Package fitness decides what a broker may do with the volumes that it has. A History turns the
// results of a volume's monitor into one State, and Judge looks the states up in one table. The
// package makes no file call.
package fitness

import (
	"cmp"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// State is the condition of a volume on this broker. Of two that apply, the higher one counts.
type State int

// The states. History.Describe has their thresholds.
const (
	Healthy State = iota
	Slow
	Full
	Hanging
	Failing
	Dead    // its mount is lost, or it cannot be opened
	Refused // it has failed a storage trial
)

// Role is what a broker needs a volume for.
type Role int

// The roles. One mount can have the first two.
const (
	Data Role = iota
	Cluster
	Other
)

// Rank orders brokers by their fitness as active controller, which resigns for a broker of a lower
// rank. Brokers exchange the numbers.
type Rank int32

// The ranks.
const (
	Fit      Rank = iota
	Degraded      // some of a controller's work may wait or fail
	Impaired      // it is a standby for a fault, or has lost its platform; no volume's state causes this
	Unable        // it stands for election only if no other broker is better
	Barred        // it never stands, and resigns without a successor
)

// rule is one cell of the table.
type rule struct {
	// leads is false if the volume's partitions must leave. For the data and the cluster directory
	// these are all partitions, and the broker is not ready.
	leads     bool
	rank      Rank
	successor bool // an active controller may resign for this broker
}

// table ignores a slow, hanging or failing volume: only the active controller can tell a bad mount
// from a bad file server, by comparing Fitness.Probes. A term begins with writes to the data and the
// cluster directory, so a successor needs space there.
var table = [...][3]rule{
	//       Data, Cluster, Other
	Healthy: {{true, Fit, true}, {true, Fit, true}, {true, Fit, true}},
	Slow:    {{true, Fit, true}, {true, Fit, true}, {true, Fit, true}},
	Full:    {{true, Fit, false}, {true, Fit, false}, {true, Fit, true}},
	Hanging: {{true, Fit, true}, {true, Fit, true}, {true, Fit, true}},
	Failing: {{true, Fit, true}, {true, Fit, true}, {true, Fit, true}},
	Dead:    {{false, Unable, false}, {false, Unable, false}, {false, Degraded, true}},
	Refused: {{false, Unable, false}, {false, Barred, false}, {false, Degraded, true}},
}

// Volume describes one volume of this broker.
type Volume struct {
	Name  string
	Role  Role
	State State
	Cause error // of the State; nil while it is Healthy
	// Recurs is set if it has lost too much time even without its longest outage.
	Recurs bool
	// Probe is empty if the active controller should not compare the volume.
	Probe active.Probe
	// Recent is its entry in active.Evidence.Recent.
	Recent []time.Duration
	// Unwritable is set while writes fail or hang. State also reflects the last five minutes.
	Unwritable bool
}

// Fitness is what a broker may do.
type Fitness struct {
	// Fault is why the broker leads nothing and is not ready, or nil.
	Fault error
	// Volumes are those of the role Other whose partitions it may lead, in order.
	Volumes   []string
	Probes    []active.Probe
	Rank      Rank
	Cause     error // of the Rank; nil while it is Fit
	Successor bool
	// Unwritable is that of the data or cluster directory. The broker might still win elections,
	// and its failing terms would keep a healthy broker from becoming the active controller.
	Unwritable bool
}

// Judge takes the strictest rule of any volume for each decision.
func Judge(volumes []Volume) Fitness {
	f := Fitness{Successor: true}
	for _, v := range volumes {
		r := table[v.State][v.Role]
		if v.Role != Other && !r.leads {
			f.Fault = cmp.Or(f.Fault, v.Cause)
		} else if v.Role == Other && r.leads {
			f.Volumes = append(f.Volumes, v.Name)
		}
		if v.Probe.Volume != "" {
			f.Probes = append(f.Probes, v.Probe)
		}
		f.Demote(r.rank, v.Cause)
		f.Unwritable = f.Unwritable || v.Role != Other && v.Unwritable
		f.Successor = f.Successor && r.successor && !f.Unwritable
	}
	slices.Sort(f.Volumes)
	return f
}

// Demote sets the rank, unless it is worse already.
func (f *Fitness) Demote(rank Rank, cause error) {
	if rank > f.Rank {
		f.Rank, f.Cause = rank, cause
	}
}

// Stands reports whether the broker may claim a vacant controller role. outranked means that another
// broker has a lower rank.
func (f Fitness) Stands(outranked bool) bool {
	return f.Rank < Unable && !f.Unwritable || f.Rank <= Unable && !outranked
}
