package assignment

// Standby is the reason why a live broker should lead no partitions. It is empty for an ordinary
// broker. A standby still leads if no broker with a milder reason, or with none, is available.
type Standby string

// The reasons, mildest first. A broker reports OutsideRacks, Settling, NoAddress and Drained. The
// active controller decides the others, by comparing the brokers.
const (
	OutsideRacks Standby = "outside the preferred racks"
	Unstable     Standby = "failed repeatedly"          // it was fenced several times, or keeps freezing
	Settling     Standby = "waiting for DNS caches"     // it has restarted, and its name may give an old address
	NoAddress    Standby = "no address yet"             // an external listener lacks its address or certificate
	Drained      Standby = "drained"                    // by an administrator
	Unreachable  Standby = "cut off from other brokers" // a link between it and another broker fails
	Slow         Standby = "slow"                       // a volume is much slower than on other brokers
	WriteErrors  Standby = "write errors"               // on a volume that other brokers can write to
)
