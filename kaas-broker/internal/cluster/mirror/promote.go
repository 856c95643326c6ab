package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// takeEffectPoll is how often a promotion asks whether the leaders accept writes.
const takeEffectPoll = 50 * time.Millisecond

func isAll(topics []string) bool { return has(topics, adminapi.AllTopics) }

// among returns the topics of a selection that follow.
func (m *mirror) among(topics []string) []*assignment.Topic {
	selected := selector(m.definition(), topics)
	return filter(m.following(), func(row *assignment.Topic) bool { return selected(row.Name) })
}

// isComplete reports whether the promotion of all topics has finished.
func (m *mirror) isComplete() bool {
	return m.definition().Final && len(m.among([]string{adminapi.AllTopics})) == 0
}

// checkSelection accepts promoted topics, so that a request can be repeated.
func (m *mirror) checkSelection(topics []string) error {
	if isAll(topics) {
		if len(topics) > 1 {
			return refuse("%s stands for all topics, and goes with no other name", adminapi.AllTopics)
		}
		return nil
	}
	if unknown := without(topics, setOf(namesOf(m.rows()), m.definition().Promoted)); len(unknown) > 0 {
		return refuseForNow(fmt.Errorf("mirror %[1]s does not copy a topic %.255[2]q; see kaas mirror describe %[1]s", m.name, unknown[0]))
	}
	return nil
}

// checkCancellation refuses what would leave the caller in the belief that a topic still follows.
func (m *mirror) checkCancellation(topics []string) error {
	d := m.definition()
	if isAll(topics) {
		if m.isComplete() && len(d.Promotions) == 0 {
			return m.checkNotFinal()
		}
		return nil
	}
	if slices.ContainsFunc(d.Promotions, isAll) {
		return refuse("all topics are being promoted together; cancel that with kaas mirror promote %s --cancel", m.name)
	}
	if done := without(topics, setOf(namesOf(m.following()))); len(done) > 0 {
		return alreadyPromoted(done[0])
	}
	return nil
}

// checkHasTopics keeps a planned promotion from ending a mirror that has nothing to copy, for
// example because of a wrong pattern.
func (m *mirror) checkHasTopics() (err error) {
	m.observe(func(o *observations) {
		if d := m.definition(); !d.Final && len(d.Promoted)+len(m.missing(o.listing))+len(m.rows()) == 0 {
			err = refuseForNow(fmt.Errorf("mirror %[1]s has no topics to promote; kaas mirror describe %[1]s says why", m.name))
		}
	})
	return err
}

// plan starts a planned promotion. Like the other changes in this file, it runs exclusively.
func (m *mirror) plan(ctx context.Context, topics []string) error {
	if len(m.among(topics)) == 0 && (!isAll(topics) || m.definition().Final) {
		return nil
	}
	defer m.wakePromotions.send()
	defer m.wakeTopics.send()
	err := m.edit(ctx, func(d *policy.Mirror) {
		if !slices.ContainsFunc(d.Promotions, func(planned []string) bool { return slices.Equal(planned, topics) }) {
			d.Promotions = append(d.Promotions, topics)
		}
	})
	if err != nil {
		return err
	}
	return m.alignRows(ctx)
}

// cancel ends planned promotions. It also undoes the first write of an interrupted promote.
func (m *mirror) cancel(ctx context.Context, topics []string) error {
	staying, complete := setOf(namesOf(m.among(topics))), m.isComplete()
	err := m.edit(ctx, func(d *policy.Mirror) {
		unplan(d, topics)
		d.Promoted, d.Final = without(d.Promoted, staying), d.Final && (complete || len(staying) == 0)
		if isAll(topics) && !d.Final {
			d.Excluded = policy.MirrorExclusion{}
		}
	})
	if err != nil {
		return err
	}
	return m.alignRows(ctx)
}

func unplan(d *policy.Mirror, topics []string) {
	for i, planned := range d.Promotions {
		d.Promotions[i] = without(planned, topics)
	}
	d.Promotions = filter(d.Promotions, func(planned []string) bool { return len(planned) > 0 && !isAll(topics) })
}

// alignRows gives exactly the topics of planned promotions the state in which producers retry.
func (m *mirror) alignRows(ctx context.Context) error {
	d := m.definition()
	planned := selector(d, d.Promotions...)
	changes := map[assignment.MirrorState][]*assignment.Topic{}
	for _, row := range m.following() {
		state := assignment.Following
		if planned(row.Name) {
			state = assignment.Promoting
		}
		if row.Mirror.State != state {
			changes[state] = append(changes[state], row)
		}
	}
	return errors.Join(
		m.setState(ctx, changes[assignment.Following], assignment.Following),
		m.setState(ctx, changes[assignment.Promoting], assignment.Promoting))
}

func (m *mirror) setState(ctx context.Context, rows []*assignment.Topic, state assignment.MirrorState) error {
	if len(rows) == 0 {
		return nil
	}
	ids := idsOf(rows)
	if err := m.Topics.SetMirrorState(ctx, m.name, ids, state); err != nil {
		return err
	}
	m.observe(func(o *observations) {
		for _, id := range ids {
			delete(o.waits, id)
		}
	})
	m.log.Info().Strs("topics", namesOf(rows)).Any("state", state).Msg("the state of mirror topics has changed")
	return nil
}

// promote makes topics writable.
//
// One write of the assignment promotes all of them. The policy gets their names before that, so a
// promoted topic that is deleted is never copied again, except by a resync. A planned promotion
// stays in the policy until the end, and the next controller checks it again.
func (m *mirror) promote(ctx context.Context, topics []string, forced bool) error {
	rows := m.among(topics)
	if forced { // a planned promotion has just compared the topics with the source
		if err := m.pauseStale(ctx, rows); err != nil {
			return err
		}
	}
	err := m.edit(ctx, func(d *policy.Mirror) {
		d.Promoted, d.Final = setOf(d.Promoted, namesOf(rows)), d.Final || isAll(topics)
	})
	if err != nil {
		return err
	}
	m.observe(func(o *observations) {
		o.promotedAt = time.Now()
		for _, row := range rows {
			o.forced[row.ID] = forced
		}
	})
	if err := m.setState(ctx, rows, assignment.Promoted); err != nil {
		return err
	}
	defer m.awaitWritable(ctx, rows)
	return m.edit(ctx, func(d *policy.Mirror) { unplan(d, topics) })
}

// awaitWritable gives the leaders a moment, so that the status shows a promotion without delay.
func (m *mirror) awaitWritable(ctx context.Context, rows []*assignment.Topic) {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	for {
		led, following := m.measure(ctx), false
		for key := range partitionsOf(rows...) {
			following = following || led[key].Following
		}
		if !following || retry.Sleep(ctx, takeEffectPoll) != nil {
			return
		}
	}
}
