package clients

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/restic"
)

// A word count with exactly_once_v2 is backed up in the middle of its work, and loses all volumes. After
// the restore, its output is what a recomputation from the restored input gives.
func TestStreamsResumesAfterARestore(t *testing.T) {
	testtier.Soak(t)
	repository, data := restic.Init(t, t.TempDir()), t.TempDir()
	cluster := harness.StartCluster(t, 3, harness.Options{Dir: data, Overrides: inTransactions, Decodes: []string{"compaction"}})
	w := newWordCount(t, cluster, exactlyOnceV2()...)
	w.start()
	stop := w.feed(w)
	harness.Eventually(t, time.Minute, func() error {
		offsets, err := kadm.NewClient(w.producer).FetchOffsets(t.Context(), w.topic)
		if err == nil && len(offsets) < 2 {
			err = fmt.Errorf("the application has committed only %v", offsets)
		}
		return err
	})
	repository.Snapshot(t, cluster.Bootstrap())
	repository.Backup(t, cluster.Bootstrap())
	stop()
	w.process.Kill()
	w.producer.Close()
	for _, b := range cluster.Brokers {
		b.Kill(t)
	}
	repository.Restore(t, "--data-dir", data)
	cluster.Resume(t)
	cluster.Settle(t)

	w.producer = newFranz(t, cluster.Bootstrap())
	written := w.total
	if w.recount(); w.total == 0 || w.total >= written {
		t.Fatalf("the backup has %d of %d words, and is not from the middle of the run", w.total, written)
	}
	w.forget()
	w.start()
	w.write(100)
	w.judge()
	w.stop()
}

// recount replaces what was written with the input that the cluster has.
func (w *wordCount) recount() {
	w.t.Helper()
	ends, err := kadm.NewClient(w.producer).ListEndOffsets(w.t.Context(), w.topic)
	if err != nil || ends.Error() != nil {
		w.t.Fatal(err, ends.Error())
	}
	lines := 0
	ends.Each(func(end kadm.ListedOffset) { lines += int(end.Offset) })
	clear(w.counts)
	w.total = 0
	for _, r := range poll(w.t, newFranz(w.t, w.broker.Bootstrap(), kgo.ConsumeTopics(w.topic)), time.Minute, lines) {
		for word := range strings.FieldsSeq(string(r.Value)) {
			w.counts[word]++
			w.total++
		}
	}
}
