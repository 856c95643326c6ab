package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const (
	// maxBackupAge is that of the alert KaasBackupOld.
	maxBackupAge = 26 * time.Hour
	// maxScrapeAge is longer than Prometheus takes to discover a new broker.
	maxScrapeAge = 5 * time.Minute
	// maxSkew is about half of the time between two probes.
	maxSkew = 500 * time.Millisecond
	// maxHiddenSkew is how much the round trips of a busy cluster may hide.
	maxHiddenSkew = 2 * time.Second
)

// rule runs one check.
type rule func(*admin.Survey, *findings)

// reportf adds a finding about the broker that a rule was given.
type reportf func(format string, arguments ...any)

// answered returns the brokers with a checkup, and notes the others as unknown. Every rule about
// checkups gets them here, so none can pass for a broker that it has not seen.
func answered(s *admin.Survey, f *findings) (all []admin.BrokerSurvey) {
	for _, b := range s.Brokers {
		if b.Checkup == nil {
			f.unknown.addf(b.ID, "%v", b.Err)
		} else {
			all = append(all, b)
		}
	}
	if len(s.Brokers) == 0 {
		f.unknown.addf(wholeCluster, "the cluster lists no broker")
	}
	return all
}

func eachBroker(judge func(*adminapi.Checkup, reportf)) rule {
	return func(s *admin.Survey, f *findings) {
		for _, b := range answered(s, f) {
			judge(b.Checkup, func(format string, arguments ...any) { f.found.addf(b.ID, format, arguments...) })
		}
	}
}

func when(wrong func(*adminapi.Checkup) bool, text string) rule {
	return eachBroker(func(b *adminapi.Checkup, report reportf) {
		if wrong(b) {
			report("%s", text)
		}
	})
}

func fileSystems(b *adminapi.Checkup, report reportf) {
	if b.InMemory {
		report("it has no data directory, and keeps all records in memory")
	}
	for _, m := range b.Mounts {
		for _, concern := range m.Concerns {
			report("%s is on %s: %s", cmp.Or(m.Point, m.Path), m.Type, concern)
		}
	}
}

func withStorageNotes(run rule) rule {
	return func(s *admin.Survey, f *findings) {
		run(s, f)
		for _, b := range answered(s, f) {
			for _, text := range b.Checkup.StorageNotes {
				f.advice.addf(b.ID, "%s", text)
			}
		}
	}
}

func topics(where func(*adminapi.Checkup) adminapi.TopicSet, text string) rule {
	return eachBroker(func(b *adminapi.Checkup, report reportf) {
		if where(b).Default {
			report("%s by default", text)
		}
		for _, name := range where(b).Topics {
			if name == "" {
				report("%s in topics that this user may not describe", text)
			} else {
				report("%s in topic %s", text, name)
			}
		}
	})
}

func producers(trait adminapi.ProducerTrait, describe func(adminapi.Producer) string) rule {
	return withProducers(eachBroker(func(b *adminapi.Checkup, report reportf) {
		for _, p := range b.Producers {
			switch {
			case p.Trait != trait:
			case p.Topic == "":
				report("a client of a topic that this user may not describe: %s", describe(p))
			default:
				report("client id %q, topic %s: %s", p.ClientID, p.Topic, describe(p))
			}
		}
	}))
}

func batchAdvice(p adminapi.Producer) string {
	return fmt.Sprintf("full batches of %d bytes wait %v for syncs; set batch.size=%d", p.BatchBytes, p.Wait.Round(time.Millisecond), p.BatchSize)
}

func quotas(s *admin.Survey, f *findings) {
	clients, most := map[[2]string]bool{}, 0
	for _, b := range answered(s, f) {
		writers := 0 // hidden clients can only be counted for each broker
		for _, p := range b.Checkup.Producers {
			if p.Trait == adminapi.Writes {
				if writers++; p.Topic != "" {
					clients[[2]string{p.Principal, p.ClientID}] = true
				}
			}
		}
		most = max(most, writers, len(clients))
	}
	if most > 1 {
		producers(adminapi.NoQuota, missingQuota)(s, f)
	}
}

func missingQuota(p adminapi.Producer) string {
	if p.Principal == "" {
		return "no producer_byte_rate applies"
	}
	return fmt.Sprintf("no producer_byte_rate applies to %q", p.Principal)
}

// encryption allows plaintext on loopback beside the listeners for clients, as for kubectl port-forward.
func encryption(b *adminapi.Checkup, report reportf) {
	for _, l := range b.Listeners {
		if !l.Encrypts && !(l.Loopback && onNetwork(b)) {
			report("listener %s does not use TLS", l.Name)
		}
	}
}

func onNetwork(b *adminapi.Checkup) bool {
	return slices.ContainsFunc(b.Listeners, func(l adminapi.Listener) bool { return !l.Loopback })
}

func authentication(b *adminapi.Checkup, report reportf) {
	for _, l := range b.Listeners {
		if !l.Authenticates {
			report("listener %s admits clients without credentials", l.Name)
		}
	}
}

func addresses(b *adminapi.Checkup, report reportf) {
	for _, l := range b.Listeners {
		if l.AdvertisesLoopback && !(l.Loopback && onNetwork(b)) {
			report("listener %s advertises a loopback address", l.Name)
		}
	}
}

func acls(b *adminapi.Checkup, report reportf) {
	if !b.Authorizer {
		report("there is no authorizer")
		return
	}
	if b.AllowUnruled {
		report("allow.everyone.if.no.acl.found is true")
	}
	if b.AnonymousSuperUser {
		report("User:ANONYMOUS is a super user")
	}
	for _, acl := range b.OpenACLs {
		report("%s has the ACL %q", acl.Principal, users.Text(acl))
	}
}

// inspected is answered for the rules whose facts are incomplete while a volume hangs.
func inspected(s *admin.Survey, f *findings) []admin.BrokerSurvey {
	all := answered(s, f)
	for _, b := range all {
		if b.Checkup.FilesError != "" {
			f.unknown.addf(b.ID, "it cannot inspect its directories: %s", b.Checkup.FilesError)
		} else if len(b.Checkup.Mounts) == 0 && !b.Checkup.InMemory {
			f.unknown.addf(b.ID, "it has not inspected its directories")
		}
	}
	return all
}

func clusterVolume(s *admin.Survey, f *findings) {
	for _, b := range inspected(s, f) {
		switch c := b.Checkup; {
		case c.OwnClusterVolume || c.InMemory:
		case c.ClusterVolume == nil:
			f.found.addf(b.ID, "the cluster directory shares its free space with topics")
		default:
			f.found.addf(b.ID, "the cluster directory %s is separate, but on the same file system as topics, so they share their free space", c.ClusterVolume.Path)
			f.remedy = sharedFileSystemRemedy
		}
	}
}

func keyFiles(s *admin.Survey, f *findings) {
	for _, b := range inspected(s, f) {
		for _, name := range b.Checkup.ExposedFiles {
			f.found.addf(b.ID, "every user may read %s in the cluster directory", name)
		}
	}
}

// backup relies on kaas status if the active controller has sent no checkup.
func backup(s *admin.Survey, f *findings) {
	last, now, known := s.Status.LastBackup, time.Now(), !s.Status.LastBackup.IsZero()
	for _, b := range s.Brokers {
		if c := b.Checkup; c != nil && c.LastBackup != nil {
			last, now, known = *c.LastBackup, c.Time, true
			if c.LastBackupElsewhere != nil && now.Sub(*c.LastBackupElsewhere) > maxBackupAge {
				f.found.addf(wholeCluster, "the last backup is on the same file system as the records; use a repository on other storage")
				f.remedy = "Create a repository on other storage, such as a bucket, and take the backups there."
			}
		}
	}
	switch {
	case !known && len(answered(s, f)) == len(s.Brokers):
		f.unknown.addf(wholeCluster, "no active controller has reported the backups")
	case !known:
	case last.IsZero():
		f.found.addf(wholeCluster, "the cluster has never been backed up")
	case now.Sub(last) > maxBackupAge:
		f.found.addf(wholeCluster, "the last backup is from %s", last.UTC().Format(time.RFC3339))
	}
}

func scrapes(b *adminapi.Checkup, report reportf) {
	switch never := b.LastScrape.IsZero(); {
	case never && !b.HealthOnNetwork:
		report("nothing has read its metrics, and its health port is off or on loopback")
	case never && b.Uptime > maxScrapeAge, !never && b.Time.Sub(b.LastScrape) > maxScrapeAge:
		report("nothing has read its metrics for %v minutes", maxScrapeAge.Minutes())
	}
}

func space(s *admin.Survey, f *findings) {
	reported := map[string]bool{}
	for _, p := range s.Status.Reported {
		if p.Kind == declare.VolumeAlmostFull || p.Kind == declare.VolumeFull {
			f.found.addf(wholeCluster, "%s", p.Line())
			reported[p.Volume] = true
		}
	}
	// A broker lists a problem only after a while, and its list may be missing from the status.
	for _, b := range answered(s, f) {
		for _, v := range volumesOf(b.Checkup) {
			if !reported[v.Name] && display.AlmostFull(v.FreeBytes, v.TotalBytes) {
				f.found.addf(wholeCluster, "volume %s is %d%% full", v.Name, display.UsedPercent(v.FreeBytes, v.TotalBytes))
				reported[v.Name] = true
			}
		}
	}
}

// noProblems passes when kaas status prints "No problems."
func noProblems(s *admin.Survey, f *findings) {
	answered(s, f)
	for _, line := range s.Status.Problems {
		f.found.addf(wholeCluster, "%s", line)
	}
	for _, p := range problems.Lines(s.Status.Reported) {
		if p.Kind != declare.VolumeAlmostFull {
			f.found.addf(wholeCluster, "%s", p.Message)
		}
	}
}

func machines(s *admin.Survey, f *findings) {
	if len(s.Brokers) == 1 {
		f.found.addf(wholeCluster, "there is only one broker")
		return
	}
	all := answered(s, f)
	for _, b := range all {
		id := b.Checkup.Machine.BootID
		first := slices.IndexFunc(all, func(other admin.BrokerSurvey) bool { return other.Checkup.Machine.BootID == id })
		if id == "" {
			f.unknown.addf(b.ID, "it cannot identify its machine")
		} else if all[first].ID != b.ID {
			f.found.addf(b.ID, "on the same machine as broker %d", all[first].ID)
		}
	}
}

func memory(b *adminapi.Checkup, report reportf) {
	if m := b.Machine; m.MemoryLimit > 0 && m.MemoryUsed >= m.MemoryLimit/5*4 {
		report("it uses %d of %d MiB", m.MemoryUsed>>20, m.MemoryLimit>>20)
	}
}

func openFiles(b *adminapi.Checkup, report reportf) {
	if m := b.Machine; m.FileLimit > 0 && m.FileLimit < m.FilesNeeded {
		report("it may open %d files, and should be allowed %d", m.FileLimit, m.FilesNeeded)
	}
}

// clocks reports only a difference that the round trips cannot explain.
func clocks(s *admin.Survey, f *findings) {
	all := answered(s, f)
	for _, a := range all {
		for _, b := range all {
			if lead := a.Checkup.Time.Sub(b.Checkup.Time) - a.Received.Sub(b.Sent); lead > maxSkew {
				f.found.addf(a.ID, "the clock is at least %v ahead of that of broker %d", lead.Truncate(100*time.Millisecond), b.ID)
			} else if a.ID != b.ID && a.Checkup.Time.Sub(b.Checkup.Time)-a.Sent.Sub(b.Received) > maxHiddenSkew {
				f.unknown.addf(wholeCluster, "the brokers have answered too slowly to compare their clocks")
			}
		}
	}
}
