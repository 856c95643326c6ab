package api_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestUpdateFeaturesV2(t *testing.T) {
	const upgrade, safe, unsafe = 1, 2, 3
	type updates = []kmsg.UpdateFeaturesRequestFeatureUpdate
	update := func(name string, level int16, kind int8) kmsg.UpdateFeaturesRequestFeatureUpdate {
		return kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: name, MaxVersionLevel: level, UpgradeType: kind}
	}
	for name, c := range map[string]struct {
		updates updates
		refusal string
	}{
		"the present levels":   {updates: updates{update("group.version", 1, upgrade), update("kaas.format.level", 5, upgrade)}},
		"share groups":         {updates: updates{update("share.version", 1, upgrade)}},
		"a feature is lowered": {updates{update("transaction.version", 1, safe)}, "It is always 2"},
		"a lower format level": {updates{update("kaas.format.level", 4, unsafe)}, "only at format level 5"},
		"one error fails all":  {updates{update("group.version", 1, upgrade), update("kaas.format.level", 6, upgrade)}, "only at format level 5"},
		"a release version":    {updates{update("kraft.version", 1, upgrade), update("metadata.version", 30, upgrade)}, "are enabled without it"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			response := ask[*kmsg.UpdateFeaturesResponse](b, &kmsg.UpdateFeaturesRequest{Version: 2, FeatureUpdates: c.updates})
			refused := response.ErrorCode == kerr.InvalidUpdateVersion.Code && strings.Contains(*response.ErrorMessage, c.refusal)
			if c.refusal == "" && response.ErrorCode != 0 || c.refusal != "" && !refused {
				t.Errorf("got %+v, want the refusal %q", response, c.refusal)
			}
		})
	}
}
