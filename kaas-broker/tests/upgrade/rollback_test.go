package upgrade

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// This build runs the workload of the fixtures and is killed. The release continues its clients.
func TestLastReleaseOpensTheDataOfThisBuild(t *testing.T) {
	harness.NeedKaas(t)
	f := &fixture{Release: harness.LastRelease(t)}
	released := f.Release.Binary(t)
	dir := t.TempDir()
	cluster, source := f.fill(t, harness.Binary(t), dir)
	loseUnsyncedPages(t, dir)
	// A mirror copies each default in which its source differs, so the source goes back too.
	source.ResumeAs(t, released)
	for _, b := range cluster.Brokers {
		b.SetBinary(released)
	}
	cluster.Resume(t)
	cluster.Settle(t)
	c := connect(t, cluster.Bootstrap())
	c.release = released
	c.compare(f.Seen)
	f.continueClients(c)
}
