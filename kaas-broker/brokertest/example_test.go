package brokertest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

// In a test of your own, t is the test's.
func Example() {
	test := func(t testing.TB) {
		broker := brokertest.Start(t)
		broker.CreateTopic("orders", 1, nil)

		client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap()...), kgo.ConsumeTopics("orders"), kgo.DefaultProduceTopic("orders"))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		if err := client.ProduceSync(context.Background(), kgo.StringRecord("one coffee")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		fetches := client.PollFetches(context.Background())
		for _, record := range fetches.Records() {
			fmt.Printf("%s, offset %d\n", record.Value, record.Offset)
		}
	}
	runAsTest(test)
	// Output: one coffee, offset 0
}

// The answer to the first Produce request is lost. The client under test sends the record again,
// and the broker recognizes it.
func ExampleBroker_Intercept() {
	test := func(t testing.TB) {
		broker := brokertest.Start(t)
		broker.CreateTopic("orders", 1, nil)
		const produce = 0
		lost := broker.Intercept(produce, 1, brokertest.DropAnswer())

		client, err := kgo.NewClient(
			kgo.SeedBrokers(broker.Bootstrap()...), kgo.DefaultProduceTopic("orders"),
			kgo.MetadataMinAge(10*time.Millisecond), // so that the second attempt does not wait for 5 s
		)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		first, err := client.ProduceSync(context.Background(), kgo.StringRecord("one coffee")).First()
		fmt.Println(err, "offset", first.Offset, "after", lost.Hits(), "lost answer")
		second, err := client.ProduceSync(context.Background(), kgo.StringRecord("one cake")).First()
		fmt.Println(err, "offset", second.Offset)
	}
	runAsTest(test)
	// Output:
	// <nil> offset 0 after 1 lost answer
	// <nil> offset 1
}

// A record that was acknowledged before its leader crashed is read from another broker.
func ExampleStartCluster() {
	test := func(t testing.TB) {
		cluster := brokertest.StartCluster(t, 3)
		cluster.CreateTopic("orders", 1, nil)

		producer, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.DefaultProduceTopic("orders"))
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		if err := producer.ProduceSync(t.Context(), kgo.StringRecord("one coffee")).FirstErr(); err != nil {
			t.Fatal(err)
		}

		cluster.Leader("orders", 0).Kill()

		leader := cluster.Leader("orders", 0) // waits for the failover
		consumer, err := kgo.NewClient(kgo.SeedBrokers(leader.Addr()), kgo.ConsumeTopics("orders"))
		if err != nil {
			t.Fatal(err)
		}
		defer consumer.Close()
		for _, record := range consumer.PollFetches(t.Context()).Records() {
			fmt.Printf("%s\n", record.Value)
		}
	}
	runAsTest(test)
	// Output: one coffee
}

// Only the user with an ACL can produce.
func ExampleAuthorization() {
	test := func(t testing.TB) {
		broker := brokertest.Start(t, brokertest.Authorization())
		broker.CreateTopic("orders", 1, nil)
		broker.CreateUser("ada", "secret")
		broker.CreateUser("bob", "secret")
		broker.Allow("ada", brokertest.Topic("orders"), brokertest.Write)

		for _, user := range []string{"ada", "bob"} {
			client, err := kgo.NewClient(
				kgo.SeedBrokers(broker.Bootstrap()...), kgo.DefaultProduceTopic("orders"),
				kgo.SASL(scram.Auth{User: user, Pass: "secret"}.AsSha512Mechanism()),
			)
			if err != nil {
				t.Fatal(err)
			}
			err = client.ProduceSync(t.Context(), kgo.StringRecord("one coffee")).FirstErr()
			fmt.Println(user, "produced:", err == nil, "refused:", errors.Is(err, kerr.TopicAuthorizationFailed))
			client.Close()
		}
	}
	runAsTest(test)
	// Output:
	// ada produced: true refused: false
	// bob produced: false refused: true
}
