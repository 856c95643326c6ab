package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// TestRollingUpgradeAndRollback replaces the brokers of a release with this build, one by one, raises
// and lowers the format level, and then goes back. Every client makes progress after each step. The
// rollback has the same order as the upgrade, so each version serves as controller of brokers of the
// other. A release that supports level 3 or more goes back at its highest, with journals in use.
func TestRollingUpgradeAndRollback(t *testing.T) {
	testtier.NightlyWithRace(t)
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if release == harness.FirstRelease {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			release.NightlyUnlessLast(t)
			released, current := release.Binary(t), harness.Binary(t)
			c := harness.StartCluster(t, 3, harness.Options{Binary: released, Overrides: map[string]string{
				"group.initial.rebalance.delay.ms": "0", "log.segment.bytes": "1000000",
			}})
			l := &faultRun{t: t, cluster: c, settle: func() { c.Settle(t) }, olderBrokers: !release.HasLevel5()}
			rollback := fault{name: "rolling rollback", planned: true, happen: func() { c.RollTo(t, released, l.goOn) }}
			l.schedule = append(l.stepsBeforeRollback(release, current), rollback)
			l.play(0)
		})
	}
}

func (l *faultRun) stepsBeforeRollback(release harness.Release, current string) []fault {
	if release.HasLevel5() { // there is no higher level to raise the cluster to
		return []fault{
			{name: "rolling upgrade", planned: true, happen: func() { l.cluster.RollTo(l.t, current, l.goOn) }},
			{name: "format level lowered and raised", planned: true, happen: func() {
				l.mustSetLevel(featureDowngrade, 4)
				l.mustSetLevel(featureUpgrade, 5)
				l.awaitJournals()
			}},
		}
	}
	released := release.Binary(l.t)
	upgrade := fault{name: "rolling upgrade", planned: true, happen: func() { l.upgrade(current) }}
	if release.HasLevel3() {
		level := int16(3)
		if release.HasLevel4() {
			level = 4
		}
		return []fault{upgrade, {name: "format level raised and lowered", planned: true, happen: func() {
			l.raise(released)
			l.mustSetLevel(featureDowngrade, level)
		}}}
	}
	return []fault{
		upgrade,
		{name: "format level raised", planned: true, happen: func() { l.raise(released) }},
		{name: "format level lowered", planned: true, happen: l.lower},
		// A running producer keeps the second transaction protocol, which the release lacks.
		{name: "transactional producers restarted", planned: true, happen: l.restartCopiers},
	}
}

// upgrade checks that the format level cannot be raised before the last broker is replaced.
func (l *faultRun) upgrade(binary string) {
	left := len(l.cluster.Brokers)
	l.cluster.RollTo(l.t, binary, func() {
		if left--; left > 0 {
			if err := l.setLevel(featureUpgrade, 5); !errors.Is(err, kerr.InvalidUpdateVersion) {
				l.t.Fatalf("raising the format level with %d old brokers: %v", left, err)
			}
		}
		l.goOn()
	})
}

func (l *faultRun) raise(released string) {
	l.mustSetLevel(featureUpgrade, 5)
	l.awaitJournals()
	for _, mode := range [][]string{{"--node-id", "9", "--peer-listener", "0"}, nil} {
		start := harness.Command{Program: released, Arguments: append(mode,
			"--data-dir", l.cluster.Brokers[0].Dir(), "--listeners", "PLAINTEXT://127.0.0.1:0", "--health-addr", "off")}
		if result := start.Try(l.t); result.Status == 0 || !strings.Contains(result.Output+result.Errors, "written by a later version") {
			l.t.Fatalf("the earlier release on a raised directory: %+v", result)
		}
	}
}

func (l *faultRun) lower() {
	l.mustSetLevel(featureDowngrade, 1)
	if left := l.journals(".") + l.journals("__cluster"); left > 0 {
		l.t.Fatalf("%d journals are left", left)
	}
}

func (l *faultRun) awaitJournals() {
	l.await("topics and slots use journals", func() bool { return l.journals(".") > 0 && l.journals("__cluster") > 0 })
}

func (l *faultRun) journals(below string) int {
	entries, _ := os.ReadDir(filepath.Join(l.cluster.Brokers[0].Dir(), below, "__cluster.journal"))
	return len(slices.DeleteFunc(entries, func(e os.DirEntry) bool { return !e.IsDir() }))
}

// The upgrade types of UpdateFeatures.
const (
	featureUpgrade   int8 = 1
	featureDowngrade int8 = 2
)

// mustSetLevel repeats the request: on a slow machine a broker may answer the controller too late.
func (l *faultRun) mustSetLevel(kind int8, level int16) {
	l.await(fmt.Sprint("the format level is ", level), func() bool {
		err := l.setLevel(kind, level)
		if err != nil {
			l.t.Log(err)
		}
		return err == nil
	})
}

// setLevel repeats the request until a controller has accepted or refused it.
func (l *faultRun) setLevel(kind int8, level int16) (refusal error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(l.cluster.Bootstrap(), ",")...))
	if err != nil {
		l.t.Fatal(err)
	}
	defer client.Close()
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "kaas.format.level", MaxVersionLevel: level, UpgradeType: kind}}
	l.await("a controller answers UpdateFeatures", func() bool {
		ctx, cancel := context.WithTimeout(l.t.Context(), waitTimeout)
		defer cancel()
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return false
		}
		code, message := response.ErrorCode, response.ErrorMessage
		if len(response.Results) > 0 { // below v2
			code, message = response.Results[0].ErrorCode, response.Results[0].ErrorMessage
		}
		if refusal = kerr.ErrorForCode(code); refusal != nil && message != nil {
			refusal = fmt.Errorf("%w: %s", refusal, *message)
		}
		return !kerr.IsRetriable(refusal)
	})
	return refusal
}
