package topicrestore_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// The producer does not retry, so it also fails if its partition moves to make room for the new ones.
func TestRestoreDoesNotInterruptAnotherTopic(t *testing.T) {
	for _, topics := range [][]string{{"orders", "visits"}, {"visits", "orders"}} {
		for _, brokers := range []int{2, 3} {
			t.Run(fmt.Sprintf("%s first on %d brokers", topics[0], brokers), func(t *testing.T) {
				play(t, testcluster.Options{Brokers: brokers}, func(s *site) {
					for _, topic := range topics { // The order decides their leaders.
						s.do("topics create -p 1 "+topic, "produce -t "+topic+" first")
					}
					s.do("groups reset-offsets billing -t orders --to 1", "snapshots create nightly", "topics delete orders")
					stop := s.keepWriting("visits")

					s.do("topics restore orders visits=visits-old --groups" + fromNightly)
					time.Sleep(time.Minute) // Rebalancing would begin within this time.

					s.expectValues("visits", "first "+strings.Join(stop(), " "))
					s.expectValues("visits-old", "first")
				})
			})
		}
	}
}

// keepWriting fails the test at the first error. stop returns the acknowledged values.
func (s *site) keepWriting(topic string) (stop func() []string) {
	client := s.client(kgo.DefaultProduceTopic(topic), kgo.RecordRetries(0))
	ctx, cancel := context.WithCancel(s.t.Context())
	acknowledged := make(chan []string, 1)
	go func() {
		var values []string
		defer func() { acknowledged <- values }()
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			value := strconv.Itoa(len(values))
			if err := client.ProduceSync(s.t.Context(), kgo.StringRecord(value)).FirstErr(); err != nil {
				s.t.Errorf("write to %s: %v", topic, err)
				return
			}
			values = append(values, value)
		}
	}()
	return func() []string {
		cancel()
		return <-acknowledged
	}
}
