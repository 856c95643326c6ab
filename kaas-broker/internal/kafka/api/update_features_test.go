package api_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/formatlevel"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// recordingFormat stays at a level, and records the changes that it is asked for.
type recordingFormat struct {
	level   clusterdir.Level
	changes []formatlevel.Change
}

func (f *recordingFormat) Finalized() (clusterdir.Level, int64) { return f.level, 0 }
func (f *recordingFormat) Writable() clusterdir.Level           { return f.level }

func (f *recordingFormat) Update(_ context.Context, change formatlevel.Change) error {
	f.changes = append(f.changes, change)
	return nil
}

func TestUpdateFeaturesV2(t *testing.T) {
	const upgrade, safe, unsafe = 1, 2, 3
	type updates = []kmsg.UpdateFeaturesRequestFeatureUpdate
	update := func(name string, level int16, kind int8) kmsg.UpdateFeaturesRequestFeatureUpdate {
		return kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: name, MaxVersionLevel: level, UpgradeType: kind}
	}
	for name, c := range map[string]struct {
		level   clusterdir.Level
		updates updates
		refusal string
		changes []formatlevel.Change
	}{
		"the present levels": {level: 3, updates: updates{update("group.version", 1, upgrade), update("transaction.version", 2, upgrade)}},
		"already disabled":   {level: 2, updates: updates{update("group.version", 0, safe)}},
		"enabled on its own": {
			level: 2, updates: updates{update("group.version", 1, upgrade)},
			refusal: "kaas format-level set 3",
		},
		"lowered on its own": {
			level: 3, updates: updates{update("transaction.version", 1, safe)},
			refusal: "kaas format-level set 2",
		},
		"enabled with the format level": {
			level: 2, updates: updates{update("group.version", 1, upgrade), update(formatlevel.Feature, 3, upgrade)},
			changes: []formatlevel.Change{{Level: 3}},
		},
		"an unsafe downgrade": {
			level: 3, updates: updates{update(formatlevel.Feature, 1, unsafe)},
			changes: []formatlevel.Change{{Level: 1, Downgrade: true, Unsafe: true}},
		},
		"one error fails all": {
			level: 2, updates: updates{update(formatlevel.Feature, 3, upgrade), update("share.version", 1, upgrade)},
			refusal: "kaas format-level set 4",
		},
		"streams groups on their own": {level: 4, updates: updates{update("streams.version", 1, upgrade)}, refusal: "kaas format-level set 5"},
		"a release version": {
			level: 2, updates: updates{update("kraft.version", 1, upgrade), update("metadata.version", 30, upgrade)},
			refusal: "the feature kaas.format.level enables",
		},
	} {
		t.Run(name, func(t *testing.T) {
			format := &recordingFormat{level: c.level}
			b := newBench(t, func(s *setup) { s.format = format })
			response := ask[*kmsg.UpdateFeaturesResponse](b, &kmsg.UpdateFeaturesRequest{Version: 2, FeatureUpdates: c.updates})
			refused := response.ErrorCode == kerr.InvalidUpdateVersion.Code && strings.Contains(*response.ErrorMessage, c.refusal)
			if c.refusal == "" && response.ErrorCode != 0 || c.refusal != "" && !refused {
				t.Errorf("got %+v, want the refusal %q", response, c.refusal)
			}
			if !slices.Equal(format.changes, c.changes) {
				t.Errorf("the format level got the changes %+v, want %+v", format.changes, c.changes)
			}
		})
	}
}
