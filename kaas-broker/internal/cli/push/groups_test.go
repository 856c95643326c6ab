package push_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestGroupsContinueWithTheirNextRecord(t *testing.T) {
	// kaas has 0:old 1:a 2:b 7:c, and ends at 11.
	for flags, want := range map[string][]int64{
		"":                     {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 11},
		"--new-offsets orders": {0, 1, 2, 3, 3, 3, 3, 3, 4, 4, 4, 4, 4},
	} {
		t.Run(flags, func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.both("topics create orders")
				w.write("orders", "old")
				w.kaas.transact("orders")
				// The second command has not seen the records that it translates.
				for _, prefix := range []string{"first", "second"} {
					for offset := range want {
						w.kaas.commit(fmt.Sprint(prefix, offset), "orders", int64(offset))
					}
					w.push(flags, 0, "the offsets of 13 groups")
					for offset, translated := range want {
						group := fmt.Sprint(prefix, offset)
						if got := w.kafka.committed(group, "orders"); got.At != translated || got.LeaderEpoch != -1 || got.Metadata != "of "+group {
							w.t.Errorf("%s has %+v, want offset %d", group, got, translated)
						}
					}
				}
			})
		})
	}
}

func TestTheTargetHasLostAGroupsNextRecord(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.transactions("orders", 3)
		w.push("--new-offsets orders", 0)
		w.kafka.trim("orders", 7)
		w.kaas.commit("billing", "orders", 4)
		w.refused("--new-offsets orders", "the target has deleted the offsets below 9, and group billing continues at 4")
		w.push("--new-offsets orders --accept-gaps orders", 0)
		w.kafka.wantCommitted("billing", "orders", 7)
	})
}

func TestAnOffsetBelowTheLogStartWaitsForTheMarkers(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.write("orders", "a", "b", "c", "d", "e")
		w.kaas.commit("billing", "orders", 3)
		w.kaas.trim("orders", 4)
		w.kafka.intercept(kmsg.WriteTxnMarkers, slowly)
		w.push("", 0)
		w.kafka.wantCommitted("billing", "orders", 3)
	})
}

func TestAnOffsetIsNeverLoweredOrAheadOfTheCopy(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders")
		w.write("orders", "a", "b")
		w.kafka.commit("rewound", "orders", 2)
		w.kaas.commit("rewound", "orders", 1)
		w.kaas.commit("excluded", "orders", 1)
		end := w.kaas.begin("orders", "open")
		w.kaas.write("orders", "c")
		w.kaas.commit("uncommitted", "orders", 4)
		result := w.pushBeside(5*time.Minute, "--groups rewound|uncommitted")
		time.Sleep(10 * time.Second)
		w.kafka.wantCommitted("uncommitted", "orders", 2)
		end(kgo.TryCommit)
		expect(w.t, <-result, 1, "--accept-gaps", "group rewound keeps its offset 2 of orders-0 on the target, and would continue at 1")
		w.kafka.wantCommitted("uncommitted", "orders", 4)
		w.kafka.wantCommitted("rewound", "orders", 2)
		w.kafka.wantCommitted("excluded", "orders", -1)
	})
}

func (s *site) join(group, topic string) *kgo.Client {
	member := s.newClient(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
	time.Sleep(2 * time.Second)
	return member
}

func TestGroupsWithMembers(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders")
		w.kaas.write("orders", "a", "b")
		w.kaas.commit("billing", "orders", 1)
		member := w.kafka.join("billing", "orders")
		w.refused("", "group billing: it has members on the target", "--groups")
		member.Close()

		result := w.pushBeside(5*time.Minute, "")
		time.Sleep(6 * time.Second)
		member = w.kafka.join("billing", "orders")
		w.kaas.commit("billing", "orders", 2)
		expect(w.t, <-result, 1, "group billing: it has members on the target", "not complete")
		member.Close()

		w.kaas.join("billing", "orders")
		w.push("", 0, "group billing still has members on kaas")
		w.kafka.wantCommitted("billing", "orders", 2)
	})
}

func TestShareGroups(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create orders")
		w.write("orders", "old")
		w.kaas.transact("orders")
		w.kaas.do("groups reset-offsets workers --share -t orders --to 7", "groups reset-offsets mixed --share -t orders --to 1")
		w.kafka.commit("mixed", "orders", 0)
		w.refused("", "group mixed: it is a share group in only one cluster")
		w.push("--groups workers --new-offsets orders", 0, "the offsets of 1 group")
		described, err := w.kafka.admin.DescribeShareGroupOffsets(w.t.Context(), "workers")
		if must.Succeed(w.t, err); described["workers"].Offsets["orders"][0].StartOffset != 3 {
			w.t.Errorf("the target has %+v, want start offset 3", described)
		}
	})
}

func TestADryRunNamesTheOffsetsThatItCannotKeep(t *testing.T) {
	// kaas has 0:old 1:a 2:b 7:c, and ends at 11.
	for flags, moved := range map[string]string{"": "moved 1 1", "--new-offsets orders": "group moved keeps its offset 4"} {
		t.Run(flags, func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.both("topics create orders")
				w.write("orders", "old")
				w.kaas.transact("orders")
				w.push(flags, 0)
				w.kaas.write("orders", "d")
				w.kaas.do("topics create fresh")
				w.kaas.write("fresh", "a", "b")
				w.kaas.trim("fresh", 1)
				w.kaas.commit("behind", "fresh", 0)
				w.kaas.commit("rewound", "orders", 1)
				w.kafka.commit("rewound", "orders", 3)
				w.kaas.commit("moved", "orders", 7)
				w.kafka.commit("moved", "orders", 4)
				texts := []string{"group rewound keeps its offset 3 of orders-0 on the target, and would continue at 1", "rewound 1 0", "behind 1 1", moved}
				before := w.kafka.state()
				if w.push(flags+" --dry-run", 1, texts...); w.kafka.state() != before {
					w.t.Fatal("the dry run has changed the target")
				}
				w.push(flags, 1, texts...)
				w.push(flags+" --accept-gaps orders", 0, texts[0])
			})
		})
	}
}

func TestAPatternThatMatchesNoGroup(t *testing.T) {
	play(t, setup{}, func(w *world) {
		const warning = "--groups matches no group"
		w.kaas.do("topics create orders")
		w.push("--dry-run", 0, "!"+warning)
		w.kaas.commit("billing", "orders", 0)
		w.push("--dry-run --groups billing", 0, "!"+warning)
		w.push("--dry-run --groups=", 0, "!"+warning)
		w.push("--dry-run --groups biling", 0, warning)
	})
}
