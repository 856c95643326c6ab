package fullvolume

import (
	"fmt"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// An NFS client accepts a write into its cache, and reports the lack of space only at the sync.
func TestFullExportOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	rig.Need(t, harness.LinuxNFS4, harness.LinuxNFS3, harness.Ganesha)
	o := harness.Options{Overrides: map[string]string{reserveKey: reserve, delayKey: "0"}}
	const free = "rm -f /srv/filler*; sync"
	leave := func(t *testing.T, bytes int) {
		t.Helper()
		t.Cleanup(func() { rig.OnServer(t, free) })
		rig.OnServer(t, fmt.Sprintf("sync; fallocate -l $(($(stat -f -c '%%a * %%S' /srv) - %d)) /srv/filler", bytes))
	}
	failOver := func(t *testing.T, b *harness.Broker, c *client) {
		t.Helper()
		b.Kill(t)
		o.Dir = b.Dir()
		c.bootstrap = rig.StartOn(t, 2, o).Bootstrap()
	}

	t.Run("filled by producers", func(t *testing.T) {
		leave(t, 48*mib)
		b := rig.Start(t, o)
		c := newClient(t, b.Bootstrap())
		c.create("orders", 4)
		must.Succeed(t, c.write("orders", 1, 100))
		c.writeUntilFull("orders")
		c.expectStatus(1, "is full")
		t.Logf("acknowledged by partition: %v", c.written["orders"])
		failOver(t, b, c)
		c.expectWayOut("orders")
	})
	t.Run("exhausted by another program", func(t *testing.T) {
		b := rig.Start(t, o)
		c := newClient(t, b.Bootstrap())
		c.create("orders", 4)
		must.Succeed(t, c.write("orders", 2, 64<<10))
		leave(t, 16*mib) // the broker may still be allocating
		rig.OnServer(t, "rm -f /srv"+b.Dir()+"/.kaas-reserve; sync; ! cat /dev/zero >/srv/filler2")
		c.writeUntilFull("orders")
		c.expectRecords("orders")
		rig.OnServer(t, free)
		must.Succeed(t, c.write("orders", 2, 64<<10))
		failOver(t, b, c)
		c.expectRecords("orders")
	})
}
