package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// The format level is lowered below 3 by force and raised again, each time under faults, while
// groups of both protocols are busy. No partition gets two owners, no offset is lost, and in
// between no broker serves the consumer group protocol or has a group of it.
func TestFormatLevelChanges(t *testing.T) { bubble.Play(t, 4, playLevelChanges) }

// protocolState says whether brokers must serve the consumer group protocol.
type protocolState int32

const (
	protocolEnabled protocolState = iota
	protocolChanging
	protocolDisabled
)

func (r *run) protocolIs(state protocolState) bool { return protocolState(r.protocol.Load()) == state }

func playLevelChanges(t *testing.T, seed uint64) {
	r := &run{t: t, seed: seed, cluster: New(t, seed, 3)}
	defer r.cluster.End()
	if !r.createSteady() {
		return
	}
	random := rand.New(rand.NewPCG(seed, 1))
	working, endWork := context.WithCancel(context.Background())
	groups := startGroups(r, changingGroups(working, r)...)
	groups.configure()
	time.Sleep(5 * time.Second)

	r.protocol.Store(int32(protocolChanging))
	r.changeLevel(random, []clusterdir.Level{clusterdir.BaseLevel, clusterdir.JournalLevel}[random.IntN(2)])
	r.protocol.Store(int32(protocolDisabled))
	r.cluster.Happen(Trouble{Kind: RollingChange}) // the slots are loaded from what is stored
	r.judgeNoConsumerGroups()
	time.Sleep(2 * time.Second)

	r.protocol.Store(int32(protocolChanging))
	r.changeLevel(random, clusterdir.MaxLevel())
	r.protocol.Store(int32(protocolEnabled))
	groups.configure() // the downgrade has deleted the settings
	time.Sleep(5 * time.Second)

	endWork()
	counts := groups.judge()
	if t.Failed() {
		t.Log(r.cluster.History())
	}
	t.Logf("seed %d: %v", seed, counts)
}

// changeLevel repeats the request until the change is complete. One fault meets its first steps,
// and one its wait for sessions to end.
func (r *run) changeLevel(random *rand.Rand, level clusterdir.Level) {
	var troubles sync.WaitGroup
	defer troubles.Wait()
	var schedule Schedule
	for _, within := range []time.Duration{50 * time.Millisecond, shortTimeout} {
		trouble := NewTrouble(random, r.cluster.Size(), 8*time.Second)
		trouble.Begin = randomDuration(random, 0, within)
		schedule = append(schedule, trouble)
	}
	troubles.Go(func() { r.cluster.Play(schedule) })

	const upgrade, unsafeDowngrade = 1, 3
	update := kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: "kaas.format.level", MaxVersionLevel: int16(level), UpgradeType: unsafeDowngrade}
	if level == clusterdir.MaxLevel() {
		update.UpgradeType = upgrade
	}
	// A new coordinator waits a whole session for the members that are locked out.
	for deadline := time.Now().Add(2*sessionTimeout + waitTimeout); ; time.Sleep(backoff) {
		err := r.updateFeature(update)
		r.cluster.Notef("format level %d: %v", level, err)
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			r.t.Errorf("format level %d: %v", level, err)
			return
		}
	}
}

func (r *run) updateFeature(update kmsg.UpdateFeaturesRequestFeatureUpdate) error {
	client := r.client(administrator, kgo.RequestRetries(0))
	defer client.Close()
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.TimeoutMillis, request.FeatureUpdates = 10_000, append(request.FeatureUpdates, update)
	response, err := request.RequestWith(context.Background(), client)
	if err != nil {
		return err
	}
	code, message := response.ErrorCode, response.ErrorMessage
	if len(response.Results) > 0 {
		code, message = response.Results[0].ErrorCode, response.Results[0].ErrorMessage
	}
	if code != 0 {
		return fmt.Errorf("%w: %s", kerr.ErrorForCode(code), textOf(message))
	}
	return nil
}

func (r *run) judgeNoConsumerGroups() {
	client := r.client(judge)
	defer client.Close()
	r.await("listing the groups", func(ctx context.Context) {
		for ; ctx.Err() == nil; time.Sleep(backoff) {
			response, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, client)
			if err != nil || response.ErrorCode != 0 || len(response.Groups) == 0 {
				continue
			}
			for _, g := range response.Groups {
				if g.GroupType != "classic" {
					r.t.Errorf("group %s has type %q below format level 3", g.Group, g.GroupType)
				}
			}
			return
		}
	}, func() {})
}
