package cluster

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Only an address that refuses is called wrong. One that is silent may be that of a frozen broker.
func TestAdviceAboutAPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root, err := vfs.NewMem(1 << 20).OpenDir(".")
		if err == nil {
			err = trust.MakeKey(root, 1)
		}
		if err != nil {
			t.Fatal(err)
		}
		certificates, err := trust.Open(t.Context(), trust.Options{Root: root, ClusterID: "cluster", Node: 1})
		if err != nil {
			t.Fatal(err)
		}
		network := memnet.New()
		self, silent := network.Host("10.0.0.1"), network.Host("10.0.0.8")
		peers := &peerClient{dial: self.Dial}
		peers.measure(peerlink.Options{})
		peers.open(certificates)
		defer time.Sleep(time.Minute) // lets abandoned connection attempts end
		network.Cut(self, silent)
		defer network.Mend(self, silent)
		for address, frozen := range map[string]bool{"10.0.0.8:9094": true, "10.0.0.9:9094": false} {
			var log strings.Builder
			service := peerService{options: &Options{Options: control.Options{Logger: zerolog.New(&log)}}, peers: peers}
			problem, err := service.Reach(t.Context(), 8, address)
			if err != nil || problem == "" || (problem == noAnswer) != frozen || strings.Contains(log.String(), "--peer-listener") == frozen {
				t.Errorf("%s: problem %q, error %v, logged %s", address, problem, err, &log)
			}
		}
	})
}
