package api_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-codec"
)

func newTable() api.Table {
	return api.New(api.Deps{Config: &config.Config{}}).Table()
}

func highestOffered(route api.Route) int16 {
	if route.MaxVersion != nil {
		return route.MaxVersion()
	}
	baseline, _ := codec.Lookup(route.Key.Int16())
	return baseline.MaxVersion
}

// codec.Latest is checked against the versions of Apache Kafka 4.4.0.
func TestTheLatestVersionsAreOffered(t *testing.T) {
	table := newTable()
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
