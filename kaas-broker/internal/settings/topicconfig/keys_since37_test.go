package topicconfig_test

import (
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

func TestNewerKeysTakeEffect(t *testing.T) {
	broker := config.Values{}.Under(nil, map[string]string{"compression.gzip.level": "9", "compression.zstd.level": "1"})
	e, err := topicconfig.Resolve(broker, map[string]string{"compression.zstd.level": "19", "segment.bytes": "2000000", "internal.segment.bytes": "1024"})
	want := batch.Levels{Gzip: 9, Zstd: 19}
	if err != nil || e.Rules(9, time.Time{}).Levels != want || e.Storage().CompressionLevels != want || e.SegmentBytes != 1024 {
		t.Errorf("%+v, %v", e, err)
	}
}

func TestNewerKeysAreDescribedOnlyWhereSet(t *testing.T) {
	described := func(broker config.Values, overrides map[string]string) (names []string) {
		for _, entry := range topicconfig.Describe(broker, overrides, nil) {
			if isOwn(entry.Name) {
				names = append(names, entry.Name)
			}
		}
		return names
	}
	if names := described(config.Values{}, nil); len(names) > 0 {
		t.Errorf("without settings: %v", names)
	}
	names := described(config.Values{}.Under(nil, map[string]string{"compression.gzip.level": "9"}), map[string]string{"remote.log.copy.disable": "false"})
	if !slices.Equal(names, []string{"compression.gzip.level", "remote.log.copy.disable"}) {
		t.Errorf("with settings: %v", names)
	}
}
