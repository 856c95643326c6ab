package broker_test

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// client talks to a broker from a machine that is never cut off.
func (f *fixture) client(at *node, options ...kgo.Opt) *kgo.Client {
	f.t.Helper()
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(at.Addr("PLAINTEXT").String()), kgo.Dialer(f.Client(1)), kgo.DisableClientMetrics())...)
	must.Succeed(f.t, err)
	return client
}

// ask sends a request to exactly this broker.
func (f *fixture) ask(at *node, request kmsg.Request) (kmsg.Response, error) {
	client := f.client(at)
	defer client.Close()
	return client.SeedBrokers()[0].Request(f.t.Context(), request)
}

func (f *fixture) expectError(err error, code *kerr.Error, text string) {
	f.t.Helper()
	if !errors.Is(err, code) || !strings.Contains(err.Error(), text) {
		f.t.Errorf("got %v, want %s with %q", err, code.Message, text)
	}
}

// expectShown checks the finalized level in ApiVersions.
func (f *fixture) expectShown(level int16, nodes ...*node) {
	f.t.Helper()
	for _, n := range nodes {
		answer, err := f.ask(n, &kmsg.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1", NodeID: -1})
		must.Succeed(f.t, err)
		features := answer.(*kmsg.ApiVersionsResponse).FinalizedFeatures
		if !slices.ContainsFunc(features, func(feature kmsg.ApiVersionsResponseFinalizedFeature) bool {
			return feature.Name == formats.Feature && feature.MaxVersionLevel == level
		}) {
			f.t.Errorf("broker %d shows %+v, want level %d", n.id(), features, level)
		}
	}
}

// produce appends a record to each partition of the topic, all at once.
func (f *fixture) produce(at *node) {
	f.t.Helper()
	client := f.client(at, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite())
	defer client.Close()
	var records []*kgo.Record
	for partition := range int32(testPartitions) {
		records = append(records, &kgo.Record{Topic: "orders", Partition: partition, Value: []byte("order")})
	}
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	must.Succeed(f.t, client.ProduceSync(ctx, records...).FirstErr())
}

// expectRecords checks that the records of so many calls of produce can be read.
func (f *fixture) expectRecords(at *node, rounds int) {
	f.t.Helper()
	client := f.client(at, kgo.ConsumeTopics("orders"))
	defer client.Close()
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	read := 0
	for read < rounds*testPartitions && ctx.Err() == nil {
		read += client.PollFetches(ctx).NumRecords()
	}
	if read != rounds*testPartitions {
		f.t.Errorf("read %d records, want %d", read, rounds*testPartitions)
	}
}

// keep takes the topic out of service.
func (f *fixture) keep(controller *node) {
	f.t.Helper()
	term := controller.term.Load()
	must.Succeed(f.t, term.Keep(f.t.Context(), term.Assignment().Topics()[0].ID, time.Hour))
}

func (f *fixture) restore(controller *node) {
	f.t.Helper()
	term := controller.term.Load()
	_, err := term.Restore(f.t.Context(), term.Assignment().Topics()[0].ID)
	must.Succeed(f.t, err)
}

// storedState is what a volume holds of journals.
type storedState struct {
	identity, volumeIdentity int // the versions of cluster.json and of the identity file
	logs, bound              int // partitions and slots
	journals                 []string
}

func (f *fixture) stored() storedState {
	f.t.Helper()
	return storedOn(f.t, f.Volume(testcluster.Data).Direct)
}

func storedOn(t *testing.T, volume vfs.FS) (s storedState) {
	t.Helper()
	var visit func(at string)
	visit = func(at string) {
		dir, err := volume.OpenDir(at)
		if errors.Is(err, fs.ErrNotExist) {
			return // a heartbeat
		}
		must.Succeed(t, err)
		defer dir.Close()
		entries, err := dir.List()
		must.Succeed(t, err)
		if slices.ContainsFunc(entries, func(e vfs.Entry) bool { return strings.HasPrefix(e.Name, "manifest.") }) {
			journal, err := logtool.BoundJournal(dir)
			must.Succeed(t, err)
			if s.logs++; journal != "" {
				s.bound++
			}
			return
		}
		for _, e := range entries {
			switch below := path.Join(at, e.Name); {
			case below == path.Join(config.ClusterName, clusterdir.IdentityName):
				s.identity = versionOf(t, dir, e.Name)
			case below == ".kaas-volume.json":
				s.volumeIdentity = versionOf(t, dir, e.Name)
			case path.Base(at) == storage.JournalDir && e.IsDir:
				// A witness counts as its journal, also where it is left alone.
				if name := witnessName.ReplaceAllString(below, ".$1"); !slices.Contains(s.journals, name) {
					s.journals = append(s.journals, name)
				}
			case e.IsDir:
				visit(below)
			}
		}
	}
	visit(".")
	return s
}

func versionOf(t *testing.T, dir vfs.Dir, name string) int {
	t.Helper()
	data, err := vfs.ReadFile(dir, name, 1<<16)
	must.Succeed(t, err)
	var file struct {
		Version int `json:"version"`
	}
	must.Succeed(t, json.Unmarshal(data, &file))
	return file.Version
}

// expectRaised checks that everything is bound, and that earlier releases are locked out.
func (f *fixture) expectRaised() {
	f.t.Helper()
	if s := f.stored(); s.identity != 3 || s.volumeIdentity != 2 || s.bound != s.logs || s.logs == 0 {
		f.t.Errorf("the volume has %+v", s)
	}
}

func asSingleBroker(f *fixture) { f.options.Single, f.overrides = true, []string{} }

// withBulk adds a second volume.
func withBulk(f *fixture) { f.options.Volumes = []string{"bulk"} }

// inBothModes runs a test on a single broker and on a cluster.
func inBothModes(t *testing.T, prepare, play func(f *fixture)) {
	t.Helper()
	t.Run("single", func(t *testing.T) {
		playCluster(t, 1, func(f *fixture) { asSingleBroker(f); prepare(f) }, play)
	})
	t.Run("cluster", func(t *testing.T) { playCluster(t, 3, prepare, play) })
}

func asNew(*fixture) {}

// activeController works for a single broker too.
func (f *fixture) activeController() *node {
	if f.options.Single {
		return f.nodes[len(f.nodes)-1]
	}
	controller, _ := f.roles()
	return controller
}

var witnessName = regexp.MustCompile(`\.22222222(\w+)[A-J]{20}$`)
