package broker

import (
	"context"
	"fmt"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/formatlevel"
	"github.com/kaas-rs/kaas/kaas-broker/internal/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/journals"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

func (b *Broker) openFormat() (err error) {
	s, c := b.stores, b.config
	b.format, err = formatlevel.Open(formatlevel.Options{
		Node: c.BrokerID, Configured: clusterdir.Level(c.Storage.FormatLevel), Logger: b.log,
		Journal: !c.Storage.DisableJournal && c.Mode != config.ModeDev, // in memory it would save nothing
		Store:   s.Journals(b.engine),
	})
	if err != nil {
		return fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	return nil
}

// startFormat follows the format level from the first policy on. Takeovers come after it.
func (b *Broker) startFormat(ctx context.Context) error {
	b.journalOwner = journals.SingleOwner(b.stores.Claim.Epoch())
	if b.member != nil {
		b.journalOwner = journals.Owner(b.config.BrokerID, b.member.incarnation)
	}
	b.policies.follow(func(p *policy.Policy) { b.format.Announce(p.FormatEpoch) })
	if err := b.format.Start(ctx, b.journalOwner); err != nil {
		return fmt.Errorf("cluster directory %s: %w", b.config.ClusterDir, err)
	}
	return nil
}

func (b *Broker) reportFormat(r *health.Report) {
	level, _ := b.format.Finalized()
	r.FormatLevel, r.FormatLevelSupported, r.FormatLevelNote = int(level), int(clusterdir.HighestLevel), b.format.Note()
}

// singleFormatTerm is a term of the only broker.
func (b *Broker) singleFormatTerm(ledger *assignment.Ledger, decided *policy.Ledger) formatlevel.Term {
	term := formatlevel.Term{
		Ledger: ledger, Policies: decided, Check: b.stores.Cluster.CheckClaim, Slots: b.stores.Slots.Count(),
		Dead: func(owner string) bool { return owner != b.journalOwner },
	}
	if b.config.Mode == config.ModeDev {
		term.Check = func() error { return nil }
	}
	return term
}

// controlFormat does the active controller's work on the format level until ctx ends.
func (m *member) controlFormat(ctx context.Context, ledger *assignment.Ledger, decided *policy.Ledger) {
	if m.awaitOpened(ctx) != nil {
		return
	}
	m.broker.format.Control(ctx, formatlevel.Term{
		Ledger: ledger, Policies: decided, Check: m.broker.stores.Cluster.CheckClaim, Slots: m.broker.stores.Slots.Count(), Peers: m.http.Load,
		Dead: func(owner string) bool { return journals.IsDead(ledger.Current(), owner) },
	})
}

// awaitTopicClosed returns when this broker has unbound and closed its partitions of a deleted topic.
func (m *member) awaitTopicClosed(ctx context.Context, id uuid.UUID) error {
	if err := m.awaitOpened(ctx); err != nil {
		return err
	}
	if _, err := m.broker.catalog.Wait(ctx, func(s *catalog.Snapshot) bool { _, listed := s.ByID(id); return !listed }); err != nil {
		return err
	}
	return m.broker.partitions.Abandon(ctx, id)
}
