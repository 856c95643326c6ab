package coordinator_test

import (
	"bytes"
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

const shortRetention = 10 * time.Hour

// subscribe lets the only member of g join with some topics. Its first id is empty.
func (p *process) subscribe(memberID string, topics ...string) group.Identity {
	p.t.Helper()
	r := joining("")
	r.MemberID = memberID
	r.SessionTimeout = 30 * time.Minute
	r.Protocols[0].Metadata = subscription(topics...)
	return p.loneWith("g", r)
}

func (p *process) stay(member group.Identity, d time.Duration) {
	p.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(5 * time.Minute) {
		must.Succeed(p.t, p.Heartbeat(p.t.Context(), "g", member))
	}
}

func (p *process) expectOffset(id, topic string, want int64) {
	p.t.Helper()
	if got := p.fetch(id, at(topic, 0)).Offset; got != want {
		p.t.Errorf("group %s is at offset %d of %s, want %d", id, got, topic, want)
	}
}

// A pattern can miss a topic for a moment, and the only member that consumes a topic can restart.
func TestOffsetsOutlastABriefGapInTheSubscription(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{Offsets: coordinator.OffsetConfig{Retention: shortRetention}}, "g")
		member := p.subscribe("", "busy", "idle")
		must.Succeed(t, p.commitAs("g", member, commitOf("idle", 0, 5)))
		p.stay(member, shortRetention+time.Hour)
		for range 3 {
			member = p.subscribe(member.MemberID, "busy")
			p.stay(member, 40*time.Minute)
			member = p.subscribe(member.MemberID, "busy", "idle")
			p.stay(member, 20*time.Minute)
		}
		p.expectOffset("g", "idle", 5)

		member = p.subscribe(member.MemberID, "busy")
		p.stay(member, 90*time.Minute)
		p.expectOffset("g", "idle", -1)
	})
}

// A rebalance is stored only when it is complete, so its members are missing after a failover.
func TestOffsetsOutlastAGroupThatLooksEmptyAfterAFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		filesystem := prepared(t)
		options := coordinator.Options{Offsets: coordinator.OffsetConfig{Retention: shortRetention, CheckInterval: time.Minute}}
		p := start(t, filesystem, options, "g")
		must.Succeed(t, p.commit("g", commitOf("t", 0, 5)))
		time.Sleep(shortRetention - time.Minute)
		r := joining("")
		r.SessionTimeout = 30 * time.Minute
		r.RebalanceTimeout = 30 * time.Minute
		_, err := p.Join(t.Context(), "g", r)
		must.Succeed(t, err)
		time.Sleep(2 * time.Minute)
		p.stop()

		p = start(t, filesystem, options, "g")
		time.Sleep(5 * time.Minute)
		p.stay(p.subscribe("", "t"), 2*time.Hour)
		p.expectOffset("g", "t", 5)
	})
}

func TestExpiryLogsTheGroupAndTheRule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		options := coordinator.Options{Offsets: coordinator.OffsetConfig{Retention: shortRetention}, Logger: zerolog.New(zerolog.SyncWriter(&log))}
		p := start(t, prepared(t), options, "g", "standalone", "own", "left")
		must.Succeed(t, p.commit("standalone", commitOf("a", 0, 5)))
		must.Succeed(t, p.commit("standalone", commitOf("a", 1, 5)))
		own := coordinator.CommitRequest{Identity: standalone(), Offsets: []coordinator.CommitOffset{commitOf("b", 0, 5)}, Retention: time.Hour}
		_, err := p.Commit(t.Context(), "own", own)
		must.Succeed(t, err)
		must.Succeed(t, p.commitAs("left", p.lone("left", ""), commitOf("t", 0, 5)))
		member := p.subscribe("", "t")
		must.Succeed(t, p.commitAs("g", member, commitOf("c", 0, 5)))
		p.stay(member, shortRetention+2*time.Hour)
		p.stop()

		var got []string
		for line := range strings.Lines(log.String()) {
			var entry struct {
				Message, Group   string
				Rules, Positions []string
			}
			must.Succeed(t, json.Unmarshal([]byte(line), &entry))
			if entry.Message == "offsets have expired" {
				got = append(got, strings.Join(slices.Concat([]string{entry.Group}, entry.Positions, entry.Rules), ", "))
			}
		}
		slices.Sort(got)
		want := []string{
			"g, c-0@5, no member subscribes to the topic, and no commit for offsets.retention.minutes",
			"left, t-0@5, no member for offsets.retention.minutes",
			"own, b-0@5, the retention time of the OffsetCommit request",
			"standalone, a-0@5, a-1@5, no commit for offsets.retention.minutes",
		}
		if !slices.Equal(got, want) {
			t.Errorf("the log has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	})
}

func TestLongestTimesExpireNothing(t *testing.T) {
	const longest = time.Duration(math.MaxInt64)
	synctest.Test(t, func(t *testing.T) {
		filesystem := prepared(t)
		options, _ := transactional()
		options.Offsets = coordinator.OffsetConfig{Retention: longest, CommitTimeout: longest}
		options.Transactions = coordinator.TransactionOptions{MaxTimeout: longest, IDExpiry: longest, ProducerExpiry: longest}
		p := start(t, filesystem, options, "g", "own", "tx")
		p.register("tx")
		must.Succeed(t, p.commit("g", commitOf("t", 0, 5)))
		own := coordinator.CommitRequest{Identity: standalone(), Offsets: []coordinator.CommitOffset{commitOf("t", 0, 5)}, Retention: longest}
		_, err := p.Commit(t.Context(), "own", own)
		must.Succeed(t, err)
		p.stop()
		time.Sleep(time.Hour)

		p = start(t, filesystem, options, "g", "own", "tx")
		time.Sleep(3 * time.Hour)
		p.expectOffset("g", "t", 5)
		p.expectOffset("own", "t", 5)
		if ids := p.list(coordinator.TransactionFilter{}).Transactions; len(ids) != 1 {
			t.Errorf("the transactional ids are %v", ids)
		}
	})
}
