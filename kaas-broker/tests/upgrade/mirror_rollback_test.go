package upgrade

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
)

// The directory has an imported share group, inherited settings, missed records and an exclusion.
func TestReleaseContinuesAMirror(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if release.HasLevel4() {
			t.Run(release.String(), func(t *testing.T) { continueMirrorAs(t, release) })
		}
	}
}

func continueMirrorAs(t *testing.T, release harness.Release) {
	released := release.Binary(t)
	old := harness.Start(t, harness.Options{Overrides: map[string]string{"log.retention.hours": "720"}})
	target := harness.Start(t, harness.Options{Rollback: !release.HasLevel5(), Dir: t.TempDir()})
	expect := func(at *harness.Broker, line, want string) {
		t.Helper()
		harness.Eventually(t, timeout, func() error {
			result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", at.Bootstrap())}.Try(t)
			if result.Status != 0 || !strings.Contains(strings.Join(strings.Fields(result.Output), " "), want) {
				return fmt.Errorf("kaas %s does not print %q:\n%s%s", line, want, result.Output, result.Errors)
			}
			return nil
		})
	}
	expect(old, "produce -t jobs one two", "")
	expect(old, "produce -t metrics one", "")
	expect(old, "groups reset-offsets workers --share -t jobs --to 1", "")
	mirror := mirrorcli.Create(t, old.Bootstrap(), target.Bootstrap())
	mirror.AwaitGroup("workers", "current")
	mirror.Run("promote", "--all", "--force", "--exclude-topics", "metrics")
	target.Kill(t)
	expect(old, "produce -t metrics two three", "")
	connect(t, old.Bootstrap()).do(&kmsg.DeleteRecordsRequest{TimeoutMillis: timeoutMillis, Topics: []kmsg.DeleteRecordsRequestTopic{
		{Topic: "metrics", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 3}}},
	}})
	target.Resume(t)
	expect(target, "mirror describe old", "before they were copied: 2")
	target.Stop(t)

	target.ResumeAs(t, released)
	expect(target, "config -t jobs", "2592000000")
	expect(target, "consume -t jobs --share-group workers --max-messages 1", "two")
	expect(old, "produce -t metrics four", "")
	expect(target, "consume -t metrics --partition 0 --offset 3 --max-messages 1", "four")
	expect(target, "mirror promote old metrics --force", "promoted")
}
