//go:build unix

package backup

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// servedRepository is a repository in a directory. Restores read it through restic's REST protocol,
// which here refuses all writes, and counts the bytes.
type servedRepository struct {
	dir, url string
	sent     atomic.Int64
}

func serveRepository(t testing.TB) *servedRepository {
	t.Helper()
	harness.NeedKaas(t)
	r := &servedRepository{dir: t.TempDir()}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	r.url = "rest:" + server.URL + "/"
	r.command(t, harness.Find(t, "restic"), "init", "--repo", r.dir).Run(t)
	return r
}

func (r *servedRepository) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	kind, name := path.Split(request.URL.Path)
	switch {
	case request.Method != http.MethodGet && request.Method != http.MethodHead:
		http.Error(w, "read-only", http.StatusForbidden)
	case name == "":
		listing := []map[string]any{}
		_ = filepath.Walk(filepath.Join(r.dir, path.Base(kind)), func(_ string, info fs.FileInfo, err error) error {
			if err == nil && !info.IsDir() {
				listing = append(listing, map[string]any{"name": info.Name(), "size": info.Size()})
			}
			return nil
		})
		w.Header().Set("Content-Type", "application/vnd.x.restic.rest.v2")
		_ = json.NewEncoder(w).Encode(listing)
	case kind == "/data/":
		http.ServeFile(countingWriter{w, &r.sent}, request, filepath.Join(r.dir, kind, name[:2], name))
	default:
		http.ServeFile(countingWriter{w, &r.sent}, request, filepath.Join(r.dir, kind, name))
	}
}

type countingWriter struct {
	http.ResponseWriter

	sent *atomic.Int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	w.sent.Add(int64(len(p)))
	return w.ResponseWriter.Write(p)
}

// command starts with an empty cache, as a Job does.
func (r *servedRepository) command(t testing.TB, program string, arguments ...string) harness.Command {
	return harness.Command{Program: program, Arguments: arguments, Timeout: time.Hour, Env: []string{
		"RESTIC_REPOSITORY=" + r.url, "RESTIC_PASSWORD=test", "RESTIC_CACHE_DIR=" + t.TempDir(), "PATH=" + os.Getenv("PATH"),
	}}
}

// save backs a new snapshot up, and returns its directories and the size of its cluster directory.
func (r *servedRepository) save(t testing.TB, bootstrap, host string) (dirs []string, clusterBytes int64) {
	t.Helper()
	dirs = strings.Split(strings.TrimSpace(kaas(t, "snapshots create nightly -b "+bootstrap)), "\n")
	r.command(t, harness.Find(t, "restic"), append([]string{"backup", "--repo", r.dir, "--host", host}, dirs...)...).Run(t)
	clusterBytes = bytesBelow(t, filepath.Join(dirs[0], "__cluster"))
	kaas(t, "snapshots delete nightly -b "+bootstrap)
	return dirs, clusterBytes
}

func (r *servedRepository) restore(t testing.TB, line string) harness.Command {
	return r.command(t, harness.Binary(t), strings.Fields("topics restore "+line)...)
}

func bytesBelow(t testing.TB, dir string) (bytes int64) {
	t.Helper()
	must.Succeed(t, filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			bytes += info.Size()
		}
		return err
	}))
	return bytes
}

// writeRandom writes records that restic can neither compress nor deduplicate.
func writeRandom(t testing.TB, bootstrap, topic string, megabytes int) {
	t.Helper()
	var seed [32]byte
	copy(seed[:], topic)
	client, random := connect(t, bootstrap), rand.NewChaCha8(seed)
	for range megabytes {
		var records []*kgo.Record
		for i := range int32(10) {
			records = append(records, &kgo.Record{Topic: topic, Partition: i % partitions, Value: make([]byte, 100_000)})
			_, _ = random.Read(records[i].Value)
		}
		must.Succeed(t, client.ProduceSync(t.Context(), records...).FirstErr())
	}
}

func TestTopicsReturnFromARepository(t *testing.T) {
	t.Parallel()
	repository, bulk := serveRepository(t), filepath.Join(t.TempDir(), "bulk[1]*") // restic reads paths as patterns
	must.Succeed(t, os.Mkdir(bulk, 0o700))
	broker := harness.Start(t, harness.Options{Flags: []string{"--cluster-dir", t.TempDir(), "--log-dirs", "bulk=" + bulk, "--override", "kaas.storage.group.access=true"}})
	at := " -b " + broker.Bootstrap()
	harness.Eventually(t, timeout, func() error {
		if listed := kaas(t, "volumes"+at); strings.Contains(listed, "offline") {
			return fmt.Errorf("a volume is offline:\n%s", listed)
		}
		return nil
	})
	expect := func(line string, status int, text string) {
		t.Helper()
		if result := repository.restore(t, line+at).Try(t); result.Status != status || !strings.Contains(result.Output+result.Errors, text) {
			t.Fatalf("%s: want exit code %d and %q, got %+v", line, status, text, result)
		}
	}
	expectValues := func(arguments, want string) {
		t.Helper()
		if got := strings.Fields(kaas(t, "consume -e "+arguments+at)); strings.Join(got, " ") != want {
			t.Errorf("consume %s: got %q, want %q", arguments, got, want)
		}
	}
	for _, line := range []string{
		"topics create orders -c kaas.volumes=bulk", "topics create visits -c kaas.volumes=default", "topics create orders-large -p 3 -c kaas.volumes=default",
		"produce -t orders one two", "produce -t visits home", "groups reset-offsets billing -t orders --to 1",
	} {
		kaas(t, line+at)
	}
	writeRandom(t, broker.Bootstrap(), "orders-large", 6)
	// restic also fetches what lies between two wanted files of a pack, so this topic gets its own
	// packs.
	repository.command(t, harness.Find(t, "restic"), "backup", "--repo", repository.dir, "--host", "kaas",
		filepath.Join(strings.Split(kaas(t, "snapshots create seed"+at), "\n")[1], "orders-large")).Run(t)
	kaas(t, "snapshots delete seed"+at)
	repository.save(t, broker.Bootstrap(), "kaas")
	between := time.Now().UTC().Format(time.RFC3339Nano)
	kaas(t, "produce -t orders three"+at)
	repository.save(t, broker.Bootstrap(), "other")
	kaas(t, "topics delete orders"+at)

	expect("orders --backup latest", 1, "hosts kaas, other; choose one with --host")
	expect("orders visits=visits-old --backup latest --host other --groups", 0, "group billing: altered")
	if sent := repository.sent.Load(); sent > 1e6 {
		t.Errorf("%d bytes were fetched for two small topics", sent)
	}
	expect("orders=earlier --host kaas --volume bulk=default --backup "+between, 0, "earlier: restored")
	expectValues("-t orders", "one two three")
	expectValues("-t visits-old", "home")
	expectValues("-t earlier", "one two")
	if listed := kaas(t, "groups describe billing"+at); !strings.Contains(strings.Join(strings.Fields(listed), " "), "orders 0 1 3") {
		t.Errorf("the group has\n%s", listed)
	}

	var backups []struct{ ID string }
	must.Succeed(t, json.Unmarshal([]byte(repository.command(t, harness.Find(t, "restic"), "snapshots", "--no-lock", "--json").Run(t)), &backups))
	expect("orders=chosen --dry-run --backup "+backups[0].ID[:8], 1, "has no snapshot of kaas") // it has only that topic
	expect("orders=chosen --dry-run --backup "+backups[1].ID[:8], 0, "chosen: would be restored")
	if listed := kaas(t, "snapshots"+at); strings.Contains(listed, "import-") {
		t.Errorf("an import is left:\n%s", listed)
	}
}

// BenchmarkRestoreOneTopic restores 100 MB from a backup of 5,000 MB. KAAS_BACKUP_MB and
// KAAS_TOPIC_MB change the sizes. restic alone restores the same directories, and neither syncs nor
// verifies them.
func BenchmarkRestoreOneTopic(b *testing.B) {
	size := func(variable, otherwise string) int {
		megabytes, err := strconv.Atoi(cmp.Or(os.Getenv(variable), otherwise))
		must.Succeed(b, err)
		return megabytes
	}
	repository, broker := serveRepository(b), harness.Start(b, harness.Options{})
	at, topicMB := " -b "+broker.Bootstrap(), size("KAAS_TOPIC_MB", "100")
	kaas(b, "topics create orders other -p 3"+at)
	writeRandom(b, broker.Bootstrap(), "orders", topicMB)
	writeRandom(b, broker.Bootstrap(), "other", size("KAAS_BACKUP_MB", "5000")-topicMB)
	dirs, clusterBytes := repository.save(b, broker.Bootstrap(), "kaas")
	var alone, whole time.Duration
	var fetched int64
	timed := func(command harness.Command) time.Duration {
		syscall.Sync() // or one command would wait for the writes of the other
		began := time.Now()
		command.Run(b)
		return time.Since(began)
	}
	for i := 0; b.Loop(); i++ {
		alone += timed(repository.command(b, harness.Find(b, "restic"), "restore", "latest", "--no-lock", "--target", b.TempDir(),
			"--include", filepath.Join(dirs[0], "orders"), "--include", filepath.Join(dirs[0], "__cluster")))
		repository.sent.Store(0)
		whole += timed(repository.restore(b, fmt.Sprint("orders=copy-", i, " --backup latest", at)))
		fetched = max(fetched, repository.sent.Load())
	}
	bytesRatio, timeRatio := float64(fetched-clusterBytes)/float64(topicMB*1e6), float64(whole)/float64(alone)
	b.ReportMetric(alone.Seconds()/float64(b.N), "restic-s")
	b.ReportMetric(whole.Seconds()/float64(b.N), "kaas-s")
	b.ReportMetric(timeRatio, "times-restic")
	b.ReportMetric(bytesRatio, "fetched/topic")
	if bytesRatio > 1.2 || timeRatio > 2 {
		b.Errorf("the restore has fetched %.2f times the topic, in %.2f times restic's time; want at most 1.2 and 2", bytesRatio, timeRatio)
	}
}
