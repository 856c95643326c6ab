package election

import (
	"fmt"
	"strconv"
	"strings"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// heartbeatsDir is the directory of all heartbeats, in the cluster directory.
const heartbeatsDir = "signs"

const (
	brokerPrefix     = "broker."
	controllerPrefix = "controller."
)

// The words in a broker's heartbeat that say whether clients reach it.
const (
	reachedWord = "reached"
	aloneWord   = "alone"
)

// maxAddress is how many bytes of a controller's address fit into the name of its heartbeat when
// all other fields are at their longest.
const maxAddress = 190

// heartbeat is the name of one entry in signs/. An entry is an empty directory, and is renamed to
// count up:
//
//	broker.<node>.<incarnation>.<count>.<reached or alone>
//	controller.<epoch>.<node>.<incarnation>.<count>.<address>
//
// Epoch and count are 8 hexadecimal digits, the other numbers are decimal.
type heartbeat struct {
	controller  bool          // false for a broker's heartbeat
	epoch       storage.Epoch // of a controller
	node        int32
	incarnation int64
	count       uint32
	detail      string // for a broker, whether clients reach it; for a controller, its address
}

// owner is the part of the name that stays for as long as the heartbeat is renewed.
func (s heartbeat) owner() string {
	if s.controller {
		return fmt.Sprintf("%s%08x.%d.%d.", controllerPrefix, s.epoch, s.node, s.incarnation)
	}
	return fmt.Sprintf("%s%d.%d.", brokerPrefix, s.node, s.incarnation)
}

func (s heartbeat) name() string { return fmt.Sprintf("%s%08x.%s", s.owner(), s.count, s.detail) }

// parseHeartbeat accepts exactly what name writes: anything else in the directory is not a
// heartbeat.
func parseHeartbeat(name string) (heartbeat, bool) {
	var s heartbeat
	rest, isBroker := strings.CutPrefix(name, brokerPrefix)
	if !isBroker {
		rest, s.controller = strings.CutPrefix(name, controllerPrefix)
		if !s.controller {
			return heartbeat{}, false
		}
		var digits string
		digits, rest, _ = strings.Cut(rest, ".")
		epoch, err := strconv.ParseInt(digits, 16, 32)
		if err != nil {
			return heartbeat{}, false
		}
		s.epoch = storage.Epoch(epoch)
	}
	const fieldCount = 4 // node, incarnation, count, and a detail that may contain dots
	fields := strings.SplitN(rest, ".", fieldCount)
	if len(fields) != fieldCount {
		return heartbeat{}, false
	}
	node, errNode := strconv.ParseInt(fields[0], 10, 32)
	incarnation, errIncarnation := strconv.ParseInt(fields[1], 10, 64)
	count, errCount := strconv.ParseUint(fields[2], 16, 32)
	if errNode != nil || errIncarnation != nil || errCount != nil {
		return heartbeat{}, false
	}
	if node < 0 || incarnation < 0 || s.epoch < 0 {
		return heartbeat{}, false
	}
	s.node = int32(node)
	s.incarnation = incarnation
	s.count = uint32(count)
	s.detail = fields[3]
	// The comparison rejects other spellings of the numbers, such as a plus sign.
	return s, s.name() == name
}
