package topics

import (
	"fmt"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// offlineGrace is how long a partition may lack a leader before its topic is not ready. A failover
// takes less, and must not write the status of every topic twice.
const offlineGrace = 30 * time.Second

// outages remembers since when topics have had partitions without a leader.
type outages struct {
	mu    sync.Mutex
	since map[string]time.Time // by topic
}

// graceLeft returns how much of offlineGrace a topic has left. row may be nil.
func (o *outages) graceLeft(topic string, row *assignment.Topic) (left time.Duration, offline bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if row == nil || leaderless(row) == 0 {
		delete(o.since, topic)
		return 0, false
	}
	if o.since == nil {
		o.since = map[string]time.Time{}
	}
	if _, known := o.since[topic]; !known {
		o.since[topic] = time.Now()
	}
	return offlineGrace - time.Since(o.since[topic]), true
}

func leaderless(row *assignment.Topic) (count int) {
	for i := range row.Partitions {
		if row.Partitions[i].Leader == assignment.NoBroker {
			count++
		}
	}
	return count
}

// unavailable says why clients cannot use all of a topic that is as declared; empty if they can.
func unavailable(o *v1alpha1.KafkaTopic, s *situation) (why reason, text string) {
	if missing := s.pool.missing(s.live); missing != "" {
		return reasonNoVolume, missingVolumeText(missing)
	}
	if f := s.damage.byTopic[s.live.ID]; f.stopsClients() {
		return f.why, f.text
	}
	if f := shownFault(o); f.text != "" && !s.damage.complete {
		return f.why, f.text
	}
	// A new controller's grace must not make a topic ready that was not.
	ready := meta.FindStatusCondition(o.Status.Conditions, conditionReady)
	already := shownFault(o).why == reasonDamaged || ready != nil && (ready.Reason == string(reasonOffline) || ready.Reason == string(reasonNoVolume))
	if count := leaderless(s.live); count > 0 && (s.offline || already) {
		return reasonOffline, fmt.Sprintf("%d of %d partitions have no leader: the brokers' logs and /healthz say why",
			count, len(s.live.Partitions))
	}
	return "", ""
}

func missingVolumeText(volume string) string {
	return fmt.Sprintf("partitions are on the volume %s, which the brokers do not have: put it back, under the same name", volume)
}
