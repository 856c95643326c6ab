// Package canary measures what applications notice of changes to a cluster. An application
// is an idempotent producer and a classic group with one consumer, on a topic of its own, with the
// default timeouts and backoffs of its client library. The producers of OtherLibraries have only
// their defaults, so most are not idempotent.
//
// Record N of each partition has the value "N SENT". Applications report these lines, with times in
// Unix milliseconds:
//
//	acked PARTITION OFFSET N SENT NOW
//	read PARTITION OFFSET N SENT NOW
//	assigned
//	unsent TEXT
//	failed TEXT
package canary

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// By default, each of a topic's Partitions gets a record in each Interval.
const (
	Partitions = 12
	Interval   = 50 * time.Millisecond
)

// The client libraries. Each is also the name of its application's topic and group.
const (
	Java       = "java"
	Librdkafka = "librdkafka"
	Franz      = "franz-go"
)

// Libraries lists the client libraries.
func Libraries() []string { return []string{Java, Librdkafka, Franz} }

// Libraries whose producers may give a record up, or repeat it. They know no Workload and no TLS.
const (
	saramaGo     = "sarama"
	kafkaGo      = "kafka-go"
	kafkaJS      = "kafkajs"
	platformatic = "platformatic"
	aiokafka     = "aiokafka"
	kafkaPython  = "kafka-python"
)

// OtherLibraries lists those that need make canary-clients, or that run only on request.
func OtherLibraries() []string {
	return []string{saramaGo, kafkaGo, kafkaJS, platformatic, aiokafka, kafkaPython}
}

// Suffixes for the names of Libraries.
const (
	short = "-short" // as with Options.ShortProducerTimeouts
	wide  = "-wide"  // its consumer also subscribes to IdleTopic
)

// IdleTopic must exist before a wide consumer starts. Its records are not checked.
const IdleTopic = "idle"

// Clients lists all values for Options.Libraries.
func Clients() []string {
	all := append(Libraries(), OtherLibraries()...)
	for _, suffix := range []string{short, wide} {
		for _, library := range Libraries() {
			all = append(all, library+suffix)
		}
	}
	return all
}

func libraryOf(client string) string {
	return strings.TrimSuffix(strings.TrimSuffix(client, short), wide)
}

// Observation is what an application noticed in a span of time.
type Observation struct {
	// Acknowledged and Read are the longest times from sending a record.
	Acknowledged, Read time.Duration
	Rebalances         int
	// Unsent counts the records that a producer of OneRetry has given up.
	Unsent int
	// Errors include records that were lost, repeated or out of order.
	Errors []string
}

// Application collects the lines of one application.
type Application struct {
	Library    string
	Topic      string // also its group
	workload   Workload
	topics     []string // of its consumer
	partitions int
	interval   time.Duration
	starts     map[int32]int64 // the offset of record 0, by partition

	mu          sync.Mutex
	observed    Observation
	acked, read progress
}

type progress struct {
	next []int64 // record number, by partition
	sent []int64 // of the last record
}

func newApplication(library string, partitions int, interval time.Duration) *Application {
	none := func() progress { return progress{make([]int64, partitions), make([]int64, partitions)} }
	return &Application{Library: library, partitions: partitions, interval: interval, acked: none(), read: none()}
}

// Observe waits until all records sent so far are acknowledged and read, and returns what has
// happened since the last call.
func (a *Application) Observe(ctx context.Context) (Observation, error) {
	now := time.Now().UnixMilli()
	poll := time.NewTicker(Interval)
	defer poll.Stop()
	for !a.passed(now) && ctx.Err() == nil {
		<-poll.C
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	observed := a.observed
	a.observed = Observation{}
	if ctx.Err() != nil {
		return observed, errors.Join(ctx.Err(),
			fmt.Errorf("%s: acknowledged %v, read %v, errors %q", a.Library, a.acked.next, a.read.next, observed.Errors))
	}
	return observed, nil
}

func (a *Application) passed(moment int64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return min(slices.Min(a.acked.sent), slices.Min(a.read.sent)) > moment
}

func (a *Application) record(line string) {
	var event string
	var partition, offset, number, sent, now int64
	_, err := fmt.Sscan(line, &event, &partition, &offset, &number, &sent, &now)
	a.mu.Lock()
	defer a.mu.Unlock()
	advance := func(p *progress, longest *time.Duration) {
		other := slices.Contains(OtherLibraries(), a.Library)
		if other { // only the consumer's offsets must follow each other
			number = offset - a.starts[int32(partition)]
		}
		if (!other || p == &a.read) && !a.follows(p, partition, offset, number) {
			a.observed.Errors = append(a.observed.Errors, fmt.Sprintf("%s, want record %d", line, p.next[partition]))
		}
		p.next[partition], p.sent[partition] = number+1, sent
		*longest = max(*longest, time.Duration(now-sent)*time.Millisecond)
	}
	switch {
	case event == "acked" && err == nil:
		advance(&a.acked, &a.observed.Acknowledged)
	case event == "read" && err == nil:
		advance(&a.read, &a.observed.Read)
	case event == "unsent" && a.workload == OneRetry:
		a.observed.Unsent++
	case event == "assigned":
		a.observed.Rebalances++
	default:
		a.observed.Errors = append(a.observed.Errors, line)
	}
}
