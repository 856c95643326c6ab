package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// storeTopics makes a data directory with these topics, and returns their partitions' directories.
func storeTopics(t *testing.T, data string, topics []*assignment.Topic) (partitions []string) {
	for _, topic := range topics {
		partition := filepath.Join(data, topic.Name, topic.ID.String(), "0")
		must.Succeed(t, os.MkdirAll(filepath.Join(partition, "leader.00000002"), 0o700))
		for _, name := range []string{"manifest.00000001", "00000000000000000000.00000001.log"} {
			must.Succeed(t, os.WriteFile(filepath.Join(partition, name), []byte("content"), 0o600))
		}
		partitions = append(partitions, partition)
	}
	disk, err := vfs.OS(data)
	must.Succeed(t, err)
	defer disk.Close()
	must.Succeed(t, disk.MkdirAll("__cluster"))
	cluster, err := disk.OpenDir("__cluster")
	must.Succeed(t, err)
	defer cluster.Close()
	assignments, err := assignment.Open(cluster, assignment.Options{Import: func() ([]*assignment.Topic, error) { return topics, nil }})
	must.Succeed(t, err)
	assignments.Close()
	return partitions
}

func TestFreeSpaceDeletesOnlyWhatIsMeant(t *testing.T) {
	one := []assignment.Partition{{}}
	topics := []*assignment.Topic{
		{Name: "orders", ID: uuid.UUID{1}, State: assignment.Live, Partitions: one},
		{Name: "orders", ID: uuid.UUID{2}, State: assignment.SoftDeleted, Partitions: one},
		{Name: "ledger", ID: uuid.UUID{3}, State: assignment.Live, Partitions: one, Guard: assignment.Guard{Owner: "KafkaTopic a/b", Protected: true}},
		{Name: "videos", ID: uuid.UUID{4}, State: assignment.Live, Partitions: []assignment.Partition{{}, {Volume: "bulk"}}},
		{Name: "archive", ID: uuid.UUID{5}, State: assignment.Live, Partitions: one, Config: map[string]string{"remote.storage.enable": "true"}},
	}
	const none = -1
	for name, test := range map[string]struct {
		arguments     string
		code, deleted int
		says          string
	}{
		"list":           {"", exitOK, none, "AgAAAAAAAAAAAAAAAAAAAA  soft-deleted"},
		"empty name":     {"--delete-topic=", exitUsage, none, "needs the name"},
		"unknown":        {"--delete-topic order", exitFailed, none, "there is no topic order"},
		"ambiguous":      {"--delete-topic orders", exitFailed, none, "2 topics have the name"},
		"by id":          {"--delete-topic AgAAAAAAAAAAAAAAAAAAAA", exitOK, 1, "orders with id AgAAAAAAAAAAAAAAAAAAAA"},
		"by UUID":        {"--delete-topic " + topics[1].ID.String(), exitOK, 1, "Deleted topic orders"},
		"protected":      {"--delete-topic ledger", exitFailed, none, "KafkaTopic a/b forbids"},
		"dry run":        {"--delete-topic ledger --force --dry-run", exitOK, none, "Would delete"},
		"offsets":        {"--delete-topic ledger --force --dry-run", exitOK, none, "Groups would lose their offsets in it"},
		"forced":         {"--delete-topic ledger --force", exitOK, 2, "Deleted topic ledger"},
		"tiered":         {"--delete-topic archive", exitFailed, none, "records in remote storage"},
		"forced tiered":  {"--delete-topic archive --force", exitOK, 4, "Deleted topic archive"},
		"tiered dry run": {"--delete-topic archive --force --dry-run", exitOK, none, "for good, also those in remote storage"},
		"missing volume": {"--delete-topic videos", exitFailed, none, "--log-dirs"},
	} {
		t.Run(name, func(t *testing.T) {
			data := t.TempDir()
			partitions := storeTopics(t, data, topics)
			var out strings.Builder
			code := Run(strings.Fields("free-space "+test.arguments), Process{Environ: []string{"KAAS_DATA_DIR=" + data}, Stdout: &out, Stderr: &out})
			if code != test.code || !strings.Contains(out.String(), test.says) {
				t.Errorf("exit code %d: %s", code, &out)
			}
			for i, partition := range partitions {
				want := 3
				if i == test.deleted {
					want = 2 // the claim and the manifest keep the epoch
				}
				left, _ := os.ReadDir(partition)
				_, missing := os.Stat(filepath.Join(data, "__cluster", "delete."+topics[i].ID.String()))
				if len(left) != want || (missing == nil) != (i == test.deleted) {
					t.Errorf("topic %d has %v, and its request: %v", i, left, missing)
				}
			}
		})
	}
}
