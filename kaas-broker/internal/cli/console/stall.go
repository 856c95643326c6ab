package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// errSilent means that records wait for their acknowledgement longer than Cluster.Timeout.
var errSilent = errors.New("the brokers acknowledge nothing")

// quietStall is how long records may wait without a notice: a leader change takes a moment.
const quietStall = 2 * time.Second

// watch says why records are not acknowledged, and fails when none is for Cluster.Timeout. The
// client itself retries in silence, and never gives up a record that a broker may have written.
func (s *sender) watch(ctx context.Context, fail context.CancelCauseFunc) {
	quiet := min(quietStall, s.cluster.Timeout/2)
	tick := time.NewTicker(max(quiet/4, 1))
	defer tick.Stop()
	var code, cause string
	for since, before := time.Now(), int64(0); time.Since(since) < s.cluster.Timeout; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if now := s.acknowledged.Load(); now != before || s.BufferedProduceRecords() == 0 {
			since, before, code, cause = time.Now(), now, "", ""
			s.retries.code.Store(nil)
		}
		if last := s.retries.code.Load(); last != nil && *last != code && time.Since(since) >= quiet {
			code, cause = *last, s.describe(ctx, *last)
			s.notice("waiting: " + cause)
		}
	}
	err := fmt.Errorf("%w for %v", errSilent, s.cluster.Timeout)
	if cause != "" {
		err = fmt.Errorf("%w: %s", err, cause)
	}
	fail(err)
}

// describe adds to a storage error what the brokers report, if this user may ask them.
func (s *sender) describe(ctx context.Context, code string) string {
	if code != kerr.KafkaStorageError.Message {
		return code
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	var damage, full string
	for _, p := range s.admin().Problems(ctx) {
		if p.Kind == declare.VolumeFull || p.Kind == declare.TeamFull && strings.HasPrefix(s.topic, p.Prefix) {
			full = strings.TrimSpace(full + " " + p.Message)
		} else if p.Kind == declare.PartitionDamaged && p.Offline && p.Topic == s.topic {
			damage = cmp.Or(damage, p.Message)
		}
	}
	const unknown = "a volume is full or offline, or the partition is damaged (kaas status says which), " +
		"or the topic's team is at its limit (its KafkaTopic says so)"
	return code + ": " + strings.TrimSuffix(cmp.Or(damage, full, unknown), ".")
}

// retryLog is a kgo.Logger that keeps the error code of the last batch that was retried. The client
// has no hook for that.
type retryLog struct{ code atomic.Pointer[string] }

var retried = regexp.MustCompile(`retrying@[^(]*\(([A-Z_]+)`)

func (*retryLog) Level() kgo.LogLevel { return kgo.LogLevelDebug }

func (l *retryLog) Log(_ kgo.LogLevel, message string, fields ...any) {
	if message != "produced" {
		return
	}
	if match := retried.FindStringSubmatch(fmt.Sprint(fields...)); match != nil {
		l.code.Store(&match[1])
	}
}
