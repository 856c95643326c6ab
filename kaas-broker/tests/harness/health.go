package harness

import "testing"

// HealthURL is the root of the health port, which changes at each start.
func (b *Broker) HealthURL(t testing.TB) string {
	t.Helper()
	k, is := b.process.(*kaas)
	if !is {
		t.Skip("needs the health port of a local kaas")
	}
	return "http://" + k.health + "/"
}
