package clusterstatus

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	// maxListed keeps the object below 400 KB when all names have 249 characters. etcd takes 1.5 MB.
	maxListed   = 1000
	sizeTimeout = time.Minute
)

// deletedTopics follows the topics whose records are kept.
type deletedTopics struct {
	term      Term
	sizes     atomic.Pointer[map[uuid.UUID]int64]
	countdown map[uuid.UUID]countdown
}

// countdown is the time left that a topic's row had when it was first seen so. The row can
// be ten minutes behind.
type countdown struct {
	keepFor time.Duration
	seen    time.Time
}

// softDeleted returns the soft-deleted topics, the latest deletion first.
func (d *deletedTopics) softDeleted() (listed []*assignment.Topic, count int) {
	for _, t := range d.term.Assignment().Topics() {
		if t.State == assignment.SoftDeleted {
			listed = append(listed, t)
		}
	}
	slices.SortFunc(listed, func(a, b *assignment.Topic) int {
		return cmp.Or(cmp.Compare(b.KeepFor, a.KeepFor), cmp.Compare(a.Name, b.Name), slices.Compare(a.ID[:], b.ID[:]))
	})
	return listed[:min(len(listed), maxListed)], len(listed)
}

func (d *deletedTopics) list() ([]v1alpha1.DeletedTopic, int32) {
	topics, count := d.softDeleted()
	var list []v1alpha1.DeletedTopic
	countdowns := make(map[uuid.UUID]countdown, len(topics))
	// All countdowns step at the same moment, so that the status is written once a minute.
	now := time.Now()
	step := now.Truncate(time.Minute).Add(time.Minute)
	for _, t := range topics {
		c, known := d.countdown[t.ID]
		if !known || c.keepFor != t.KeepFor {
			c = countdown{t.KeepFor, now}
		}
		countdowns[t.ID] = c
		left := max(c.keepFor-step.Sub(c.seen), 0).Truncate(time.Minute)
		entry := v1alpha1.DeletedTopic{TopicName: t.Name, TopicID: t.ID.String(), TimeLeft: metav1.Duration{Duration: left}}
		if size, known := d.size(t.ID); known {
			entry.SizeBytes = &size
		}
		list = append(list, entry)
	}
	d.countdown = countdowns
	return list, int32(count)
}

func (d *deletedTopics) size(id uuid.UUID) (size int64, known bool) {
	if sizes := d.sizes.Load(); sizes != nil {
		size, known = (*sizes)[id]
	}
	return size, known
}

// measure reads the size of each soft-deleted topic once. It has its own goroutine, because a slow
// volume must not hold up the rest of the status.
func (d *deletedTopics) measure(ctx context.Context) {
	for {
		topics, _ := d.softDeleted()
		sizes := make(map[uuid.UUID]int64, len(topics))
		for _, t := range topics {
			if size, known := d.size(t.ID); known {
				sizes[t.ID] = size
			} else if size, err := d.read(ctx, t); err == nil {
				sizes[t.ID] = size
			}
		}
		d.sizes.Store(&sizes)
		if !resources.Sleep(ctx, interval) {
			return
		}
	}
}

func (d *deletedTopics) read(ctx context.Context, t *assignment.Topic) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, sizeTimeout)
	defer cancel()
	return d.term.Size(ctx, t)
}
