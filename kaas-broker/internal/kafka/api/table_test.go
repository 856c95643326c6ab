package api_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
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

// During a rolling upgrade, the active controller may run a release with only the baseline
// versions.
func TestOlderControllersDecodeForwardedRequests(t *testing.T) {
	for _, route := range tableAt(clusterdir.BaseLevel) {
		baseline, _ := codec.Lookup(route.Key.Int16())
		if got := highestOffered(route); route.OnController != nil && got != baseline.MaxVersion {
			t.Errorf("level 1 offers %s v%d, want v%d", baseline.Name, got, baseline.MaxVersion)
		}
	}
}

// codec.Latest is checked against the versions of Apache Kafka 4.4.0.
func TestHighestLevelOffersTheLatestVersions(t *testing.T) {
	table := tableAt(formats.MaxLevel)
	for _, spec := range codec.Latest().Specs() {
		switch route := table.Find(spec.Key); {
		case slices.Contains([]kmsg.Key{kmsg.SASLHandshake, kmsg.ApiVersions, kmsg.SASLAuthenticate}, kmsg.Key(spec.Key)):
			// The protocol server answers these itself.
		case route.Start == nil:
			t.Errorf("%s has no route", spec.Name)
		case highestOffered(route) != spec.MaxVersion:
			t.Errorf("%s is offered up to v%d, want v%d", spec.Name, highestOffered(route), spec.MaxVersion)
		}
	}
}

func TestLowerLevelsHideTheNewCoordinatorProtocols(t *testing.T) {
	table := tableAt(clusterdir.CoordinatorLevel - 1)
	for key, want := range map[kmsg.Key]int16{
		kmsg.Produce: 11, kmsg.OffsetCommit: 9, kmsg.EndTxn: 4, kmsg.TxnOffsetCommit: 4,
		kmsg.ConsumerGroupHeartbeat: -1, kmsg.ConsumerGroupDescribe: -1, kmsg.ShareFetch: -1, kmsg.ShareAcknowledge: -1,
	} {
		if got := highestOffered(table.Find(key.Int16())); got != want {
			t.Errorf("%s is offered up to v%d, want v%d", key.Name(), got, want)
		}
	}
}
