package cli_test

import (
	"strings"
	"testing"
)

func TestSnapshotNamesTopicsWithRemoteRecords(t *testing.T) {
	t.Parallel()
	for delay, want := range map[string][]string{
		"0":        {"warning: the snapshot was made without kaas.remote.delete.delay.ms"},
		"86400000": {"keeps deleted records for 24h", "!warning"},
	} {
		t.Run(delay, func(t *testing.T) {
			t.Parallel()
			sh, _ := newLayout(t, false, "--remote-storage", "file://"+t.TempDir(), "--override", "kaas.remote.delete.delay.ms="+delay,
				"--override", "remote.log.manager.task.interval.ms=50").serve(t, nil)
			sh.Expect("snapshots create empty", 0, "!remote")
			for _, topic := range []string{"orders", "trimmed"} {
				sh.Expect("topics create "+topic+" -c remote.storage.enable=true -c local.retention.ms=1", 0)
				sh.Expect("produce -t "+topic+" first", 0)
			}
			sh.Expect("topics create local -c remote.storage.enable=true", 0)
			sh.Expect("produce -t local first", 0)
			for _, topic := range []string{"orders", "trimmed"} {
				sh.Await("topics describe "+topic, 0, "COPY-LAG 0 1 0 0 B 73 B 0 B")
			}
			sh.Expect("topics delete-records trimmed --before end", 0)

			sh.Expect("snapshots create first --dry-run", 0, "warning: snapshot first would lack the records of tiered topics")
			want = append(want, "not in the snapshot: orders", "!trimmed")
			sh.Expect("snapshots create first", 0, want...)
			sh.Expect("snapshots verify "+strings.Join(createSnapshot(sh, "second"), " "), 0, want...)
		})
	}
}
