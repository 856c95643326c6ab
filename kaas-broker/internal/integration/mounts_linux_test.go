package integration_test

import (
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

func TestForcedCheckReachesBothDirectories(t *testing.T) {
	b := open(t, broker.Options{Config: load(t,
		"--health-addr", "off", "--data-dir", t.TempDir(), "--cluster-dir", t.TempDir(), "--override", "kaas.storage.claim.check=setxattr")})
	shown := b.Report().FileSystems
	if len(shown) != 2 || shown[0].Volume != "cluster" || shown[1].Volume != "default" {
		t.Fatalf("%+v", shown)
	}
	for _, fs := range shown {
		if fs.ClaimCheck != "setxattr" || fs.Type == "" {
			t.Errorf("%+v", fs)
		}
	}
}
