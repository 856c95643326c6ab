package command

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

// The cluster id is configured, so an empty cluster directory would match the data's identity file.
func TestMoveClusterDir(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir, apart := initialized(t, t.TempDir()), t.TempDir()
	inside := filepath.Join(dir, "__cluster")
	with := func(cluster, id string) []string {
		return single(dir, "--health-addr", "127.0.0.1:0",
			"--cluster-dir", cluster, "--node-id", "1", "--override", "kaas.cluster.id="+id)
	}
	before := start(t, with(inside, "ours")...)
	produce(t, newClient(t, before.address), "orders", "one")
	producer, epoch := transactionalProducer(t, before.address)
	before.kill(t) // its claims on the coordinator's slots stay
	launch(t, with(inside, "other")...).exits(t, exitFailed, "it is ours, not other", "kaas.cluster.id")
	launch(t, with(apart, "ours")...).exits(t, exitFailed, "another cluster directory", "kaas move-cluster-dir")

	launch(t, "move-cluster-dir", inside).exits(t, exitUsage, "two directories")
	launch(t, "move-cluster-dir", inside, filepath.Join(inside, "below")).exits(t, exitFailed, "is inside the other")
	launch(t, "move-cluster-dir", inside, apart).exits(t, exitOK)

	launch(t, with(inside, "ours")...).exits(t, exitFailed, "has been moved")
	after := start(t, with(apart, "ours")...)
	if got := contents(t, after.address, "orders"); !slices.Equal(got, []string{"one"}) {
		t.Errorf("after the move the topic has %q", got)
	}
	if id, next := transactionalProducer(t, after.address); id != producer || next <= epoch {
		t.Errorf("producer %d at epoch %d has become %d at epoch %d", producer, epoch, id, next)
	}
	after.stop(t)
}

func TestMoveClusterDirOffAFullVolume(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	dir, apart := smallVolume(t), t.TempDir()
	before := start(t, single(dir, append([]string{"--health-addr", "127.0.0.1:0"}, reserve...)...)...)
	produce(t, newClient(t, before.address), "orders", "one")
	before.stop(t)
	giveBack := fill(t, dir)
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(filepath.Join(dir, "__cluster"), link); err != nil {
		t.Fatal(err)
	}
	launch(t, "move-cluster-dir", link, apart).exits(t, exitOK)
	giveBack()
	after := start(t, single(dir, append([]string{"--health-addr", "127.0.0.1:0", "--cluster-dir", apart}, reserve...)...)...)
	if got := contents(t, after.address, "orders"); !slices.Equal(got, []string{"one"}) {
		t.Errorf("after the move the topic has %q", got)
	}
	after.stop(t)
}

// transactionalProducer initializes one transactional id, whose state is in the cluster directory.
func transactionalProducer(t *testing.T, address string) (id int64, epoch int16) {
	t.Helper()
	client, request := newClient(t, address), kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = new("billing"), 60_000
	testwait.Until(t, waitTimeout, "the coordinator answers", func() bool {
		response, err := request.RequestWith(within(t), client)
		if err != nil {
			return false
		}
		id, epoch = response.ProducerID, response.ProducerEpoch
		return response.ErrorCode == 0
	})
	return id, epoch
}
