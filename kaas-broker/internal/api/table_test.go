package api_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/api"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// fixedLevel is a cluster whose format level does not change.
type fixedLevel struct {
	api.Format
	level clusterdir.Level
}

func (f fixedLevel) Writable() clusterdir.Level { return f.level }

func tableAt(level clusterdir.Level) api.Table {
	return api.New(api.Deps{Config: &config.Config{}, Format: fixedLevel{level: level}}).Table()
}

func highestOffered(route api.Route) int16 {
	if route.MaxVersion != nil {
		return route.MaxVersion()
	}
	baseline, _ := codec.Lookup(route.Key.Int16())
	return baseline.MaxVersion
}

// During a rolling upgrade, the active controller may run a release with only the baseline versions.
func TestOlderControllersDecodeForwardedRequests(t *testing.T) {
	for _, route := range tableAt(clusterdir.BaseLevel) {
		baseline, _ := codec.Lookup(route.Key.Int16())
		if got := highestOffered(route); route.OnController != nil && got != baseline.MaxVersion {
			t.Errorf("level 1 offers %s v%d, want v%d", baseline.Name, got, baseline.MaxVersion)
		}
	}
}
