package metastore_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestVolumeThatIgnoresCaseRefusesOnlyTheCollision(t *testing.T) {
	p := start(t, faultfs.NewFault(vfs.NewMem(64<<20), func(op vfs.Op) error {
		if op.Kind == vfs.OpMkdir && op.Name == "Orders" {
			return vfs.ErrName // as APFS does beside "orders"
		}
		return nil
	}))
	made := p.CreateTopics(t.Context(), []metastore.NewTopic{{Name: "orders", Partitions: 1}, {Name: "Orders", Partitions: 1}}, false)
	if _, exists := p.catalog.Snapshot().ByName("Orders"); exists || made[0].Err != nil || !errors.Is(made[1].Err, metastore.ErrCollision) {
		t.Fatalf("the outcomes are %+v", made)
	}
	p.leadAll(t, p.topic(t, "orders"))
}
