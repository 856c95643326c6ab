package broker_test

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// purge deletes the source's records below an offset.
func (m *mirrored) purge(topic string, below int64) {
	m.t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, below, -1)
	deleted, err := kadm.NewClient(m.there).DeleteRecords(m.t.Context(), offsets)
	must.Succeed(m.t, err)
	must.Succeed(m.t, deleted.Error())
}

func (m *mirrored) restart() {
	m.at.process.Kill()
	m.at = m.startAgain(m.at)
}

func TestMirrorLagCoversTheSourceOrIsUnknown(t *testing.T) {
	testtier.Change(t)
	kindOfState := map[adminapi.MirrorState]declare.ProblemKind{
		adminapi.StateBlocked: declare.MirrorStopped, adminapi.StateFailed: declare.MirrorStopped, adminapi.StateStalled: declare.MirrorStalled,
	}
	for name, c := range map[string]struct {
		state   adminapi.MirrorState
		lag     int64
		disturb func(m *mirrored) (heal func())
	}{
		"a blocked topic": {adminapi.StateBlocked, adminapi.Unknown, func(m *mirrored) func() {
			m.createThere("orders", nil)
			return func() { must.Succeed(m.t, m.change(adminapi.KeyResync, adminapi.EmptyTopics)) }
		}},
		"paused": {adminapi.StatePaused, adminapi.Unknown, func(m *mirrored) func() {
			must.Succeed(m.t, m.change(adminapi.KeyPaused, "true"))
			return func() { must.Succeed(m.t, m.change(adminapi.KeyPaused, "false")) }
		}},
		"an unreachable source": {adminapi.StateStalled, adminapi.Unknown, func(m *mirrored) func() {
			m.cut(m.at, m.source)
			return func() { m.mend(m.at, m.source) }
		}},
		"a recreated topic": {adminapi.StateFailed, adminapi.Unknown, func(m *mirrored) func() {
			m.deleteTopic(m.source, "out")
			m.createThere("out", nil)
			return func() { must.Succeed(m.t, m.change(adminapi.KeyResync, m.topicHere("out").ID.String())) }
		}},
		"an offline partition of the source": {adminapi.StateStalled, adminapi.Unknown, func(m *mirrored) func() {
			m.holdFetch.Store(true)
			m.edit(func(r kmsg.Response) {
				if listed, is := r.(*kmsg.ListOffsetsResponse); is && len(listed.Topics) > 0 {
					listed.Topics[0].Partitions[0].ErrorCode = kerr.UnknownServerError.Code
				}
			})
			return func() {
				m.holdFetch.Store(false)
				m.editAnswer.Store(nil)
			}
		}},
		"a full volume": {adminapi.StateStalled, 2, func(m *mirrored) func() {
			m.Volume(testcluster.Data).Server.SetLimits(vfs.Limits{Bytes: 1})
			time.Sleep(time.Minute) // virtual; until the volume is measured again
			return func() { m.Volume(testcluster.Data).Server.SetLimits(vfs.Limits{}) }
		}},
	} {
		t.Run(name, func(t *testing.T) {
			playMirrored(t, 1, func(m *mirrored) {
				m.create()
				heal := c.disturb(m)
				m.write("in", 2)
				m.await(func(s adminapi.MirrorStatus) bool { return s.State == c.state && s.Lag() == c.lag })
				if kind := kindOfState[c.state]; kind != "" {
					m.awaitProblem(kind)
				}
				heal()
				m.await(func(s adminapi.MirrorStatus) bool { return s.State == adminapi.StateMirroring && s.Lag() == 0 })
				m.expectKinds(m.at)
			})
		})
	}
}

func TestMirrorLagGrowsForATopicWithoutACopy(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.holdFetch.Store(true)
		m.createThere("orders", nil) // blocked by the topic of this name here
		must.Succeed(m.t, m.tryCreate())
		m.awaitTopic("orders", adminapi.StateBlocked, "")
		time.Sleep(5 * time.Second)
		m.Volume(testcluster.Data).Server.SetLimits(vfs.Limits{Bytes: 1})
		defer m.Volume(testcluster.Data).Server.SetLimits(vfs.Limits{})
		time.Sleep(time.Minute) // virtual; until the volume is measured again
		m.holdFetch.Store(false)
		time.Sleep(2 * time.Minute)
		if in := m.awaitTopic("in", adminapi.StateStalled, ""); in.CopiedRecords != 0 || in.LagSeconds < 170 {
			t.Errorf("on a full volume: %+v", in)
		}
		if orders := m.awaitTopic("orders", adminapi.StateBlocked, ""); orders.LagUnknownSeconds < 170 {
			t.Errorf("blocked: %+v", orders)
		}
	})
}

func TestMirrorCountsPartitionsThatItCannotCreate(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.create()
		m.disturb(func(op vfs.Op) error {
			if op.Kind == vfs.OpMkdir && strings.Contains(op.Path, "out") {
				return syscall.EACCES
			}
			return nil
		}, m.at)
		_, err := kadm.NewClient(m.there).UpdatePartitions(m.t.Context(), 2, "out")
		must.Succeed(m.t, err)
		producer := m.client(m.source, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer producer.Close()
		for range 20 {
			must.Succeed(m.t, producer.ProduceSync(m.t.Context(), &kgo.Record{Topic: "out", Partition: 1}).FirstErr())
		}
		m.awaitTopic("out", adminapi.StateBlocked, "the source has 2 partitions")
		m.await(func(s adminapi.MirrorStatus) bool { return s.State == adminapi.StateBlocked && s.Lag() == 20 })
		m.awaitProblem(declare.MirrorStopped)
		must.Succeed(m.t, m.change(adminapi.KeyForcePromote, adminapi.AllTopics))
		m.awaitTopic("out", adminapi.StatePromoted, "left behind on the source: 20")
		m.awaitProblem(declare.MirrorRecordsLeftBehind)

		m.source.process.Kill()
		m.awaitTopic("out", adminapi.StatePromoted, "at least 20")
		if in := m.awaitTopic("in", adminapi.StatePromoted, "unknown"); in.RecordsLeftBehind != adminapi.Unknown {
			m.t.Errorf("without the source: %+v", in)
		}
	})
}

func TestMirrorCountsMissedRecords(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.purge("out", 2) // before the mirror, and so no loss
		m.createThere("unused", nil)
		m.create()
		must.Succeed(m.t, m.change(adminapi.KeyPaused, "true"))
		time.Sleep(time.Second)
		m.write("in", 7)
		m.purge("in", 8)
		m.write("unused", 4)
		m.purge("unused", 4)
		must.Succeed(m.t, m.change(adminapi.KeyPaused, "false"))
		expect := func(recently bool) {
			m.t.Helper()
			m.await(func(s adminapi.MirrorStatus) bool {
				in, out, unused := s.Topics[0], s.Topics[1], s.Topics[2]
				return s.Lag() == 0 && in.RecordsMissed == 5 && in.MissedRecently == recently && out.RecordsMissed == 0 && unused.RecordsMissed == 4
			})
		}
		expect(true)
		m.awaitProblem(declare.MirrorRecordsMissed)
		m.restart()
		expect(true)
		m.awaitProblem(declare.MirrorRecordsMissed)
		m.at.process.Kill()
		time.Sleep(time.Hour)
		m.at = m.startAgain(m.at)
		expect(false)
	})
}

func TestMirrorReportsAnImportThatALocalCommitStops(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.create()
		m.commit(m.at, 1)
		m.commit(m.source, 2)
		m.await(func(s adminapi.MirrorStatus) bool { return s.OffsetsAgeSeconds > 20 && s.Groups[0].Blocked })
		m.awaitProblem(declare.MirrorOffsetsStale)
		m.deleteGroup(m.at, "app")
		m.await(func(s adminapi.MirrorStatus) bool { return s.OffsetsAgeSeconds < 10 && !s.Groups[0].Blocked })
	})
}
