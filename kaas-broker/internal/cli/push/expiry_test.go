package push_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// agree requires the same result of a dry run and of the push.
func (w *world) agree(flags string, code int, texts ...string) {
	w.t.Helper()
	w.push(flags+" --dry-run", code, texts...)
	w.push(flags, code, texts...)
}

func monthOld(topic, text string) *kgo.Record {
	r := records(topic, text)[0]
	r.Timestamp = time.Now().Truncate(time.Hour).AddDate(0, -1, 0)
	return r
}

func TestAnEmptiedTarget(t *testing.T) {
	for _, end := range []int{2, 5} {
		t.Run(fmt.Sprint("at offset ", end), func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.both("topics create orders")
				w.kafka.write("orders", numbered("gone", end)...)
				w.kafka.commit("billing", "orders", int64(end))
				w.kafka.trim("orders", int64(end))
				w.kaas.write("orders", "a", "b", "c")
				w.kaas.commit("billing", "orders", 1)
				w.refused("--follow", "--new-offsets")
				w.agree("", 1, "--new-offsets")
				w.agree("--new-offsets orders", 0, "orders 1 3 0 0 new")
				w.compare("orders", false)
				w.kafka.wantCommitted("billing", "orders", int64(end+1))

				// kaas deletes the target's last record, whose offset there is above its log start.
				w.kaas.write("orders", "d")
				w.kaas.trim("orders", 3)
				w.agree("--new-offsets orders", 0, "orders 1 1 0 0 new")
			})
		})
	}
}

func TestTheTargetHasDeletedItsOldestRecords(t *testing.T) {
	for _, flags := range []string{"", "--new-offsets orders"} {
		t.Run(flags, func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.kaas.do("topics create orders -c retention.ms=-1 -c segment.ms=9000000000")
				w.kaas.send(monthOld("orders", "expired"))
				w.kaas.write("orders", "a", "b")
				result := w.pushBeside(5*time.Minute, flags)
				time.Sleep(6 * time.Second)
				w.kafka.trim("orders", 1)
				expect(w.t, <-result, 1, "the target has deleted the offsets below 1", "not complete")
				w.agree(flags, 1, "--accept-gaps")
				expect(w.t, w.pushFor(5*time.Second, flags+" --follow"), 0, "would fail the last push")

				w.kaas.do("config set -t orders retention.ms=604800000")
				w.agree(flags, 0, "orders has expired records, which the target has already deleted")
				w.kaas.commit("billing", "orders", 0)
				w.agree(flags, 1, "group billing continues at 0")
				w.agree(flags+" --accept-gaps orders", 0, "group billing continues at 0")
				w.kafka.wantCommitted("billing", "orders", 1)
			})
		})
	}
}

func TestTheTargetCouldDeleteUnreadRecords(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create aged -c retention.ms=3600000", "topics create sized -c retention.bytes=5000")
		w.kaas.write("aged", "a")
		w.kaas.send(monthOld("aged", "expired"))
		w.kaas.commit("billing", "aged", 1)
		w.kaas.write("sized", "a")
		w.kaas.begin("sized", numbered("", 100)...)(kgo.TryAbort) // their markers are larger
		w.kaas.commit("billing", "sized", 0)
		w.agree("", 1, "offset 1, which the target may delete at once because of retention.ms", "because of retention.bytes")
		w.kaas.commit("billing", "aged", 0)
		w.agree("--new-offsets sized", 0, "aged-0: start group billing before")
	})
}

func TestOverwrittenKeysAfterAMigration(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create table -c delete.retention.ms=1000" + compacted)
		w.kafka.do("topics create table -c kaas.cleanup.paused=true")
		w.write("table", "a=1", "b=1")
		w.kaas.write("table", "b=2", "b=3")
		w.kaas.compact("table", "end")
		w.agree("", 0)
		w.kafka.wantLog("table", "0:a=1 1:b=1 3:b=3 4:end")
	})
}

func (s *site) stallAfterOneProduce() {
	s.intercept(kmsg.Produce, func(ctx context.Context, r *protocol.Request, start protocol.StartFunc) protocol.FinishFunc {
		s.intercept(kmsg.Produce, func(context.Context, *protocol.Request, protocol.StartFunc) protocol.FinishFunc { return hangUp })
		return start(ctx, r)
	})
}

// The second stall comes after the copy has compared the keys and begun to skip offsets.
func TestATombstoneExpiresDuringAStall(t *testing.T) {
	for _, backlog := range []bool{false, true} {
		t.Run(fmt.Sprint("compacted backlog: ", backlog), func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.kaas.do("topics create table -c delete.retention.ms=1000" + compacted)
				w.kaas.write("table", "deleted=1", "b=1")
				if backlog {
					w.kaas.write("table", "b=2")
					w.kaas.compact("table", "end")
				}
				w.kafka.stallAfterOneProduce()
				result := w.pushBeside(2*time.Minute, "--follow")
				time.Sleep(5 * time.Second)
				w.kaas.write("table", "deleted=")
				for _, text := range numbered("roll", 4) {
					w.kaas.compact("table", text)
				}
				w.kafka.intercept(kmsg.Produce, nil)
				expect(w.t, <-result, 1, "deleted keys could return")
				w.agree("--accept-gaps table", 1, "deleted keys could return")
			})
		})
	}
}

func TestKeysThatRetentionHasRemovedAreNotDeletedKeys(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.both("topics create windows -c cleanup.policy=compact,delete")
		w.write("windows", "a", "b")
		w.kaas.write("windows", "c")
		w.kaas.trim("windows", 1)
		w.agree("", 0)

		w.kaas.write("windows", "c=", "d")
		w.kaas.trim("windows", 4)
		w.agree("", 1, "deleted keys could return")
	})
}

func TestTheTargetHasDroppedItsLastTombstone(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create table -c kaas.cleanup.paused=true -c delete.retention.ms=1000" + compacted)
		w.kaas.write("table", "kept", "deleted=1", "deleted=")
		for range 4 {
			w.push("", 0)
			w.kaas.begin("table", "roll")(kgo.TryAbort)
		}
		w.kafka.wantLog("table", "0:kept")
		w.kaas.write("table", "new")
		w.agree("", 0)
		w.kafka.wantLog("table", "0:kept 11:new")
	})
}

func TestTheTargetHasDroppedATombstoneBeforeKaas(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create table" + compacted)
		w.kafka.do("topics create table -c delete.retention.ms=1000" + compacted)
		w.write("table", "kept", "deleted=")
		for _, text := range numbered("roll=", 4) {
			time.Sleep(5 * time.Second)
			w.write("table", text)
		}
		w.kaas.write("table", "roll=last")
		w.kaas.compact("table", "end")
		w.kafka.wantLog("table", "0:kept 4:roll=2 5:roll=3")
		w.kaas.wantLog("table", "0:kept 1:deleted= 6:roll=last 7:end")
		w.agree("", 0, "table 1 2 0 0 same")
	})
}

func TestMoreKeysThanOnePassHolds(t *testing.T) {
	testtier.Nightly(t)
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create table -c cleanup.policy=compact")
		w.kaas.write("table", numbered("", 410_000)...)
		w.push("", 0)
		w.push("--dry-run", 0)
		w.kaas.write("table", "0")
		w.kafka.write("table", "deleted")
		w.write("table", "last")
		w.push("--dry-run", 1, "deleted keys could return")
	})
}

func TestOffsetsGetTheirFullRetention(t *testing.T) {
	play(t, setup{targetSettings: []string{"offsets.retention.minutes=1", "offsets.retention.check.interval.ms=1000"}}, func(w *world) {
		w.both("topics create orders")
		w.write("orders", "a")
		for _, group := range []string{"idle", "joined", "excluded"} {
			w.kafka.commit(group, "orders", 1)
			w.kaas.commit(group, "orders", 1)
		}
		w.kafka.join("joined", "orders").Close()
		time.Sleep(20 * time.Second)
		w.agree("--groups idle|joined", 0, "offsets.retention.minutes=1")
		time.Sleep(50 * time.Second)
		w.kafka.wantCommitted("idle", "orders", 1)
		w.kafka.wantCommitted("joined", "orders", 1)
		w.kafka.expect("groups list", 0, "!excluded")
	})
}

func TestARestoredTopicIsFollowedAgain(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create orders")
		w.kaas.write("orders", "a")
		result := w.pushBeside(30*time.Second, "--follow")
		for _, verb := range []string{"delete", "restore"} {
			time.Sleep(5 * time.Second)
			w.kaas.do("topics " + verb + " orders")
		}
		w.kaas.client.PurgeTopicsFromClient("orders")
		w.kaas.write("orders", "b")
		expect(w.t, <-result, 0)
		w.wantSame("orders")
	})
}

func TestTrimmedKeysCountOnlyIfATombstoneCanHaveExpired(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create windows"+compacted, "config set -t windows cleanup.policy=compact,delete")
		w.kafka.do("topics create windows -c kaas.cleanup.paused=true")
		w.write("windows", "a", "b")
		w.kaas.write("windows", "c=1", "c=2")
		w.kaas.compact("windows", "end")
		w.kaas.trim("windows", 1)
		w.kaas.do("config set -t windows delete.retention.ms=1000")
		w.agree("", 1, "deleted keys could return")
		w.kaas.do("config set -t windows delete.retention.ms=86400000")
		w.agree("", 0)
		w.kafka.wantLog("windows", "0:a 1:b 3:c=2 4:end")
	})
}

// The copy stalls after its first skip, and retention removes the deleted key's value on kaas.
func TestATombstoneOfATrimmedKeyIsLostDuringABacklog(t *testing.T) {
	for name, c := range map[string]struct{ tombstoneMillis, logStart int64 }{"compaction": {1000, 1}, "retention": {86400000, 5}} {
		t.Run(name, func(t *testing.T) {
			play(t, setup{}, func(w *world) {
				w.kaas.do("topics create windows"+compacted,
					fmt.Sprint("config set -t windows cleanup.policy=compact,delete delete.retention.ms=", c.tombstoneMillis))
				w.kaas.write("windows", "deleted=1", "b=1", "b=2")
				w.kaas.compact("windows", "end")
				w.kafka.stallAfterOneProduce()
				result := w.pushBeside(2*time.Minute, "--follow")
				time.Sleep(5 * time.Second)
				w.kaas.write("windows", "deleted=")
				for _, text := range numbered("roll", 4) {
					w.kaas.compact("windows", text)
				}
				w.kaas.trim("windows", c.logStart)
				w.kafka.intercept(kmsg.Produce, nil)
				expect(w.t, <-result, 1, "deleted keys could return")
				w.agree("", 1, "deleted keys could return")
			})
		})
	}
}

func TestGroupsAreJoinedWithASessionTimeoutThatTheTargetAllows(t *testing.T) {
	for setting, timeout := range map[string]time.Duration{
		"group.max.session.timeout.ms=30000": 30 * time.Second, "group.min.session.timeout.ms=60000": time.Minute,
	} {
		t.Run(setting, func(t *testing.T) {
			play(t, setup{secured: true, targetSettings: []string{setting}}, func(w *world) {
				w.both("topics create orders")
				w.write("orders", "a")
				w.kaas.commit("billing", "orders", 1)
				w.kafka.commit("billing", "orders", 0)
				member := w.kafka.newClient(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.SessionTimeout(timeout))
				time.Sleep(5 * time.Second)
				member.Close()
				w.kafka.do("acls create ada --allow write~transactional-id~* --allow all~topic~* --allow read~group~*")
				w.kafka.user = "ada"
				w.agree("", 0)
			})
		})
	}
}

func TestMarkersWouldExceedTheRetentionSize(t *testing.T) {
	play(t, setup{}, func(w *world) {
		w.kaas.do("topics create sized -c retention.bytes=5000 -c segment.bytes=5000")
		w.kaas.write("sized", "a")
		w.kaas.begin("sized", numbered("", 200)...)(kgo.TryAbort)
		w.push("--dry-run --new-offsets sized", 0)
		w.agree("", 1, "--accept-gaps")
	})
}
