package doctor

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// A check passes only on evidence. This file says what a rule lacks, although the brokers answer.

// unless keeps a rule from passing for a broker of which lacks reports something.
func (run rule) unless(lacks func(*adminapi.Checkup, reportf)) rule {
	return func(s *admin.Survey, f *findings) {
		run(s, f)
		for _, b := range answered(s, f) {
			lacks(b.Checkup, func(format string, arguments ...any) { f.unknown.addf(b.ID, format, arguments...) })
		}
	}
}

// withProducers keeps a rule about producers from passing in an idle cluster.
func withProducers(run rule) rule {
	return func(s *admin.Survey, f *findings) {
		run(s, f)
		mayHaveSome := func(b admin.BrokerSurvey) bool { return b.Checkup == nil || len(b.Checkup.Producers) > 0 }
		if !slices.ContainsFunc(s.Brokers, mayHaveSome) {
			f.pending.addf(wholeCluster, "pending: the brokers have seen no producer in the last 15 minutes")
		}
	}
}

func volumesOf(b *adminapi.Checkup) []adminapi.VolumeSpace {
	switch {
	case b.InMemory:
		return nil
	case b.ClusterVolume != nil:
		return append(slices.Clone(b.Volumes), *b.ClusterVolume)
	default:
		return b.Volumes
	}
}

func unknownMounts(b *adminapi.Checkup, report reportf) {
	for _, v := range volumesOf(b) {
		if !slices.ContainsFunc(b.Mounts, func(m adminapi.Mount) bool { return m.Volume == v.Name }) {
			report("it has not seen the mount of volume %s", v.Name)
		}
	}
}

func unknownSpace(b *adminapi.Checkup, report reportf) {
	for _, v := range volumesOf(b) {
		if v.TotalBytes < 0 {
			report("it does not know the free space of volume %s", v.Name)
		}
	}
}

// withScrapes keeps a rule from passing before the first scrape is due.
func withScrapes(run rule) rule {
	return func(s *admin.Survey, f *findings) {
		run(s, f)
		for _, b := range answered(s, f) {
			if c := b.Checkup; c.LastScrape.IsZero() && c.HealthOnNetwork && c.Uptime <= maxScrapeAge {
				f.pending.addf(b.ID, "pending: it has just started, and nothing has read its metrics yet")
			}
		}
	}
}

func unknownMemory(b *adminapi.Checkup, report reportf) {
	if b.Machine.MemoryLimit <= 0 {
		report("it does not know how much memory it may use")
	}
}

func unknownFileLimit(b *adminapi.Checkup, report reportf) {
	if b.Machine.FileLimit <= 0 {
		report("it does not know how many files it may open")
	}
}
