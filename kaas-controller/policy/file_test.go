package policy_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestFileHasGroupSettingsAndMirrors(t *testing.T) {
	p := policy.New().Clone()
	p.Groups["g"] = map[string]string{"consumer.session.timeout.ms": "50000"}
	p.Mirrors["old"] = policy.Mirror{Promoted: []string{"orders"}}
	p.Clone().Mirrors["old"].Promoted[0] = "changed in the clone"

	data, err := p.Encode()
	must.Succeed(t, err)
	read, err := policy.Decode(data)
	must.Succeed(t, err)
	if read.Groups["g"]["consumer.session.timeout.ms"] != "50000" || read.Mirrors["old"].Promoted[0] != "orders" {
		t.Errorf("read %+v", read)
	}
}

func TestEmptyPolicyHasTheNewestVersion(t *testing.T) {
	if data, err := policy.New().Encode(); err != nil || !bytes.HasPrefix(data, []byte(`{"version":3,`)) {
		t.Errorf("got %s, %v", data, err)
	}
}

func TestWrongLetterIsDamage(t *testing.T) {
	p := policy.New().Clone()
	p.Groups["billing"] = map[string]string{"consumer.session.timeout.ms": "50000"}
	data, err := p.Encode()
	must.Succeed(t, err)
	if read, err := policy.Decode(bytes.Replace(data, []byte("billing"), []byte("billinf"), 1)); err == nil {
		t.Errorf("read %+v", read)
	}
}

func TestLostPolicyIsNotReplacedByAnOlderOne(t *testing.T) {
	dir := root(t, vfs.NewMem(0))
	older, err := policy.Open(dir, policy.Options{Epoch: 1})
	must.Succeed(t, err)
	older.Close()
	next := policy.Options{Epoch: 3, Known: assignment.Version{Epoch: 2, Generation: 2}}
	if _, err := policy.Open(dir, next); !errors.Is(err, policy.ErrMissing) {
		t.Fatalf("got %v, want ErrMissing", err)
	}
	must.Succeed(t, dir.Rename("users.00000001.json", "users.00000002.json")) // as the message advises
	l, err := policy.Open(dir, next)
	must.Succeed(t, err)
	l.Close()
}
