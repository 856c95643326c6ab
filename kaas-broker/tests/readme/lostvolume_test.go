package readme

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestLostVolumePage(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	harness.NeedKaas(t)
	address, store := harness.FreeAddress(t), t.TempDir()
	r := openPage(t, "operate/recover-remote.md", "127.0.0.1:9092", address, "/mnt/cold", store)
	await := func(command string) {
		harness.Eventually(t, recipeTimeout, func() error { return equal(command, r.shell(command).Try(t).Status, 0) })
	}
	start := func(part string) *harness.Process {
		broker := r.start(part)
		await("kaas topics list -b " + address)
		return broker
	}
	start("kaas.cluster.id").Terminate(t, recipeTimeout)
	lost := start("kaas --remote-storage")
	for _, command := range []string{
		"kaas topics create orders --partitions 1",
		`printf 'one\ntwo\n' | kaas produce --topic orders`,
		"kaas topics alter orders --config remote.storage.enable=true --config local.retention.ms=1000",
	} {
		r.shell(command + " -b " + address).Run(t)
	}
	await("ls " + store + "/*/orders/*/0/[0-9]*")
	lost.Kill()
	if err := os.RemoveAll(filepath.Join(r.dir, "data")); err != nil {
		t.Fatal(err)
	}

	r.run("ls ")
	start("kaas.cluster.id").Terminate(t, recipeTimeout)
	r.run("--recover-remote")
	start("kaas --remote-storage")
	r.run("kaas consume", "topics alter")
}
