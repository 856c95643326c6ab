package operations

import (
	"os"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const internal = "../../internal/"

// finds wants a seed with some features to fail for each mistake. Most of them have no other test.
func finds(t *testing.T, features []string, mistakes map[string]bubble.Change) {
	bubble.Finds(t, 100, mistakes, func(t *testing.T, seed uint64) { playWith(t, newGenerator(seed, features...), "") })
}

// These must not wait for the night, so only the seeds of each change are played.
func TestRestoreMistakesAreFound(t *testing.T) {
	bubble.Finds(t, seedsPerChange, map[string]bubble.Change{
		"a deleted topic ignores the remote delay": {
			File: internal + "metadata/metastore/purge.go",
			Old:  "return d.Duration()",
			New:  "return 0",
		},
		"a clone aborts a decided commit": {
			File: internal + "cluster/snapshot/clonebuilder.go",
			Old:  "return commits.Include(",
			New:  "return false && commits.Include(",
		},
		"a topic returns before the evicted members": {
			File: internal + "leader/positions/service.go",
			Old:  "Waiting: !ready",
			New:  "Waiting: !ready && false",
		},
		"an import drops share groups": {
			File: internal + "cluster/snapshot/clonebuilder.go",
			Old:  "b.request.Import != nil || b.request.SeedGroups",
			New:  "b.request.Import == nil && b.request.SeedGroups",
		},
	}, func(t *testing.T, seed uint64) { playScript(t, seed, "") })
}

func TestCloneMistakesAreFound(t *testing.T) {
	finds(t, []string{"clones", "transactions", "mirror", "tiering"}, map[string]bubble.Change{
		"a clone keeps the producers of its source": {
			File: "../../../kaas-storage/detach.go",
			Old:  "	p.transactions.Forget(p.producers.Trim(0, math.MaxInt64))\n",
			New:  "	p.producers.Trim(math.MaxInt, 0)\n",
		},
		"a clone commits open transactions": {
			File: internal + "cluster/snapshot/clonebuilder.go",
			Old:  "return commits.Include(",
			New:  "return true || commits.Include(",
		},
	})
}

func TestAccessMistakesAreFound(t *testing.T) {
	finds(t, []string{"acls", "clones", "level"}, map[string]bubble.Change{
		"a snapshot never expires": {
			File: internal + "cluster/snapshot/remove.go",
			Old:  "!m.earlier().Before(s.Expires)",
			New:  "false",
		},
		"any user may change the format level": {
			File: internal + "kafka/api/update_features.go",
			Old:  "!h.mayCluster(r.Conn, auth.Alter)",
			New:  "!h.mayCluster(r.Conn, auth.Alter) && false",
		},
	})
}

func TestInterruptionMistakesAreFound(t *testing.T) {
	finds(t, []string{"brokers"}, map[string]bubble.Change{
		"a creation is not repeated at the next controller": {
			File: internal + "kafka/api/table.go",
			Old:  "Repeatable: always, // a topic remembers the request that created it",
		},
	})
}

// A model that only allowed these outcomes would pass their scripts without them.
func TestOutcomeMistakesAreFound(t *testing.T) {
	if bubble.Inside(t, playScript) {
		return
	}
	testtier.Soak(t)
	program := bubble.Build(t,
		bubble.Change{File: internal + "offline/repair/remote_topics.go", Old: "row.KeepFor = max(row.KeepFor, keepUnlisted)"},
		bubble.Change{File: "../../../kaas-coordinator/evict.go", Old: "g.machine.Evict(g.led.streamsEnv(g.id), topic)"})
	for name, want := range map[string]string{"soft-deleted-adopted": "soft-deleted orders", "streams-evicted": "active tasks of evicted billing"} {
		script, err := os.ReadFile("testdata/" + name + ".script")
		must.Succeed(t, err)
		if r := program.Run(t, 1, string(script)); r.Err == nil || !strings.Contains(string(r.Output), want) {
			t.Errorf("%s does not fail with %q:\n%s", name, want, r.Output)
		}
	}
}
