package broker_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// The properties are longer than a string of Kafka's protocol, as with the JDK's trust store.
func TestMirrorTakesPropertiesUpToTheirLimit(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 3, func(m *mirrored) {
		properties := func(kib int) string { return "#" + strings.Repeat("é", kib<<9) + "\n" + sourceProperties }
		if err := m.tryCreate(adminapi.KeySource, properties(512)); err == nil || !strings.Contains(err.Error(), "512 KiB") {
			m.t.Errorf("above the limit: %v", err)
		}
		m.create(adminapi.KeySource, properties(511))
	})
}
