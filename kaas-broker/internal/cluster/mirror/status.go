package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// maxMirroringLag is the lag above which a topic counts as copying again.
const maxMirroringLag = 10 * time.Second

// stallTime is the lag above which a topic that retries an error counts as stalled.
const stallTime = 30 * time.Second

// slowPromotion is how long leaders may take to accept writes before the status gives advice.
const slowPromotion = 10 * time.Second

// view builds one status. The mirror's mutex is held meanwhile.
type view struct {
	*mirror
	*observations

	defined policy.Mirror
	err     error // of the source
	// planned selects the topics of the planned promotions.
	planned func(topic string) bool
}

func (m *mirror) status() (status adminapi.MirrorStatus) {
	m.observe(func(o *observations) { status = m.statusOf(o) })
	return status
}

// statusOf needs the mirror's mutex.
func (m *mirror) statusOf(o *observations) adminapi.MirrorStatus { return m.viewOf(o).build() }

func (m *mirror) viewOf(o *observations) *view {
	d := m.definition()
	return &view{m, o, d, cmp.Or(o.errors[:]...), selector(d, d.Promotions...)}
}

// describeCopies returns these topics in order, or nil if one of them is not a copy of this mirror.
func (m *mirror) describeCopies(names []string) (topics []adminapi.MirrorTopic) {
	var rows []*assignment.Topic
	for _, name := range slices.Sorted(slices.Values(names)) {
		row, found := m.Assignments.Current().Named(name)
		if !found || row.Mirror.Name != m.name || !row.HoldsName() {
			return nil
		}
		rows = append(rows, row)
	}
	m.observe(func(o *observations) {
		v := m.viewOf(o)
		for _, row := range rows {
			topics = append(topics, v.topic(row))
		}
	})
	return topics
}

func (v *view) build() adminapi.MirrorStatus {
	d := v.defined
	s := adminapi.MirrorStatus{
		Name: v.name, SourceClusterID: d.ClusterID, BootstrapServers: v.servers.of(d.Source),
		TopicPattern: d.Topics, ExcludeTopicPattern: d.ExcludeTopics, GroupPattern: d.Groups, MaxBytesPerSecond: d.MaxBytesPerSecond,
		Synced: v.groupsFor == scopeOf(d), Warnings: v.warnings(),
		Topics: []adminapi.MirrorTopic{}, Groups: []adminapi.MirrorGroup{}, OffsetsAgeSeconds: adminapi.Unknown,
	}
	if warning := epochWarning(v.listing); warning != "" && !d.Final {
		s.EpochWarning, s.Warnings = warning, append(s.Warnings, warning)
	}
	v.access.describe(&s, d)
	s.Clones = v.clones()
	if v.err != nil {
		s.SourceError, s.SourceErrorSeconds = v.err.Error(), time.Since(v.failingSince).Seconds()
	}
	for _, row := range v.rows() {
		s.Topics = append(s.Topics, v.topic(row))
	}
	missing := v.missing(v.listing)
	for _, name := range missing {
		s.Topics = append(s.Topics, v.missingTopic(name))
	}
	slices.SortFunc(s.Topics, func(a, b adminapi.MirrorTopic) int { return cmp.Compare(a.Name, b.Name) })
	excluded := matcher(d.Excluded.Topics)
	for i := range s.Topics {
		t := &s.Topics[i]
		t.Excluded = t.State != adminapi.StatePromoted && excluded(t.Name)
		if t.Excluded {
			t.Note = cmp.Or(t.Note, "excluded from the promotion; delete the topic here, or keep it with kaas mirror promote --force")
		}
	}
	v.timeUnknownLags(s.Topics)
	following := v.following()
	s.State, s.Progress = v.state(s), v.progressOf(following...)
	s.LagOutdated = !d.Final && !v.readsSource() || slices.ContainsFunc(s.Topics, func(t adminapi.MirrorTopic) bool { return t.LagOutdated })
	if len(missing) > 0 || len(following) == 0 && s.LagOutdated {
		s.LagRecords, s.LagSeconds, s.SecondsLeft = adminapi.Unknown, adminapi.Unknown, adminapi.Unknown
	}
	if len(following) > 0 {
		s.Groups, s.OffsetsNote = append(s.Groups, v.groups...), v.offsetsNote
		s.OffsetsOverdueSeconds = time.Since(v.since).Seconds()
		if !v.importedAt.IsZero() {
			s.OffsetsAgeSeconds, s.OffsetsOverdueSeconds = time.Since(v.importedAt).Seconds(), 0
		}
	}
	return s
}

// timeUnknownLags sets MirrorTopic.LagUnknownSeconds.
func (v *view) timeUnknownLags(topics []adminapi.MirrorTopic) {
	unknown := map[string]time.Time{}
	for i := range topics {
		if t := &topics[i]; t.LagSeconds == adminapi.Unknown && !t.Excluded {
			unknown[t.Name] = cmp.Or(v.lagUnknown[t.Name], time.Now())
			t.LagUnknownSeconds = time.Since(unknown[t.Name]).Seconds()
		}
	}
	v.lagUnknown = unknown
}

// readsSource reports whether the observations of the source are being kept up to date.
func (v *view) readsSource() bool { return v.err == nil && !v.defined.Paused && !v.listing.at.IsZero() }

func (v *view) state(s adminapi.MirrorStatus) adminapi.MirrorState {
	states := map[adminapi.MirrorState]int{}
	for _, t := range s.Topics {
		states[t.State]++
	}
	switch {
	case v.defined.Final && !slices.ContainsFunc(s.Topics, func(t adminapi.MirrorTopic) bool { return t.State != adminapi.StatePromoted && !t.Excluded }):
		return adminapi.StatePromoted
	case states[adminapi.StateFailed] > 0 || errors.Is(v.err, errOtherCluster):
		return adminapi.StateFailed
	case v.defined.Paused:
		return adminapi.StatePaused
	case states[adminapi.StatePromoting] > 0 || len(v.defined.Promotions) > 0:
		return adminapi.StatePromoting
	case states[adminapi.StateStalled] > 0 || v.err != nil:
		return adminapi.StateStalled
	case states[adminapi.StateBlocked] > 0:
		return adminapi.StateBlocked
	case states[adminapi.StateCopying] > 0 || !s.Synced:
		return adminapi.StateCopying
	default:
		return adminapi.StateMirroring
	}
}

func (v *view) warnings() (all []string) {
	d := v.defined
	if d.ProducerIDsUsed && !d.Final {
		all = append(all, "this cluster had producers before the mirror, and their ids may equal those of the source: restart producers when you move them")
	}
	if d.Final && len(d.Promotions) == 0 && !v.isComplete() {
		all = append(all, "a forced promotion has not finished: repeat kaas mirror promote --force --all "+v.name)
	}
	if !d.Final && v.topicsFor == scopeOf(d) && len(v.copies) == 0 && len(v.rows()) == 0 {
		all = append(all, "no topic of the source is selected: check --topics and --exclude-topics, and that the mirror's user has Describe on the topics")
	}
	if v.noGroups && d.Groups != "" && len(v.following()) > 0 {
		all = append(all, adminapi.WarningNoGroups)
	}
	return all
}

func (v *view) topic(row *assignment.Topic) adminapi.MirrorTopic {
	sum := v.sum(row)
	t := adminapi.MirrorTopic{
		Name: row.Name, ID: row.ID, Partitions: len(row.Partitions), MissingPartitions: v.listing.missingPartitions(row),
		Groups: v.groupCounts[row.Name], SkippedSettings: v.copies[row.Name].skipped,
		RecordsMissed: sum.missed, MissedRecently: sum.missedRecently, NoSourceID: row.Mirror.SourceID == uuid.Nil,
	}
	switch {
	case row.Mirror.Follows():
		t.Progress = v.progressOf(row)
		t.LagOutdated = !v.readsSource() || !v.listing.matches(row) || sum.outdated || sum.failure != ""
		t.State, t.Note = v.followingState(row, sum)
	case sum.following:
		t.State, t.Note = adminapi.StatePromoting, "its leaders are about to accept writes"
		if min(time.Since(v.since), time.Since(v.promotedAt)) > slowPromotion {
			t.Note += "; if this persists, see kaas status"
		}
	default:
		t.State, t.PromotedGroups, t.Forced = adminapi.StatePromoted, v.promotedGroups[row.ID], v.forced[row.ID]
		t.RecordsLeftBehind, t.Note = v.leftBehind(row, sum)
		t.CleanupPaused = topicconfig.IsCleanupPaused(row.Config)
	}
	if t.Note == "" && t.RecordsMissed > 0 {
		t.Note = fmt.Sprintf("records that the source deleted before they were copied: %d", t.RecordsMissed)
	}
	return t
}

// leftBehind counts the records of a promoted topic that only the source has.
func (v *view) leftBehind(row *assignment.Topic, sum totals) (count int64, note string) {
	const found = "records left behind on the source: %s%d; move any producer that still writes there, " +
		"and copy them if you need them, unless kaas mirror push wrote them"
	switch exact := v.readsSource() && v.listing.matches(row) && sum.complete && !sum.outdated; {
	case sum.leftBehind > 0 && exact:
		return sum.leftBehind, fmt.Sprintf(found, "", sum.leftBehind)
	case sum.leftBehind > 0:
		return sum.leftBehind, fmt.Sprintf(found, "at least ", sum.leftBehind)
	case exact:
		return 0, ""
	}
	return adminapi.Unknown, "it is unknown whether the source has more records"
}

func (v *view) followingState(row *assignment.Topic, sum totals) (adminapi.MirrorState, string) {
	note := sum.waiting
	if err := v.copies[row.Name].err; err != nil {
		note = cmp.Or(note, err.Error())
	}
	promoting := v.planned(row.Name)
	switch listed, found := v.listing.topics[row.Name]; {
	case !found && !v.listing.at.IsZero():
		return adminapi.StateFailed, "the source has deleted the topic, or hides it from the mirror's user; " +
			"check the ACLs there, or delete it here, or keep it with kaas mirror promote --force"
	case row.Mirror.SourceID == uuid.Max: // set by kaas repair-volumes
		return adminapi.StateFailed, "the topic was rebuilt, and its source topic is unknown; " +
			"delete it to copy it again, or keep it with kaas mirror promote --force"
	case found && listed.err == nil && listed.id != row.Mirror.SourceID:
		return adminapi.StateFailed, "the topic was recreated on the source; see kaas mirror resync"
	case sum.failure != "":
		return adminapi.StateFailed, sum.failure + "; see kaas mirror resync"
	case errors.Is(v.err, errOtherCluster):
		return adminapi.StateFailed, v.err.Error()
	case promoting && v.defined.Paused:
		return adminapi.StatePromoting, "the mirror is paused; run kaas mirror resume " + v.name + ", or use --force"
	case promoting && v.errors[promotionsTask] != nil:
		return adminapi.StatePromoting, v.errors[promotionsTask].Error() + "; if the source is gone, use --force"
	case promoting:
		return adminapi.StatePromoting, cmp.Or(v.waits[row.ID], checkingQuiet)
	case v.defined.Paused:
		return adminapi.StatePaused, ""
	case v.listing.missingPartitions(row) > 0 && v.copies[row.Name].err != nil:
		return adminapi.StateBlocked, fmt.Sprintf("the source has %d partitions, and only %d are copied: %v",
			listed.partitions, len(row.Partitions), v.copies[row.Name].err)
	case sum.waiting != "" && sum.behind > stallTime:
		return adminapi.StateStalled, note
	case v.listing.missingPartitions(row) > 0:
		return adminapi.StateCopying, "its new partitions are about to be created"
	case !sum.complete || sum.catchingUp || sum.lag > 0 && sum.behind > maxMirroringLag:
		return adminapi.StateCopying, note
	default:
		return adminapi.StateMirroring, note
	}
}

func (v *view) missingTopic(name string) adminapi.MirrorTopic {
	t := adminapi.MirrorTopic{Name: name, State: adminapi.StateBlocked, Partitions: int(v.listing.topics[name].partitions), Progress: adminapi.UnknownProgress()}
	row, taken := v.Assignments.Current().Named(name)
	switch c := v.copies[name]; {
	case taken && row.Mirror.Follows():
		t.ID, t.Note = row.ID, "the topic of this name follows mirror "+row.Mirror.Name+"; leave it out with kaas mirror alter --exclude-topics"
	case taken && c.emptyNamesake:
		t.ID, t.Note = row.ID, "an empty topic of this name exists here; see kaas mirror resync"
	case taken:
		t.ID, t.Note = row.ID, "a topic of this name exists here; see kaas mirror resync"
	case c.err != nil:
		t.Note = c.err.Error() + "; correct that, or leave it out with kaas mirror alter --exclude-topics"
	case v.defined.Paused:
		t.State = adminapi.StatePaused
	default:
		t.State, t.Note = adminapi.StateCopying, "the topic is about to be created"
	}
	return t
}

// progressOf sums up some topics. Their lag is unknown unless it covers all partitions.
func (o *observations) progressOf(rows ...*assignment.Topic) adminapi.Progress {
	if len(rows) == 0 {
		return adminapi.Progress{}
	}
	p := adminapi.UnknownProgress()
	var gaining float64
	complete, missingPartitions := true, 0
	for _, row := range rows {
		sum := o.sum(row)
		if sum.following {
			p.CopiedRecords, p.LagSeconds = max(p.CopiedRecords, 0)+sum.stored, max(p.LagSeconds, sum.behind.Seconds())
		}
		p.LagRecords = max(p.LagRecords, 0) + sum.lag
		complete, missingPartitions = complete && sum.complete, missingPartitions+o.listing.missingPartitions(row)
		if copied, gained, known := o.trends[row.ID].rates(); known {
			p.RecordsPerSecond, gaining = max(p.RecordsPerSecond, 0)+copied, gaining+gained
		}
	}
	if !complete {
		p.LagRecords = adminapi.Unknown
	}
	if missingPartitions > 0 {
		p.LagSeconds = adminapi.Unknown
	}
	if p.LagRecords == 0 {
		p.SecondsLeft = 0
	} else if p.LagRecords > 0 && gaining > 0 {
		p.SecondsLeft = float64(p.LagRecords) / gaining
	}
	return p
}

// serverCache avoids parsing certificates and keys for each status.
type serverCache struct{ properties, servers string }

func (c *serverCache) of(properties string) string {
	if c.properties != properties {
		parsed, _ := clientconfig.ParseInline(properties) // the session reports the error
		*c = serverCache{properties, strings.Join(parsed.Servers, ",")}
	}
	return c.servers
}
