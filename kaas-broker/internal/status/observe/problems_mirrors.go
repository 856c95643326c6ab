package observe

import (
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// sourceGrace lets a mirror reconnect, as after the restart of one of its source's brokers.
const sourceGrace = 10 * time.Second

// mirrorProblems has at most one problem of each kind for a mirror. The health port has no
// authentication, so group names and connection errors are left to `kaas mirror describe`.
func mirrorProblems(mirrors []adminapi.MirrorStatus) (all findings) {
	for i := range mirrors {
		m := &mirrors[i]
		for _, p := range slices.Concat(copyProblems(m), lossProblems(m), offsetProblems(m)) {
			p.Message = fmt.Sprintf(`mirror %[1]s %[2]s. Run "kaas mirror describe %[1]s" for details.`, m.Name, p.Message)
			all = append(all, p)
		}
		if m.EpochWarning != "" {
			all.addf(declare.MirrorEpochsLow, "mirror %s: %s", m.Name, m.EpochWarning)
		}
	}
	return all
}

func copyProblems(m *adminapi.MirrorStatus) (f findings) {
	first := func(state adminapi.MirrorState) *adminapi.MirrorTopic {
		if i := slices.IndexFunc(m.Topics, func(t adminapi.MirrorTopic) bool { return t.State == state }); i >= 0 {
			return &m.Topics[i]
		}
		return nil
	}
	switch failed, blocked := first(adminapi.StateFailed), first(adminapi.StateBlocked); {
	case failed != nil:
		f.topicf(declare.MirrorStopped, failed.Name, "has failed: topic %s: %s", failed.Name, failed.Note)
	case m.State == adminapi.StateFailed:
		f.addf(declare.MirrorStopped, "has failed: %s", m.SourceError)
	case blocked != nil:
		f.topicf(declare.MirrorStopped, blocked.Name, "is blocked: topic %s: %s", blocked.Name, blocked.Note)
	}
	switch stalled := first(adminapi.StateStalled); {
	case m.State == adminapi.StatePromoted, m.State == adminapi.StatePaused:
	case m.SourceError != "" && m.SourceErrorSeconds >= sourceGrace.Seconds():
		f.addf(declare.MirrorStalled, "cannot read its source: check the network, the credentials and the ACLs there")
	case stalled != nil:
		f.topicf(declare.MirrorStalled, stalled.Name, "has stalled: topic %s: %s", stalled.Name, stalled.Note)
	case m.ACLsErrorSeconds >= sourceGrace.Seconds():
		f.addf(declare.MirrorStalled, "cannot follow the ACLs and quotas of its source, so it misses revocations")
	}
	if m.LagSeconds > maxMirrorLag.Seconds() {
		f.addf(declare.MirrorBehind, "is %.0f minutes behind its source", m.LagSeconds/60)
	}
	return f
}

func lossProblems(m *adminapi.MirrorStatus) (f findings) {
	var missed, leftBehind int64
	for _, t := range m.Topics {
		leftBehind += max(t.RecordsLeftBehind, 0)
		if t.MissedRecently {
			missed += t.RecordsMissed
		}
	}
	if missed > 0 {
		f.addf(declare.MirrorRecordsMissed, "has missed records that the source deleted before they were copied: %d", missed)
	}
	if leftBehind > 0 {
		f.addf(declare.MirrorRecordsLeftBehind, "has left records behind on the source: %d", leftBehind)
	}
	return f
}

func offsetProblems(m *adminapi.MirrorStatus) (f findings) {
	switch {
	case m.State == adminapi.StatePaused:
	case slices.ContainsFunc(m.Groups, func(g adminapi.MirrorGroup) bool { return g.Blocked }):
		f.addf(declare.MirrorOffsetsStale, "cannot import the offsets of some groups, because of a local commit or a missing ACL")
	case max(m.OffsetsAgeSeconds, m.OffsetsOverdueSeconds) > maxMirrorLag.Seconds():
		f.addf(declare.MirrorOffsetsStale, "has not imported group offsets for over %.0f minutes", maxMirrorLag.Minutes())
	}
	return f
}
