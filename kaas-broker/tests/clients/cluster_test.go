package clients

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// pair is a producer and a member of a group of one client.
type pair struct {
	name string
	// write begins to send to partition 0, idempotently unless repeats says that this client
	// cannot.
	write   func(t *testing.T, address, topic string) sender
	repeats bool
	read    func(c *churn) crew
}

// sender takes one record after the other. Its errors are those that reach an application.
type sender interface {
	send(r record) error
	finish() error
}

func pairs(t *testing.T) []pair {
	t.Helper()
	tabbed := func(r record) string { return r.Key + "\t" + r.Value }
	encoded := func(r record) string {
		text, err := json.Marshal(r)
		if err != nil {
			panic(err)
		}
		return string(text)
	}
	java := func(version string) pair {
		return pair{
			name: "java-" + version,
			write: func(t *testing.T, address, topic string) sender {
				return newProgramSender(t, harness.Java(t, version, "Writer", "bootstrap.servers="+address, "topic="+topic), tabbed)
			},
			read: func(c *churn) crew {
				return newJavaCrewOf(c.t, version, c.broker.Bootstrap(), c.topic, c.group, "range", c.witness)
			},
		}
	}
	all := []pair{
		java(java37),
		{
			name: "librdkafka", read: newKcatCrew,
			write: func(t *testing.T, address, topic string) sender {
				command := confluentScript().command(t)
				command.Arguments = append(command.Arguments, "produce", "bootstrap="+address, "topic="+topic, "enable.idempotence=true")
				return newProgramSender(t, command, encoded)
			},
		},
		{
			name: "kafkajs", read: newKafkaJSCrew,
			write: func(t *testing.T, address, topic string) sender {
				command := kafkaJSScript().command(t)
				command.Arguments = append(command.Arguments, "stream", "bootstrap="+address, "topic="+topic)
				return newProgramSender(t, command, encoded)
			},
		},
		{name: "franz-go", write: newFranzSender, read: func(c *churn) crew { return newFranzCrew(c, kgo.CooperativeStickyBalancer()) }},
		{name: "sarama", write: newSaramaSender, read: newSaramaCrew},
		{name: "kafka-go", write: newKafkaGoSender, repeats: true, read: newKafkaGoCrew},
	}
	t.Run("find java-"+java43, func(t *testing.T) { // a subtest, so that only this client is skipped
		harness.ShellTools(t, java43)
		all = append(all, java(java43))
	})
	return all
}

// stream is a pair at work.
type stream struct {
	pair
	*churn
	writer sender
	sent   []record
}

// Each client writes and reads while the brokers are restarted one after the other, and killed. No
// error reaches the application, and each record is there once, in order. senders_test.go says
// where a producer needs more than its library's defaults.
func TestClientsOutliveBrokersOfACluster(t *testing.T) {
	t.Parallel()
	c := harness.StartCluster(t, 3, harness.Options{Overrides: inChurn})
	var streams []*stream
	var feeders sync.WaitGroup
	var fed atomic.Bool
	defer feeders.Wait()
	defer fed.Store(true)
	for _, p := range pairs(t) {
		if !testtier.Long() && nightlyClients.MatchString(p.name) {
			continue
		}
		topic := uniqueName(t) + "-" + p.name
		createTopic(t, c.Bootstrap(), topic, 1)
		s := &stream{pair: p, churn: &churn{t: t, broker: c, topic: topic, group: topic, witness: newWitness(t, 1)}}
		s.crew = p.read(s.churn)
		s.crew.join("reader", false)
		s.writer = p.write(t, c.Bootstrap(), topic)
		streams = append(streams, s)
		feeders.Go(func() {
			for ; !fed.Load(); time.Sleep(5 * time.Millisecond) {
				if int64(len(s.sent))-s.witness.readings() > maxUnread {
					continue
				}
				r := record{Key: p.name, Value: fmt.Sprint(len(s.sent))}
				s.sent = append(s.sent, r)
				if err := s.writer.send(r); err != nil {
					t.Errorf("%s: record %d: %v", p.name, len(s.sent)-1, err)
					return
				}
			}
		})
	}
	goOn(t, streams)
	for _, fault := range []struct {
		name   string
		happen func()
	}{
		{"rolling restart", func() { c.Restart(t) }},
		{"kill -9 of the controller", func() { c.Kill(t) }},
		{"kill -9 of a follower", func() { c.Follower(t).Kill(t) }},
	} {
		fault.happen()
		t.Logf("%s: 100 more records were read by %s", fault.name, goOn(t, streams))
		c.Resume(t)
		c.Settle(t)
	}
	goOn(t, streams)
	fed.Store(true)
	feeders.Wait()
	for _, s := range streams {
		s.finish()
	}
}

// maxUnread keeps a producer that is short of CPU from collecting more records than it can send before its end.
const maxUnread = 300

// goOn waits until each client has read 100 more records, and tells how long each one took.
func goOn(t *testing.T, streams []*stream) string {
	t.Helper()
	began := time.Now()
	targets := map[*stream]int64{}
	for _, s := range streams {
		targets[s] = s.witness.readings() + 100
	}
	var took []string
	harness.Eventually(t, time.Minute, func() error {
		if t.Failed() {
			t.FailNow() // the rest would say nothing more
		}
		for s, target := range targets {
			if s.witness.readings() >= target {
				took = append(took, fmt.Sprintf("%s %.1f s", s.name, time.Since(began).Seconds()))
				delete(targets, s)
			}
		}
		for s := range targets {
			return fmt.Errorf("%s stands still at %d readings", s.name, s.witness.readings())
		}
		return nil
	})
	return strings.Join(took, ", ")
}

// finish ends both and judges what they have done.
func (s *stream) finish() {
	s.t.Helper()
	if err := s.writer.finish(); err != nil {
		s.t.Errorf("%s: %v", s.name, err)
	}
	end := int(endOffset(s.t, s.broker.Bootstrap(), s.topic, 0))
	log := franzConsume(s.t, s.broker.Bootstrap(), s.topic, end)
	if s.repeats {
		seen := map[record]bool{}
		log = slices.DeleteFunc(log, func(r record) bool {
			again := seen[r]
			seen[r] = true
			return again
		})
	}
	compare(s.t, log, s.sent)
	harness.Eventually(s.t, time.Minute, func() error {
		if read := s.witness.distinct(0); read < end {
			return fmt.Errorf("%s has read %d of %d records", s.name, read, end)
		}
		return nil
	})
	s.crew.end("reader")
	s.t.Logf("%s: %d records, %d in the log, read %d times, %d commits refused", s.name, len(s.sent), end, s.witness.readings(), s.witness.refusals())
}
