package broker_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

var trial = admin.Rehearsal{Mirror: mirrorName, Prefix: "try."}

// outcomesText has the name and the action or the error of each outcome.
func outcomesText(outcomes []admin.Outcome, err error) string {
	if err != nil {
		return err.Error()
	}
	var texts []string
	for _, o := range outcomes {
		if o.Error != "" {
			o.Action = admin.Action(o.Error)
		}
		texts = append(texts, fmt.Sprint(o.Name, ": ", o.Action))
	}
	return strings.Join(texts, ", ")
}

func (m *mirrored) rehearse(ctx context.Context, progress func(string)) string {
	client := m.client(m.at)
	defer client.Close()
	return outcomesText(admin.New(client, time.Minute).Rehearse(ctx, trial, progress))
}

func (m *mirrored) expectRehearsal(want string) {
	m.t.Helper()
	if got := m.rehearse(m.t.Context(), func(string) {}); !strings.Contains(got, want) {
		m.t.Fatalf("the rehearsal says %q, want %q", got, want)
	}
}

func (m *mirrored) expectRemoval(want string) {
	m.t.Helper()
	client := m.client(m.at)
	defer client.Close()
	if got := outcomesText(admin.New(client, time.Minute).RemoveRehearsal(m.t.Context(), trial)); !strings.Contains(got, want) {
		m.t.Fatalf("the removal says %q, want %q", got, want)
	}
}

// contents describes what a read_committed consumer of a group finds in a topic here.
func (m *mirrored) contents(topic, group string) string {
	m.t.Helper()
	client := m.client(m.at, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.ConsumeTopics(topic))
	defer client.Close()
	offsets, err := kadm.NewClient(client).FetchOffsets(m.t.Context(), group)
	must.Succeed(m.t, err)
	text := fmt.Sprint("committed ", offsets[topic][0].At, ", records")
	ctx, cancel := context.WithTimeout(m.t.Context(), 5*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { text += fmt.Sprintf(" %d%x", r.Offset, r.Key) })
	}
	return text
}

func (m *mirrored) expectNoSnapshot() {
	m.t.Helper()
	list, err := operate(m.fixture, m.at, adminapi.OpListSnapshots, adminapi.SnapshotQuery{})
	if err != nil || len(list.Snapshots) > 0 {
		m.t.Errorf("snapshots %+v, error %v", list.Snapshots, err)
	}
}

func TestRehearsalEqualsAForcedPromotion(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 2, func(m *mirrored) {
		m.commit(m.source, 2)
		m.resetShare(m.source, "workers", 1)
		m.create()
		m.await(func(s adminapi.MirrorStatus) bool { return len(s.Groups) == 2 && s.OffsetsAgeSeconds >= 0 })
		producer := m.client(m.source, kgo.TransactionalID("open"), kgo.TransactionTimeout(10*time.Minute))
		defer producer.Close()
		must.Succeed(m.t, producer.BeginTransaction())
		must.Succeed(m.t, producer.ProduceSync(m.t.Context(), &kgo.Record{Topic: "in"}).FirstErr())
		m.write("in", 1)
		time.Sleep(5 * time.Second) // virtual

		m.expectRehearsal("try.in: created, try.out: created, group try.app: created, group try.workers: created")
		m.expectNoSnapshot()
		m.expectRehearsal("try.in: unchanged, try.out: unchanged")
		rehearsed := m.contents("try.in", "try.app")
		m.expectNextOffset("try.in", 6)
		m.write("out", 2) // the mirror continues
		time.Sleep(5 * time.Second)
		m.expectNextOffset("try.out", 3)

		must.Succeed(m.t, m.change(adminapi.KeyForcePromote, adminapi.AllTopics))
		const want = "committed 2, records 0 1 2 4 500000000" // the last one is an abort marker
		if promoted := m.contents("in", "app"); promoted != want || rehearsed != want {
			m.t.Errorf("the rehearsal has %q and the promotion %q, want %q", rehearsed, promoted, want)
		}
		m.expectNextOffset("out", 5)
		m.expectError(m.change(adminapi.KeyDelete, "true"), kerr.InvalidConfig, "--remove --prefix=try.")
		m.expectRemoval("group try.app: deleted, group try.workers: deleted, try.in: deleted, try.out: deleted")
		must.Succeed(m.t, m.change(adminapi.KeyDelete, "true"))
	})
}

func TestRehearsalWarnsOfOffsetsThatWaitForATransaction(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 1, func(m *mirrored) {
		m.commit(m.source, 1)
		m.create()
		m.await(func(s adminapi.MirrorStatus) bool { return s.OffsetsAgeSeconds >= 0 })
		producer := m.client(m.source, kgo.TransactionalID("open"), kgo.TransactionTimeout(10*time.Minute))
		defer producer.Close()
		must.Succeed(m.t, producer.BeginTransaction())
		must.Succeed(m.t, producer.ProduceSync(m.t.Context(), &kgo.Record{Topic: "out"}).FirstErr())
		m.commit(m.source, 2)
		time.Sleep(25 * time.Second) // virtual

		client := m.client(m.at)
		defer client.Close()
		outcomes, err := admin.New(client, time.Minute).Rehearse(m.t.Context(), trial, func(string) {})
		must.Succeed(m.t, err)
		if warnings := strings.Join(outcomes[0].Warnings, "\n"); !strings.Contains(warnings, "latest offsets") {
			m.t.Errorf("the warnings are %q", warnings)
		}
	})
}

func TestInterruptedRehearsalContinuesAtItsInstant(t *testing.T) {
	testtier.Change(t)
	for _, step := range []string{"", "try.in", "try.out"} {
		for _, failover := range []bool{false, true} {
			t.Run(fmt.Sprint(step, " ", failover), func(t *testing.T) {
				playMirrored(t, 3, func(m *mirrored) {
					m.commit(m.source, 1)
					m.create()
					m.awaitGroup(adminapi.GroupCurrent)
					ctx, cancel := context.WithCancel(m.t.Context())
					defer cancel()
					got := m.rehearse(ctx, func(activity string) {
						if strings.HasPrefix(activity, step) {
							cancel()
						}
					})
					if !strings.Contains(got, context.Canceled.Error()) {
						m.t.Fatalf("not interrupted: %s", got)
					}
					if failover {
						m.activeController().process.Kill()
					}
					if step != "" { // the snapshot is complete
						m.write("out", 1)
						m.commit(m.source, 3)
					}
					if failover {
						time.Sleep(30 * time.Second) // virtual
					}
					m.expectRehearsal("try.out: ")
					m.expectRehearsal("try.in: unchanged, try.out: unchanged")
					m.expectNoSnapshot()
					m.expectNextOffset("try.out", 3)
					if got := m.contents("try.in", "try.app"); got != "committed 1, records 0 1 2" {
						m.t.Errorf("the clone has %s", got)
					}
				})
			})
		}
	}
}

func TestRehearsalTouchesNothingElse(t *testing.T) {
	testtier.Change(t)
	playMirrored(t, 1, func(m *mirrored) {
		create := func(topic string) { must.Succeed(m.t, m.at.CreateTopic(m.t.Context(), topic, 1, nil)) }
		commit := func(group, topic string) {
			var offsets kadm.Offsets
			offsets.AddOffset(topic, 0, 0, -1)
			m.withAdmin(m.at, func(a *kadm.Client) { must.Succeed(m.t, a.CommitAllOffsets(m.t.Context(), group, offsets)) })
		}
		m.commit(m.source, 1)
		m.create()
		m.awaitGroup(adminapi.GroupCurrent)
		create("try.out")
		m.expectRehearsal("the topic try.out exists")
		m.deleteTopic(m.at, "try.out")
		commit("try.app", "orders")
		m.expectRehearsal("the group try.app has offsets")
		m.deleteGroup(m.at, "try.app")
		m.expectNoSnapshot()

		m.expectRehearsal("try.in: created, try.out: created")
		m.createThere("later", nil)
		m.awaitTopic("later", adminapi.StateMirroring, "")
		m.expectRehearsal("try.later: the rehearsal under this prefix began without the topic")
		create("try.mine")
		m.deleteTopic(m.at, "try.out")
		create("try.out")
		commit("try.mine", "try.mine")
		commit("try.both", "try.mine")
		commit("try.both", "try.in")
		commit("unprefixed", "try.in")
		commit("unprefixed", "orders")

		member := m.client(m.at, kgo.ConsumerGroup("try.app"), kgo.ConsumeTopics("try.in"))
		member.PollFetches(m.t.Context())
		m.expectRemoval("clones: they stay")
		member.Close()
		m.expectRemoval("group try.both: unchanged, group try.app: deleted, try.in: deleted")
		m.expectRemoval("old: unchanged")
		for topic, want := range map[string]bool{"try.in": false, "try.out": true, "try.mine": true, "in": true} {
			if exists := m.topicHere(topic) != nil; exists != want {
				m.t.Errorf("%s exists: %t", topic, exists)
			}
		}
		if got := slices.Sorted(slices.Values(m.groupsHere())); !slices.Equal(got, []string{"app", "try.both", "try.mine", "unprefixed"}) {
			m.t.Errorf("groups: %v", got)
		}

		m.deleteTopic(m.at, "try.out")
		m.deleteTopic(m.at, "try.mine")
		m.expectRehearsal("try.in: created, try.later: created, try.out: created")
	})
}
