//go:build kubernetes

package main

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

func TestASecondReleaseStaysRefused(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "") // the refusal needs no API server
	dir := t.TempDir()
	takeOverFrom := ""
	open := func(namespace, name string) (*broker.Broker, error) {
		p, o := platform([]string{"POD_NAME=" + name}), broker.Options{}
		environ, err := p.Environ([]string{
			"POD_NAME=" + name, "POD_NAMESPACE=" + namespace, "KAAS_DATA_DIR=" + dir, "KAAS_TAKE_OVER_FROM=" + takeOverFrom,
			"KAAS_LISTENERS=PLAINTEXT://127.0.0.1:0", "KAAS_PEER_LISTENER=127.0.0.1:0", "KAAS_HEALTH_ADDR=off",
		})
		must.Succeed(t, err)
		o.Config, err = config.Load(config.Input{Environ: environ})
		must.Succeed(t, err)
		must.Succeed(t, p.Prepare(t.Context(), &o))
		b, err := broker.Open(t.Context(), o)
		if err == nil {
			t.Cleanup(func() { b.Close() })
		}
		return b, err
	}
	incarnations := func() []string {
		names, _ := filepath.Glob(filepath.Join(dir, "__cluster/incarnations/*"))
		return names
	}
	first, err := open("production", "kaas-0")
	must.Succeed(t, err)
	before := incarnations()
	for _, other := range [][2]string{{"staging", "kaas-0"}, {"staging", "kaas-1"}, {"production", "second-0"}} {
		if _, err := open(other[0], other[1]); !errors.Is(err, clusterdir.ErrInUse) || !strings.Contains(err.Error(), `broker 0 of "production/kaas"`) {
			t.Fatalf("pod %v: %v", other, err)
		}
	}
	if after := incarnations(); len(after) == 0 || !slices.Equal(before, after) {
		t.Errorf("the incarnations were %v, and are %v", before, after)
	}
	peer, err := open("production", "kaas-1")
	must.Succeed(t, err)
	must.Succeed(t, errors.Join(peer.Close(), first.Close()))
	if _, err := open("staging", "kaas-0"); !errors.Is(err, clusterdir.ErrInUse) {
		t.Fatalf("while production is down: %v", err)
	}
	takeOverFrom = "production/kaas"
	_, err = open("staging", "kaas-0")
	must.Succeed(t, err)
}
