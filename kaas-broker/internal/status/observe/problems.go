package observe

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// maxListed bounds the problems of a kind that one cause can give every partition.
const maxListed = 10

// FindProblems is the one place that decides what is wrong with a broker. It is the source of
// Problems, which everything else only renders.
//
// A message should stay the same while its problem lasts. One that names a topic must set Topic, so
// that clients without Describe on it do not get the message.
func (b *Broker) FindProblems() []declare.Problem {
	partitions, troubled := b.Partitions.RecentHealth(), b.Partitions.Troubled()
	all := slices.Concat(
		b.volumeProblems(),
		b.mountProblems(),
		b.partitionProblems(&partitions),
		b.takeoverProblems(&partitions),
		producerProblems(troubled),
		b.maintenanceProblems(troubled),
		b.timestampProblems(troubled),
		b.repairProblems(),
		b.expiryProblems(),
		b.leadershipProblems(&partitions),
		b.clusterProblems(),
		connectionProblems(b.Server.Overloads()),
		b.resourceProblems(),
		b.Waits.problems(),
		b.tieringProblems(),
		b.backupProblems(),
		b.teamProblems(),
		new(findings(b.DeadLetters.Problems())).abridged(),
		b.streamsDisabled(),
		b.OffsetEcho.Problems(),
		mirrorProblems(b.Cluster.Mirrors().Statuses()),
	)
	if sampled := b.sampled.Load(); sampled != nil {
		all = append(all, *sampled...)
	}
	return all
}

// findings collects problems.
type findings []declare.Problem

func (f *findings) addf(kind declare.ProblemKind, format string, arguments ...any) {
	f.topicf(kind, "", format, arguments...)
}

func (f *findings) topicf(kind declare.ProblemKind, topic, format string, arguments ...any) {
	*f = append(*f, declare.Problem{Kind: kind, Topic: topic, Message: fmt.Sprintf(format, arguments...)})
}

func (f *findings) volumef(kind declare.ProblemKind, volume, format string, arguments ...any) {
	*f = append(*f, declare.Problem{Kind: kind, Volume: volume, Message: fmt.Sprintf(format, arguments...)})
}

// abridged sorts first, so that the same problems are kept each time.
func (f *findings) abridged() findings { return problems.Abridge(problems.Merge(*f), maxListed) }

// onsets remembers since when each subject has been in a state. The zero value is ready to use.
type onsets[K comparable] struct{ since map[K]time.Time }

// lasting takes the subjects that are in the state now, and returns those that have been in it at
// every call during the grace period.
func (o *onsets[K]) lasting(present []K, grace time.Duration) (overdue []K) {
	now, since := time.Now(), make(map[K]time.Time, len(present))
	for _, k := range present {
		if since[k] = cmp.Or(o.since[k], now); now.Sub(since[k]) >= grace {
			overdue = append(overdue, k)
		}
	}
	o.since = since
	return overdue
}
