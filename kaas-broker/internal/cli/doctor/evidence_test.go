package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func TestBackupBesideTheRecordsNeedsOtherStorage(t *testing.T) {
	s := readyCluster()
	s.Brokers[0].Checkup.LastBackupElsewhere = new(time.Time)
	for _, r := range Examine(s, nil).Checks {
		if r.Name == "backup" && !strings.Contains(r.Remedy, "other storage") {
			t.Errorf("got %+v", r)
		}
	}
}

func TestChecksDoNotPassWithoutEvidence(t *testing.T) {
	type broker = admin.BrokerSurvey
	for want, remove := range map[string]func(*broker){
		"file-system cluster-volume key-files": func(b *broker) { b.Checkup.Mounts = nil },
		"acks idempotence batch-size quotas":   func(b *broker) { b.Checkup.Producers = nil },

		"space":      func(b *broker) { b.Checkup.Volumes[0].FreeBytes, b.Checkup.Volumes[0].TotalBytes = -1, -1 },
		"metrics":    func(b *broker) { b.Checkup.LastScrape, b.Checkup.Uptime = time.Time{}, time.Minute },
		"memory":     func(b *broker) { b.Checkup.Machine.MemoryLimit = 0 },
		"open-files": func(b *broker) { b.Checkup.Machine.FileLimit = 0 },
		"clocks":     func(b *broker) { b.Received = noon.Add(5 * time.Second) },
	} {
		s := readyCluster()
		for i := range s.Brokers {
			remove(&s.Brokers[i])
		}
		var unchecked []string
		result := Examine(s, nil)
		for _, r := range result.Checks {
			if r.State == Unchecked {
				unchecked = append(unchecked, r.Name)
			}
		}
		onlyPending := want == "metrics" || strings.HasPrefix(want, "acks")
		if got := strings.Join(unchecked, " "); got != want || result.OK != onlyPending || !Examine(s, unchecked).OK {
			t.Errorf("not checked: %q, want %q; OK is %t", got, want, result.OK)
		}
	}
}
