package groupconfig

import (
	"math"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

// The defaults of the keys that have no public broker key in Kafka.
const (
	defaultRecoveryLag      = 10_000
	defaultTaskOffsetMillis = 60_000
)

// Streams is what applies to one streams group: its own settings over the broker's.
type Streams struct {
	SessionTimeout, HeartbeatInterval, AssignmentInterval time.Duration
	InitialDelay, TaskOffsetInterval                      time.Duration
	Standbys                                              int
	RecoveryLag                                           int64
	RackAwareTags                                         []string
}

// Streams is Of for a streams group. It allocates if there are rack-aware tags.
func (r *Resolver) Streams(group string) Streams {
	d := r.defaults()
	own := d.own(group)
	s := Streams{
		SessionTimeout:     duration(own[keyStreamsSessionTimeout], d.streams.SessionTimeout),
		HeartbeatInterval:  duration(own[keyStreamsHeartbeatInterval], d.streams.HeartbeatInterval),
		AssignmentInterval: duration(own[keyStreamsAssignmentInterval], d.streams.AssignmentInterval),
		InitialDelay:       duration(own[keyInitialDelay], unbounded(d.streams.InitialDelay)),
		TaskOffsetInterval: duration(own[keyTaskOffsetInterval], unbounded(defaultTaskOffsetMillis*time.Millisecond)),
		Standbys:           count(own[StandbyReplicas], d.streams.Standbys),
		RecoveryLag:        int64(count(own[keyRecoveryLag], config.BoundedCount{Default: defaultRecoveryLag, Max: math.MaxInt})),
	}
	tags, set := own[keyRackAwareTags]
	if !set {
		tags = d.streams.RackAwareTags
	}
	if tags != "" {
		s.RackAwareTags = strings.FieldsFunc(tags, func(r rune) bool { return r == ',' })
	}
	return s
}

func unbounded(fallback time.Duration) config.Bounded {
	return config.Bounded{Default: fallback, Max: math.MaxInt64}
}
