package export_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/export"
)

func TestAHiddenValueIsNotWrittenAsAValue(t *testing.T) {
	topic := admin.Topic{Name: "orders", Config: map[string]string{"vendor.token": admin.Hidden, "retention.ms": "5"}}
	text, warnings, err := export.OfTopics([]admin.Topic{topic}).YAML()
	if err != nil || strings.Contains(text, "vendor") || !strings.Contains(text, "retention.ms") {
		t.Errorf("wrote\n%s\nwith the error %v", text, err)
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], "vendor.token of topic orders") {
		t.Errorf("warnings: %q", warnings)
	}
}
