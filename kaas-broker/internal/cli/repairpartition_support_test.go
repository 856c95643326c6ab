package cli_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// site is a single broker or a cluster on a real directory, with the topic orders.
type site struct {
	*clitest.Shell
	t         *testing.T
	ctx       context.Context
	dir       string
	brokers   int
	overrides []string
	address   string
	stops     []func()
	producer  *kgo.Client
	// acknowledged has the values of each partition by offset.
	acknowledged [2]map[int64]string
}

func newSite(t *testing.T, brokers int, overrides ...string) *site {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	s := &site{
		t: t, ctx: ctx, dir: t.TempDir(), brokers: brokers, acknowledged: [2]map[int64]string{{}, {}},
		overrides: append(overrides, "kaas.storage.reserve.bytes=0"),
	}
	s.start()
	s.Expect("topics create orders --partitions 2", 0)
	return s
}

func (s *site) start() {
	var addresses []string
	for id := range s.brokers {
		args := []string{"--data-dir", s.dir}
		if s.brokers > 1 {
			args = append(args, "--node-id", fmt.Sprint(id), "--peer-listener", "127.0.0.1:0")
		}
		for _, override := range s.overrides {
			args = append(args, "--override", override)
		}
		b, stop := serve(s.t, nil, config.Input{Args: args})
		s.address, s.stops = b.Addr("PLAINTEXT").String(), append(s.stops, stop)
		addresses = append(addresses, s.address)
	}
	// Until a restarted broker has joined, the others know its previous port.
	if s.brokers > 1 {
		for _, address := range addresses {
			clitest.NewShell(s.t, address).Await("brokers list", 0, addresses...)
		}
	}
	s.Shell, s.producer = clitest.NewShell(s.t, s.address), s.client()
}

func (s *site) stop() {
	for _, stop := range s.stops {
		stop()
	}
	s.stops = nil
}

// kill continues with a copy of the files as they are now.
func (s *site) kill() {
	for {
		image := s.t.TempDir()
		if os.CopyFS(image, os.DirFS(s.dir)) == nil { // fails if a file is renamed meanwhile
			s.stop()
			s.dir = image
			return
		}
		must.Succeed(s.t, s.ctx.Err())
	}
}

func (s *site) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.address), kgo.MetadataMinAge(20*time.Millisecond), kgo.DefaultProduceTopic("orders"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))...)
	must.Succeed(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

// produce writes count batches of one record, whose values begin with "<prefix>-<number>.".
func (s *site) produce(client *kgo.Client, partition int32, prefix string, count, padding int) (last int64) {
	s.t.Helper()
	for n := range count {
		r := &kgo.Record{Partition: partition, Value: fmt.Appendf(nil, "%s-%d.%s", prefix, n, strings.Repeat("x", padding))}
		must.Succeed(s.t, client.ProduceSync(s.ctx, r).FirstErr())
		if _, used := s.acknowledged[partition][r.Offset]; used {
			s.t.Errorf("offset %d is used twice", r.Offset)
		}
		s.acknowledged[partition][r.Offset], last = string(r.Value), r.Offset
	}
	return last
}

func (s *site) files(pattern string) []string {
	s.t.Helper()
	paths, _ := filepath.Glob(filepath.Join(s.dir, pattern))
	if len(paths) == 0 {
		s.t.Fatalf("no file is %s", pattern)
	}
	return paths
}

// flip changes one bit at the last occurrence of a text in the matching files.
func (s *site) flip(pattern, text string) {
	s.t.Helper()
	for _, path := range s.files(pattern) {
		content, err := os.ReadFile(path)
		must.Succeed(s.t, err)
		if at := bytes.LastIndex(content, []byte(text)); at >= 0 {
			content[at+len(text)-1] ^= 1
			must.Succeed(s.t, os.WriteFile(path, content, 0o600))
			return
		}
	}
	s.t.Fatalf("no file %s has %q", pattern, text)
}

func (s *site) repair(arguments string) (result admin.Repairs) {
	s.t.Helper()
	must.Succeed(s.t, json.Unmarshal([]byte(s.Expect("repair-partition -o json "+arguments, 0).Stdout), &result))
	return result
}

// read appends a record, and returns what a read_committed consumer gets up to it.
func (s *site) read(partition int32) map[int64]string {
	s.t.Helper()
	end := s.produce(s.producer, partition, "end", 1, 0)
	consumer := s.client(kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"orders": {partition: kgo.NewOffset().AtStart()}}))
	values := map[int64]string{}
	for values[end] == "" {
		fetches := consumer.PollFetches(s.ctx)
		must.Succeed(s.t, fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) { values[r.Offset] = string(r.Value) })
	}
	return values
}

// expectKept checks that exactly the missing records are gone, and that the repair has said so.
func (s *site) expectKept(r admin.Repair, missing func(offset int64) bool) {
	s.t.Helper()
	values := s.read(r.Partition)
	if !r.Done || !strings.HasPrefix(values[r.NextOffset], "end-") {
		s.t.Errorf("the next record is not where the repair said: %+v", r)
	}
	for offset, value := range s.acknowledged[r.Partition] {
		named := slices.ContainsFunc(r.Lost, func(lost storage.OffsetRange) bool { return lost.First <= offset && offset <= lost.Last })
		if got, kept := values[offset]; kept == missing(offset) || kept && (got != value || named) || !kept && !named && !r.EndUnknown {
			s.t.Fatalf("offset %d has %.20q, and had %.20q: %+v", offset, got, value, r)
		}
	}
	for _, file := range r.Saved {
		_, err := os.Stat(filepath.Join(r.Directory, file))
		must.Succeed(s.t, err)
	}
	s.Expect(fmt.Sprint("repair-partition orders ", r.Partition), 0, "no damage found")
}
