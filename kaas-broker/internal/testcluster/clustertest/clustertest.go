// Package clustertest drives a testcluster.Cluster as its users do: with the command line, and with
// franz-go.
package clustertest

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// Site is a running cluster. Its methods fail the test on errors.
type Site struct {
	*testcluster.Cluster
	T *testing.T

	clients []*kgo.Client
}

// Play runs a test in virtual time, on a cluster that has settled.
func Play(t *testing.T, o testcluster.Options, play func(*Site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // lets abandoned connections end
		s := Start(t, o)
		defer s.End()
		play(s)
	})
}

// Start starts a further cluster within Play. The caller must End it.
func Start(t *testing.T, o testcluster.Options) *Site {
	s := &Site{Cluster: testcluster.Start(t, o), T: t}
	time.Sleep(10 * time.Second)
	return s
}

// End closes the clients and the cluster.
func (s *Site) End() {
	for _, client := range s.clients {
		client.Close()
	}
	s.Cluster.End()
}

// Try runs a command line without its leading "kaas".
func (s *Site) Try(line string) (output string, succeeded bool) {
	return s.TryArguments(strings.Fields(line))
}

// TryArguments is Try for arguments that may have spaces.
func (s *Site) TryArguments(arguments []string) (output string, succeeded bool) {
	var text bytes.Buffer
	code := cli.Run(arguments, cli.Process{
		Context: s.T.Context(), Environ: []string{"KAAS_BOOTSTRAP_SERVER=" + strings.Join(s.Bootstrap(), ",")},
		Stdin: strings.NewReader(""), Stdout: &text, Stderr: &text, Dial: s.Client(2),
	})
	return text.String(), code == 0
}

// Kaas is Try for a line that must succeed.
func (s *Site) Kaas(line string) string {
	s.T.Helper()
	output, succeeded := s.Try(line)
	if !succeeded {
		s.T.Fatalf("kaas %s: %s", line, output)
	}
	return output
}

// Expect waits until the output of a command line has a text. Runs of spaces count as one.
func (s *Site) Expect(line, text string) {
	s.T.Helper()
	for deadline := time.Now().Add(90 * time.Second); ; time.Sleep(2 * time.Second) {
		output, _ := s.Try(line)
		if strings.Contains(strings.Join(strings.Fields(output), " "), text) {
			return
		}
		if time.Now().After(deadline) {
			s.T.Fatalf("kaas %s does not print %q:\n%s", line, text, output)
		}
	}
}

// NewClient returns a client that End closes. It produces to the partitions that its records name.
func (s *Site) NewClient(options ...kgo.Opt) *kgo.Client {
	s.T.Helper()
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(s.Bootstrap()...), kgo.Dialer(s.Client(1)), kgo.DisableClientMetrics(), kgo.RecordPartitioner(kgo.ManualPartitioner()),
	}, options...)...)
	must.Succeed(s.T, err)
	s.clients = append(s.clients, client)
	return client
}

// Read returns all records of a topic.
func (s *Site) Read(topic string) (records []*kgo.Record) {
	s.T.Helper()
	// The first fetch can lack some partitions, so its long poll must end before the timeout below.
	client := s.NewClient(kgo.ConsumeTopics(topic), kgo.FetchMaxWait(time.Second))
	defer client.Close()
	for {
		ctx, cancel := context.WithTimeout(s.T.Context(), 3*time.Second)
		fetched := client.PollFetches(ctx).Records()
		if cancel(); len(fetched) == 0 {
			return records
		}
		records = append(records, fetched...)
	}
}

// Leader returns the node that leads a partition.
func (s *Site) Leader(topic string, partition int32) int {
	s.T.Helper()
	topics, err := kadm.NewClient(s.NewClient()).ListTopicsWithInternal(s.T.Context(), topic)
	must.Succeed(s.T, err)
	return int(topics[topic].Partitions[partition].Leader)
}

// Lead makes a node the leader of a partition.
func (s *Site) Lead(topic string, partition int32, node int) {
	s.T.Helper()
	var moves kadm.AlterPartitionAssignmentsReq
	moves.Assign(topic, partition, []int32{int32(node)})
	_, err := kadm.NewClient(s.NewClient()).AlterPartitionAssignments(s.T.Context(), moves)
	must.Succeed(s.T, err)
	if time.Sleep(5 * time.Second); s.Leader(topic, partition) != node {
		s.T.Fatalf("broker %d does not lead %s-%d", node, topic, partition)
	}
}
