package metastore_test

import (
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func declaration(partitions int32, config map[string]string) *assignment.Declaration {
	return &assignment.Declaration{Name: "orders", UID: "1", Partitions: partitions, Config: config}
}

func TestDeclaredTopicIsMadeAndFollows(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	row, err := p.Declare(t.Context(), "orders", declaration(0, map[string]string{"retention.ms": "1000"}), 3)
	must.Succeed(t, err)
	if len(row.Partitions) != 3 || row.Config["retention.ms"] != "1000" || row.Declared == nil {
		t.Fatalf("made: %+v", row)
	}
	id := row.ID
	row, err = p.Declare(t.Context(), "orders", declaration(5, map[string]string{"cleanup.policy": "compact"}), 3)
	must.Succeed(t, err)
	if row.ID != id || len(row.Partitions) != 5 || !maps.Equal(row.Config, map[string]string{"cleanup.policy": "compact"}) {
		t.Errorf("changed: %+v", row)
	}
	p.leadAll(t, p.topic(t, "orders"))
}

func TestChangesOfClientsOutliveADeclaration(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	_, err := p.Declare(t.Context(), "orders", declaration(2, map[string]string{"retention.ms": "1000", "segment.ms": "5000"}), 1)
	must.Succeed(t, err)
	must.Succeed(t, p.set("orders", "retention.ms", "2000"))
	must.Succeed(t, p.set("orders", "flush.ms", "7"))
	must.Succeed(t, p.grow("orders", 4))
	row, err := p.Declare(t.Context(), "orders", declaration(2, map[string]string{"retention.ms": "1000", "segment.ms": "6000"}), 1)
	must.Succeed(t, err)
	want := map[string]string{"retention.ms": "2000", "flush.ms": "7", "segment.ms": "6000"}
	if !maps.Equal(row.Config, want) || len(row.Partitions) != 4 {
		t.Errorf("%d partitions, configuration %v, want 4 and %v", len(row.Partitions), row.Config, want)
	}
}

func TestFirstDeclarationKeepsCleanupPaused(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	_, err := p.create("orders", 1, map[string]string{"kaas.cleanup.paused": "true", "flush.ms": "7"})
	must.Succeed(t, err)
	row, err := p.Declare(t.Context(), "orders", declaration(1, map[string]string{"retention.ms": "1000"}), 1)
	must.Succeed(t, err)
	if want := map[string]string{"kaas.cleanup.paused": "true", "retention.ms": "1000"}; !maps.Equal(row.Config, want) {
		t.Errorf("configuration %v, want %v", row.Config, want)
	}
}

func TestRefusedDeclarationsChangeNothing(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	_, err := p.Declare(t.Context(), "orders", declaration(3, nil), 1)
	must.Succeed(t, err)
	for _, test := range []struct {
		declared *assignment.Declaration
		want     error
	}{
		{declaration(2, nil), metastore.ErrInvalidPartitions},
		{declaration(3, map[string]string{"retention.ms": "soon"}), metastore.ErrInvalidConfig},
		{declaration(3, map[string]string{"no.such.key": "1"}), metastore.ErrInvalidConfig},
	} {
		for range 2 { // a repeat is refused, too
			if _, err := p.Declare(t.Context(), "orders", test.declared, 1); !errors.Is(err, test.want) {
				t.Errorf("%+v: %v, want %v", test.declared, err, test.want)
			}
		}
	}
	if topic := p.topic(t, "orders"); topic.Partitions != 3 || len(topic.Overrides) != 0 {
		t.Errorf("topic: %+v", topic)
	}
}

func TestRowOfADeletedTopicOutlivesItsDeclaration(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	row, err := p.Declare(t.Context(), "orders", declaration(1, nil), 1)
	must.Succeed(t, err)
	must.Succeed(t, p.remove("orders"))
	if left, found := p.assignments.Current().Topic(row.ID); !found || left.Declared == nil {
		t.Fatalf("row of the deleted topic: %+v", left)
	}
	if _, err := p.Declare(t.Context(), "orders", declaration(1, nil), 1); !errors.Is(err, metastore.ErrUnknownTopic) {
		t.Errorf("its declaration makes the topic anew: %v", err)
	}
	_, err = p.create("orders", 1, nil)
	must.Succeed(t, err)
	if _, err := p.Declare(t.Context(), "orders", declaration(1, nil), 1); !errors.Is(err, metastore.ErrUnknownTopic) {
		t.Errorf("its declaration takes a namesake: %v", err)
	}
	must.Succeed(t, p.Undeclare(t.Context(), row.ID))
	if left, _ := p.assignments.Current().Topic(row.ID); left.Declared != nil {
		t.Error("it still names its declaration")
	}
}

// A client changes and deletes a topic while an object is composed for it.
func TestDeclarationToBeWrittenChangesNothing(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	composed := &assignment.Declaration{Name: "orders", Partitions: 1, Config: map[string]string{"retention.ms": "1000"}}
	_, err := p.create("orders", 2, map[string]string{"retention.ms": "2000"})
	must.Succeed(t, err)
	row, err := p.Declare(t.Context(), "orders", composed, 1)
	must.Succeed(t, err)
	want := map[string]string{"retention.ms": "2000"}
	if !maps.Equal(row.Config, want) || !maps.Equal(row.Declared.Config, want) || row.Declared.Partitions != 2 {
		t.Errorf("the topic is %+v and remembers %+v", row, row.Declared)
	}
	must.Succeed(t, p.remove("orders"))
	if _, err := p.Declare(t.Context(), "orders", composed, 1); !errors.Is(err, metastore.ErrUnknownTopic) {
		t.Errorf("the deleted topic is made anew: %v", err)
	}
}

func TestSoftDeletedTopicComesBackWithItsData(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	made, err := p.create("orders", 2, nil)
	must.Succeed(t, err)
	epoch := p.lead(t, made, 0)
	must.Succeed(t, p.Keep(t.Context(), made.ID, time.Hour))
	if _, there := p.catalog.Snapshot().ByName("orders"); there {
		t.Fatal("a kept topic is served")
	}
	namesake, err := p.create("orders", 1, nil)
	must.Succeed(t, err)
	if next := p.lead(t, namesake, 0); next <= epoch {
		t.Errorf("epoch %d of the namesake is not above %d", next, epoch)
	}
	if _, err := p.Restore(t.Context(), made.ID); !errors.Is(err, metastore.ErrTopicExists) {
		t.Errorf("restored beside a namesake: %v", err)
	}
	must.Succeed(t, p.remove("orders"))
	_, err = p.Restore(t.Context(), made.ID)
	must.Succeed(t, err)
	if back := p.topic(t, "orders"); back.ID != made.ID || back.Partitions != 2 {
		t.Errorf("restored: %+v", back)
	}
	p.leadAll(t, p.topic(t, "orders"))
	if _, err := p.Restore(t.Context(), uuid.New()); !errors.Is(err, metastore.ErrUnknownTopic) {
		t.Errorf("unknown topic restored: %v", err)
	}
}
