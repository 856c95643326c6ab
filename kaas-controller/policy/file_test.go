package policy_test

import (
	"bytes"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// Older releases read only version 1. They would drop group settings when they write the policy.
func TestVersionFollowsGroupSettings(t *testing.T) {
	p := policy.New().Clone()
	p.Groups["g"] = map[string]string{"consumer.session.timeout.ms": "50000"}
	cleared := p.Clone()
	clear(cleared.Groups)

	data, err := p.Encode()
	if err != nil || !bytes.HasPrefix(data, []byte(`{"version":2,`)) {
		t.Fatalf("with group settings: %s, %v", data, err)
	}
	if read, err := policy.Decode(data); err != nil || read.Groups["g"]["consumer.session.timeout.ms"] != "50000" {
		t.Errorf("read %+v, %v", read, err)
	}
	if data, err = cleared.Encode(); err != nil || !bytes.HasPrefix(data, []byte(`{"version":1,`)) || bytes.Contains(data, []byte("groups")) {
		t.Errorf("without: %s, %v", data, err)
	}
}
