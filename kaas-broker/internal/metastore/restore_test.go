package metastore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A forwarded restore that gets no answer is repeated, perhaps to the next controller.
func TestRepeatedRestoreSucceeds(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	first := start(t, files)
	made, err := first.create("orders", 1, nil)
	must(t, err)
	must(t, first.Keep(t.Context(), made.ID, time.Hour))
	restoring := metastore.WithRequest(t.Context(), "a")
	must(t, first.RestoreTopic(restoring, "orders", made.ID, false).Err)

	next := start(t, files)
	if again := next.RestoreTopic(restoring, "orders", made.ID, false); again.Err != nil || again.Topic.ID != made.ID {
		t.Errorf("the same request: %+v", again)
	}
	if other := next.RestoreTopic(metastore.WithRequest(t.Context(), "b"), "orders", made.ID, false); !errors.Is(other.Err, metastore.ErrTopicExists) {
		t.Errorf("another request: %+v", other)
	}
}
