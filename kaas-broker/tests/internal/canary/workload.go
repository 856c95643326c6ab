package canary

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Workload changes what applications do. The zero value is that of the package's description.
type Workload string

const (
	// Transactions sends the records of each interval in one transaction. The consumer reads
	// committed records, and commits its offsets synchronously.
	Transactions Workload = "transactions"
	// OneRetry lets the producer give a record up after one retry. franz-go uses a single client,
	// so that its consumer's errors can affect the producer.
	OneRetry Workload = "one-retry"
)

// follows reports whether a record may be the next one of its partition.
func (a *Application) follows(p *progress, partition, offset, number int64) bool {
	switch a.workload {
	case Transactions: // markers take offsets too
		return number == p.next[partition]
	case OneRetry:
		return number >= p.next[partition]
	default:
		return number == p.next[partition] && offset == a.starts[int32(partition)]+number
	}
}

// franzClients returns two clients, except for OneRetry. In a single one, the consumer's metadata
// refreshes help the producer.
func (a *Application) franzClients(ctx context.Context, o Options) (producer, consumer *kgo.Client, err error) {
	common := []kgo.Opt{kgo.SeedBrokers(strings.Split(o.Bootstrap, ",")...)}
	if o.TrustedPEM != "" {
		trusted, err := os.ReadFile(o.TrustedPEM)
		if err != nil {
			return nil, nil, err
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(trusted)
		common = append(common, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	producing := append(o.producerOptions(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	consuming := append([]kgo.Opt{
		kgo.WithContext(ctx), kgo.ConsumerGroup(a.Topic), kgo.ConsumeTopics(a.topics...),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { a.record("assigned") }),
	}, common...)
	switch o.Workload {
	case Transactions:
		producing = append(producing, kgo.TransactionalID(a.Topic))
		consuming = append(consuming, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.DisableAutoCommit())
	case OneRetry:
		producer, err = kgo.NewClient(append(append(producing, consuming...), kgo.RecordRetries(1))...)
		return producer, producer, err
	}
	if producer, err = kgo.NewClient(append(producing, common...)...); err != nil {
		return nil, nil, err
	}
	if consumer, err = kgo.NewClient(consuming...); err != nil {
		producer.Close()
	}
	return producer, consumer, err
}

// inTransaction only calls send, unless the workload is Transactions.
func (a *Application) inTransaction(ctx context.Context, producer *kgo.Client, send func()) error {
	if a.workload != Transactions {
		send()
		return nil
	}
	if err := producer.BeginTransaction(); err != nil {
		return err
	}
	send()
	if err := producer.Flush(ctx); err != nil {
		return err
	}
	return producer.EndTransaction(ctx, kgo.TryCommit)
}
