package upgrade

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// fixture is the content of testdata/<commit>.json.
type fixture struct {
	Release harness.Release `json:"release"`
	// Started is earlier than every time in the data.
	Started time.Time `json:"started"`
	// Producers are the clients that were active at the kill, by name.
	Producers map[string]*producer `json:"producers"`
	Member    member               `json:"member"`
	// Consumer is the member of the group with the consumer protocol.
	Consumer member `json:"consumer,omitzero"`
	// Streams is the member of the streams group.
	Streams member      `json:"streams,omitzero"`
	Seen    observation `json:"seen"`
}

func (f *fixture) path(suffix string) string {
	return filepath.Join("testdata", f.Release.String()+suffix)
}

// isCluster reports whether the fixture has three brokers, two volumes, users, ACLs, quotas and
// dynamic broker settings.
func (f *fixture) isCluster() bool { return f.Release != harness.FirstRelease }

// restore unpacks the fixture of a release into a new directory.
func restore(t *testing.T, release harness.Release) (f *fixture, dir string) {
	t.Helper()
	f = &fixture{Release: release}
	description, err := os.ReadFile(f.path(".json"))
	if err != nil {
		t.Fatalf("release %s has no fixture; record it with `KAAS_RECORD=1 go test -run TestRecord ./upgrade`: %v", release, err)
	}
	must.Succeed(t, json.Unmarshal(description, f))
	if f.Release != release || len(f.Seen) == 0 {
		t.Fatalf("the fixture for %s is of release %q and has %d sections", release, string(f.Release), len(f.Seen))
	}
	if !release.HasLevel5() { // the migration enables all features
		f.Seen["features"] = lines{"group.version=1", "kaas.format.level=5", "share.version=1", "streams.version=1", "transaction.version=2"}
	}
	packed, err := os.ReadFile(f.path(".tar.gz"))
	must.Succeed(t, err)
	dir = filepath.Join(t.TempDir(), "another path")
	must.Succeed(t, os.Mkdir(dir, 0o700))
	unpack(t, packed, dir)
	return f, dir
}

// TestRecord writes the fixtures that are missing.
func TestRecord(t *testing.T) {
	if os.Getenv("KAAS_RECORD") != "1" {
		t.Skip("set KAAS_RECORD=1 to record the fixtures of new releases")
	}
	for _, release := range harness.Releases(t) {
		f := &fixture{Release: release}
		if _, err := os.Stat(f.path(".json")); err != nil {
			t.Run(release.String(), f.record)
		}
	}
}

func (f *fixture) record(t *testing.T) {
	dir := t.TempDir()
	// Brokers buffer journaled records, and write .lengths files, only on a file server.
	mount, _ := launchFiler(t, dir, buildFiler(t))
	f.fill(t, f.Release.Binary(t), mount)
	if _, content := journaledSegment(t, dir); bytes.Contains(content, []byte("second")) {
		t.Errorf("the last record of %s is in its segment, so the fixture would need no journal replay", journaled)
	}
	if t.Failed() {
		return
	}

	description, err := json.MarshalIndent(f, "", "  ")
	must.Succeed(t, err)
	must.Succeed(t, os.WriteFile(f.path(".tar.gz"), pack(t, dir), 0o644))
	must.Succeed(t, os.WriteFile(f.path(".json"), append(description, '\n'), 0o644))
}

// fill runs the workload with a binary, observes the result, and kills the cluster. The mirror's
// source is stopped, or nil below format level 4.
func (f *fixture) fill(t *testing.T, binary, dir string) (cluster *harness.Cluster, source *harness.Broker) {
	f.Started = time.Now().UTC().Truncate(time.Second)
	if f.isCluster() {
		must.Succeed(t, os.Mkdir(filepath.Join(dir, bulkVolume), 0o700))
	}
	if f.Release.HasLevel4() {
		must.Succeed(t, os.Mkdir(filepath.Join(dir, remoteDir), 0o700))
	}
	cluster = &harness.Cluster{}
	for _, n := range f.nodes(t, dir) {
		cluster.Brokers = append(cluster.Brokers, harness.Start(t, harness.Options{
			Binary: binary, Dir: filepath.Join(dir, dataVolume), Listeners: n.listeners, Flags: n.flags, Decodes: harness.ForcedSites(),
		}))
	}
	settle := func() *client {
		if f.isCluster() {
			cluster.Settle(t)
		}
		c := connect(t, cluster.Bootstrap())
		c.release = binary
		return c
	}

	w := &workload{client: settle(), fixture: f}
	w.beforeRestart()
	if f.isCluster() {
		w.administer(dir)
	}
	if f.Release.HasSnapshots() {
		w.useSnapshots()
	}
	w.kafka.Close()
	for _, b := range cluster.Brokers {
		b.Stop(t)
	}
	cluster.Resume(t)
	w.client = settle()
	if f.Release.HasLevel4() {
		source = harness.Start(t, harness.Options{Binary: binary, Dir: filepath.Join(dir, sourceDir, dataVolume), Address: sourceAddress, Flags: sourceFlags})
		defer source.Stop(t)
		w.useLevel4()
	}
	w.afterRestart()
	if f.Release.HasLevel5() {
		w.useLevel5()
	}
	if f.Release.HasLevel3() {
		w.useLevel3()
	}
	f.Seen = w.observe(f)
	if f.Release.HasLevel3() {
		w.fillJournal()
	}
	for _, b := range cluster.Brokers {
		b.Kill(t)
	}
	return cluster, source
}
