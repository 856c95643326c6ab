package integration_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

func TestNothingIsMadeInABareMountPoint(t *testing.T) {
	data, cluster, bare := t.TempDir(), t.TempDir(), t.TempDir()
	options := func(data, cluster string) broker.Options {
		return broker.Options{Config: load(t, "--health-addr", "off", "--data-dir", data, "--cluster-dir", cluster, "--override", "kaas.storage.reserve.bytes=0")}
	}
	b := open(t, options(data, cluster))
	stop := serve(t, b)
	if err := errors.Join(b.CreateTopic(within(t), "orders", 1, nil), stop()); err != nil {
		t.Fatal(err)
	}
	for want, o := range map[error]broker.Options{
		broker.ErrNotMounted:  options(filepath.Join(bare, "kaas"), cluster),
		clusterdir.ErrMissing: options(data, filepath.Join(bare, "control")),
	} {
		if _, err := broker.Open(t.Context(), o); !errors.Is(err, want) {
			t.Errorf("error %v, want %v", err, want)
		}
	}
	if entries, err := os.ReadDir(bare); err != nil || len(entries) > 0 {
		t.Errorf("the mount point has %v, error %v", entries, err)
	}
}
