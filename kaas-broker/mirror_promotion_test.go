package broker_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// withLateOutput has the group commit offset 2 after writing a record that the mirror does not get.
func (m *mirrored) withLateOutput() {
	m.t.Helper()
	m.commit(m.source, 1)
	m.create()
	m.awaitGroup(adminapi.GroupCurrent)
	m.holdFetch.Store(true)
	m.write("out", 1)
	m.commit(m.source, 2)
	m.awaitGroup(adminapi.GroupBehind)
}

func TestMirrorOffsetsWaitForRecords(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.withLateOutput()
		time.Sleep(50 * time.Second)
		m.expectCommitted(1)
		m.write("in", 2)
		m.commit(m.source, 5)
		m.await(func(s adminapi.MirrorStatus) bool { return s.OffsetsNote == "imported without waiting for out-0" })
		m.expectCommitted(2)
		m.await(func(s adminapi.MirrorStatus) bool { return s.OffsetsNote == "imported without waiting for in-0, out-0" })
		m.expectCommitted(3) // the high watermark here
		m.holdFetch.Store(false)
		m.awaitGroup(adminapi.GroupCurrent)
		m.expectCommitted(5)
	})
}

func TestMirrorFailoverSkipsNoInput(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.withLateOutput()
		m.cut(m.at, m.source)
		must.Succeed(m.t, m.change(adminapi.KeyPromote, adminapi.AllTopics))
		time.Sleep(100 * time.Second)
		if out := m.awaitTopic("out", adminapi.StatePromoting, "--force"); out.LagRecords != 1 || out.LagSeconds < 100 {
			m.t.Errorf("in an outage: %+v", out)
		}
		began := time.Now()
		must.Succeed(m.t, m.change(adminapi.KeyForcePromote, adminapi.AllTopics))
		if m.expectNextOffset("out", 3); time.Since(began) > time.Second {
			m.t.Error("the forced promotion waited for the source")
		}
		m.expectCommitted(1)

		m.holdFetch.Store(false)
		m.mend(m.at, m.source)
		m.write("out", 1)
		m.awaitTopic("out", adminapi.StatePromoted, "left behind on the source: 2")
		m.expectCommitted(1)
	})
}

func TestMirrorCutover(t *testing.T) {
	playMirrored(t, 1, func(m *mirrored) {
		m.create()
		must.Succeed(m.t, m.change(adminapi.KeyPromote, "in,out"))
		for range 3 {
			time.Sleep(8 * time.Second)
			m.write("out", 1)
		}
		lastWrite := time.Now()
		m.commit(m.source, 3)
		_, err := kadm.NewClient(m.there).AlterTopicConfigs(m.t.Context(), []kadm.AlterConfig{{Name: "retention.bytes", Value: new("12345678")}}, "in")
		must.Succeed(m.t, err)
		m.awaitTopic("out", adminapi.StatePromoting, "still being written to (partition 0)")
		if in := m.awaitTopic("in", adminapi.StatePromoted, ""); in.Groups != 1 || m.topicHere("in").Overrides["retention.bytes"] != "12345678" {
			m.t.Errorf("promoted %+v with %v", in, m.topicHere("in").Overrides)
		}
		m.expectNextOffset("out", 6)
		if took := time.Since(lastWrite); took < 10*time.Second || took > 13*time.Second { // in virtual time
			m.t.Errorf("the cutover took %v", took)
		}
		m.expectCommitted(3)
		m.expectError(m.change(adminapi.KeyCancelPromote, "in"), kerr.InvalidConfig, "already promoted")

		m.deleteTopic(m.at, "out")
		m.createThere("late", nil)
		must.Succeed(m.t, m.change(adminapi.KeyPromote, adminapi.AllTopics))
		m.awaitTopic("late", adminapi.StatePromoted, "")
		m.createThere("too-late", nil)
		if time.Sleep(35 * time.Second); m.topicHere("out") != nil || m.topicHere("too-late") != nil {
			m.t.Error("a topic was copied after its promotion, or after that of all topics")
		}
		must.Succeed(m.t, m.change(adminapi.KeyDelete, "true"))
		must.Succeed(m.t, m.tryCreate())
		m.awaitTopic("in", adminapi.StateBlocked, "")
	})
}

func TestMirrorPromotionWaits(t *testing.T) {
	testtier.Change(t)
	for note, obstruct := range map[string]func(m *mirrored) (remove func()){
		"still being copied": func(m *mirrored) func() {
			must.Succeed(m.t, m.change(adminapi.KeyMaxBytesPerSecond, "1"))
			for range 4 {
				time.Sleep(time.Second)
				m.write("in", 1)
			}
			return func() { must.Succeed(m.t, m.change(adminapi.KeyMaxBytesPerSecond, "0")) }
		},
		"partition 0: the source did not answer": func(m *mirrored) func() {
			m.holdFetch.Store(true)
			time.Sleep(time.Minute)
			return func() { m.holdFetch.Store(false) }
		},
		"open transaction at offset 3": func(m *mirrored) func() {
			producer := m.client(m.source, kgo.TransactionalID("tx"))
			must.Succeed(m.t, producer.BeginTransaction())
			must.Succeed(m.t, producer.ProduceSync(m.t.Context(), &kgo.Record{Topic: "in"}).FirstErr())
			producer.Close()
			return func() {} // it times out
		},
		"kaas groups reset-offsets app -t in:0 --to 2": func(m *mirrored) func() {
			m.commit(m.at, 1)
			m.commit(m.source, 2)
			m.awaitGroup(adminapi.GroupLocal)
			return func() { m.commit(m.at, 3) }
		},
		"not all topics are copied (orders)": func(m *mirrored) func() {
			m.createThere("orders", nil)
			return func() { must.Succeed(m.t, m.change(adminapi.KeyExcludeTopics, "orders")) }
		},
		"kaas mirror resume": func(m *mirrored) func() {
			must.Succeed(m.t, m.change(adminapi.KeyPaused, "true"))
			return func() { must.Succeed(m.t, m.change(adminapi.KeyPaused, "false")) }
		},
	} {
		t.Run(note, func(t *testing.T) {
			playMirrored(t, 1, func(m *mirrored) {
				m.create()
				remove := obstruct(m)
				must.Succeed(m.t, m.change(adminapi.KeyPromote, adminapi.AllTopics))
				time.Sleep(12 * time.Second)
				m.awaitTopic("in", adminapi.StatePromoting, note)
				m.awaitTopic("out", adminapi.StatePromoting, "")
				remove()
				m.await(func(s adminapi.MirrorStatus) bool { return s.State == adminapi.StatePromoted })
			})
		})
	}
}

// Producers may only be waiting for a source that does not answer.
func TestMirrorTakesNoOutageForAQuietSource(t *testing.T) {
	for name, outage := range map[string]func(r *kmsg.ListGroupsResponse, end time.Time){
		"errors":  func(r *kmsg.ListGroupsResponse, _ time.Time) { r.ErrorCode = kerr.UnknownServerError.Code },
		"silence": func(_ *kmsg.ListGroupsResponse, end time.Time) { time.Sleep(time.Until(end)) },
	} {
		t.Run(name, func(t *testing.T) {
			playMirrored(t, 1, func(m *mirrored) {
				m.create()
				must.Succeed(m.t, m.change(adminapi.KeyPromote, "out"))
				time.Sleep(2 * time.Second)
				end := time.Now().Add(12 * time.Second)
				m.edit(func(r kmsg.Response) {
					if list, is := r.(*kmsg.ListGroupsResponse); is && time.Now().Before(end) {
						outage(list, end)
					}
				})
				m.awaitTopic("out", adminapi.StatePromoted, "")
				if took := time.Since(end); took < 5*time.Second { // in virtual time
					m.t.Errorf("promoted %v after the outage", took)
				}
			})
		})
	}
}

// A group that the source does not list would be promoted without its offsets.
func TestMirrorPromotionWaitsForAllCoordinators(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 1, func(m *mirrored) {
		m.commit(m.source, 1)
		m.edit(func(r kmsg.Response) {
			if list, is := r.(*kmsg.ListGroupsResponse); is {
				adminapi.Put(&list.UnknownTags, adminapi.Coverage{Served: []int{0, 2}, Total: 3})
			}
		})
		m.create()
		m.awaitGroup(adminapi.GroupCurrent) // the listed groups are still copied
		m.await(func(s adminapi.MirrorStatus) bool {
			return strings.Contains(s.OffsetsNote, "partition 1; run kaas status on the source")
		})
		must.Succeed(m.t, m.change(adminapi.KeyPromote, adminapi.AllTopics))
		time.Sleep(time.Minute)
		m.awaitTopic("in", adminapi.StatePromoting, "no broker serves coordinator partition 1")
		m.edit(func(kmsg.Response) {})
		m.await(func(s adminapi.MirrorStatus) bool { return s.State == adminapi.StatePromoted })
	})
}

func TestMirrorPromotionNamesGroups(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 1, func(m *mirrored) {
		m.commit(m.source, 1)
		m.create()
		m.commit(m.at, 3)
		m.edit(func(r kmsg.Response) {
			if list, is := r.(*kmsg.ListGroupsResponse); is {
				list.Groups[0].GroupState = "Stable"
			}
		})
		must.Succeed(m.t, m.change(adminapi.KeyPromote, adminapi.AllTopics))
		in, out, app := m.awaitTopic("in", adminapi.StatePromoted, ""), m.awaitTopic("out", adminapi.StatePromoted, ""), []string{"app"}
		if !slices.Equal(in.GroupsAhead, app) || !slices.Equal(in.GroupsOnSource, app) || len(out.GroupsAhead)+len(out.GroupsOnSource) > 0 {
			m.t.Errorf("in has %+v, and out %+v", in.PromotedGroups, out.PromotedGroups)
		}
	})
}

func TestMirrorPromotionOutlivesTheController(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 3, func(m *mirrored) {
		controller, others := m.roles()
		m.at = others[0]
		m.create()
		must.Succeed(m.t, m.change(adminapi.KeyPromote, "in,out"))
		must.Succeed(m.t, m.change(adminapi.KeyCancelPromote, "out"))
		controller.process.Kill()
		m.write("in", 1)
		m.commit(m.source, 4)
		m.awaitTopic("in", adminapi.StatePromoted, "")
		m.expectNextOffset("in", 4)
		m.expectCommitted(4)
		if _, err := m.writeHere("out"); !errors.Is(err, kerr.PolicyViolation) {
			m.t.Errorf("a write after a canceled promotion: %v", err)
		}
	})
}

// Each case is what a controller has written when its term ends in the middle of a promotion.
func TestMirrorFinishesAnInterruptedPromotion(t *testing.T) {
	testtier.Change(t)
	for writes, name := range []string{"the plan", "the promoted names", "the topics"} {
		t.Run(name, func(t *testing.T) {
			playMirrored(t, 1, func(m *mirrored) {
				m.create()
				if writes >= 2 {
					must.Succeed(m.t, m.change(adminapi.KeyForcePromote, adminapi.AllTopics))
				}
				_, err := m.at.parts.Cluster.Policies().Change(m.t.Context(), func(next *policy.Policy) error {
					d := next.Mirrors[mirrorName]
					if d.Promotions = [][]string{{adminapi.AllTopics}}; writes >= 1 {
						d.Promoted, d.Final = []string{"in", "out"}, true
					}
					next.Mirrors[mirrorName] = d
					return nil
				})
				must.Succeed(m.t, err)
				m.at.process.Kill()
				m.at = m.startAgain(m.at)
				m.await(func(s adminapi.MirrorStatus) bool {
					return s.State == adminapi.StatePromoted && len(m.at.parts.Policies.Current().Mirrors[mirrorName].Promotions) == 0
				})
				m.expectNextOffset("in", 3)
			})
		})
	}
}
