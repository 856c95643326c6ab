package metastore_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestTopicExistsOnlyWhenItIsFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, vfs.NewMem(64<<20))
		_, err := p.assignments.Change(t.Context(), func(d *assignment.Draft) error {
			d.Put(&assignment.Topic{Name: "t", ID: uuid.New(), State: assignment.Making, Partitions: make([]assignment.Partition, 1)})
			return nil
		})
		must.Succeed(t, err)
		create := func() error {
			return p.CreateTopics(t.Context(), []metastore.NewTopic{{Name: "t", Partitions: 1}}, false)[0].Err
		}
		if err := create(); !errors.Is(err, assignment.ErrUncertain) {
			t.Errorf("while the creation is stuck: %v", err)
		}
		defer p.run(t)()
		if err := create(); !errors.Is(err, metastore.ErrTopicExists) {
			t.Errorf("when it is finished: %v", err)
		}
	})
}
