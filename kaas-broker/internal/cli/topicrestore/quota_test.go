package topicrestore_test

import (
	"path"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const megabyte = 1 << 20

// quota is a FUSE mount whose free space is reported late. Like a directory quota of JuiceFS, it
// can count each name of a file.
type quota struct {
	vfs.FS

	mu      sync.Mutex
	direct  vfs.FS
	charges bool
	delay   time.Duration
	total   int64
	history []usage
	lowest  int64 // of the reported free space
}

type usage struct {
	at   time.Time
	used int64
}

func (q *quota) Description() vfs.Description {
	mount := vfs.Mount{Type: "fuse.juicefs"}
	return vfs.Description{Mount: mount, Check: mount.NeededCheck()}
}

func (q *quota) Usage() (vfs.Usage, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.history = append(q.history, usage{time.Now(), q.used(".")})
	for len(q.history) > 1 && time.Since(q.history[1].at) >= q.delay {
		q.history = q.history[1:]
	}
	free := max(q.total-q.history[0].used, 0)
	q.lowest = min(q.lowest, free)
	return vfs.Usage{Total: q.total, Free: free}, nil
}

func (q *quota) used(name string) (bytes int64) {
	if q.direct == nil || !q.charges && name == ".kaas-snapshots" {
		return 0
	}
	dir, err := q.direct.OpenDir(name)
	if err != nil {
		return 0
	}
	defer dir.Close()
	entries, _ := dir.List()
	for _, entry := range entries {
		if entry.IsDir {
			bytes += q.used(path.Join(name, entry.Name))
		} else if info, err := dir.Stat(entry.Name); err == nil {
			bytes += info.Size
		}
	}
	return bytes
}

func (q *quota) resize(total int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.total = total
}

// playQuota fills 4 of the quota's 8 MiB with closed segments. Producers stop at half a MiB.
func playQuota(t *testing.T, q *quota, setting string, test func(s *site)) {
	t.Helper()
	q.total, q.lowest = 8*megabyte, 8*megabyte
	o := single
	o.Settings = []string{"kaas.storage.links=" + setting, "kaas.storage.min.free.bytes=524288"}
	o.Adjust = func(_ *testcluster.Process, o *broker.Options) { q.FS, o.Memory = o.Memory, q }
	play(t, o, func(s *site) {
		q.mu.Lock()
		q.direct = s.Volume(testcluster.Data).Direct
		q.mu.Unlock()
		s.do("topics create orders -c segment.bytes=1048576", "produce -t small one")
		client := s.client(kgo.ProducerBatchCompression(kgo.NoCompression()))
		for range 8 {
			must.Succeed(s.t, client.ProduceSync(s.t.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 500_000)}).FirstErr())
		}
		time.Sleep(time.Minute)
		test(s)
	})
}

func TestChargedLinksNeverStopProducers(t *testing.T) {
	for _, setting := range []string{"auto", "charged"} {
		t.Run(setting, func(t *testing.T) {
			q := &quota{charges: true, delay: 3 * time.Second}
			playQuota(t, q, setting, func(s *site) {
				const refusal = "counts each hard link as a copy"
				s.expect("snapshots create nightly", 1, "a snapshot needs", refusal)
				s.expect("snapshots create nightly --dry-run", 1, refusal)
				s.expect("topics clone orders copy", 1, "the clone needs", refusal)
				s.do("topics clone small tiny", "produce -t orders more")
				s.expectStored(testcluster.Data, "")

				q.resize(10 * megabyte) // 2.5 times the data
				s.do("snapshots create nightly")
				time.Sleep(2 * time.Minute)
				s.expect("topics clone orders copy --snapshot nightly", 1, "the clone needs", refusal)
				q.resize(15 * megabyte) // enough for one more copy, but not for two
				s.expect("topics restore orders=copy"+fromNightly, 1, "the restore needs", refusal)
				s.do("topics clone orders copy --snapshot nightly", "produce -t orders more")
				s.expectStored(testcluster.Data, "nightly")
				q.mu.Lock()
				defer q.mu.Unlock()
				if q.lowest < megabyte {
					s.t.Errorf("the free space has fallen to %d bytes", q.lowest)
				}
			})
		})
	}
}

func TestFUSEWithoutSuchAQuotaIsNotRefused(t *testing.T) {
	q := &quota{delay: 3 * time.Second}
	playQuota(t, q, "auto", func(s *site) {
		q.resize(5 * megabyte) // less than a tenth is free above the floor
		s.do("snapshots create nightly")
		time.Sleep(2 * time.Minute)
		s.expectStored(testcluster.Data, "nightly")
	})
}

func TestSnapshotIsAbandonedIfItsLinksAreChargedLate(t *testing.T) {
	q := &quota{charges: true, delay: 20 * time.Second} // later than the measurement waits
	playQuota(t, q, "auto", func(s *site) {
		s.do("snapshots create nightly")
		time.Sleep(time.Minute)
		s.expectStored(testcluster.Data, "")
		s.do("produce -t orders more")
	})
}

func TestReplacementStaysIfItsLinksAreChargedLate(t *testing.T) {
	q := &quota{delay: 20 * time.Second}
	playQuota(t, q, "auto", func(s *site) {
		s.do("snapshots create nightly")
		time.Sleep(2 * time.Minute)
		q.mu.Lock()
		q.charges = true
		q.mu.Unlock()
		s.do("snapshots create nightly --replace")
		time.Sleep(2 * time.Minute)
		s.expectStored(testcluster.Data, "nightly")
	})
}
