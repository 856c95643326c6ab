package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Repair is the report of a partition's repair (storage.TakeOptions.Repair), or of a dry run
// (storage.Engine.PlanRepair, which calls DryRun).
type Repair struct {
	// Findings are what is damaged. Without any, the log is sound and nothing is changed.
	Findings []Finding `json:"findings"`
	// Lost are the offsets whose batches are damaged or missing.
	Lost []OffsetRange `json:"lost"`
	// EndUnknown says that records after the last intact one may be lost too. The log then
	// continues far above it, so that no offset is used twice.
	EndUnknown bool  `json:"endUnknown"`
	NextOffset int64 `json:"nextOffset"` // of the next append
	// Aborted are the transactions that the repair aborts, because their marker may be lost.
	Aborted []segment.AbortedTransaction `json:"aborted"`
	// Incomplete are the producers whose open transaction began at or before a lost offset. The
	// caller must keep those transactions from committing.
	Incomplete []int64 `json:"incomplete,omitempty"`
	// IncompleteKnown says that Incomplete lists all such producers. If records are lost and it is
	// false, the loss may have hidden where a transaction began. The caller must then keep every
	// open transaction that includes the partition from committing.
	IncompleteKnown bool `json:"incompleteKnown,omitempty"`
	// Committed has the producer of each committed transaction that may have had records at lost
	// offsets. A transaction that has lost its marker too is unknown.
	Committed []int64 `json:"committed,omitempty"`
	// Saved are the files in the partition's directory that preserve the damaged bytes.
	Saved []string `json:"saved"`
	// MissingBytes is how much more free space the repair needs. Only a dry run sets it.
	MissingBytes int64 `json:"missingBytes,omitempty"`

	Basis Basis `json:"-"`
}

// Basis is what a dry run leaves for the repair that gets its report as Options.Plan; see
// planRepair.
type Basis struct {
	epoch     logdir.Epoch // of the manifest that the dry run has read
	journaled []byte       // the batches that it has found in the journal
}

// OffsetRange is the offsets from First to Last, both included.
type OffsetRange struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// planAttempts bounds how often DryRun reads a log that keeps changing.
const planAttempts = 4

// DryRun returns what a repair would do now. It makes no claim and changes nothing.
func DryRun(ctx context.Context, dir vfs.Dir, o Options) (report *Repair, _ error) {
	// What a running leader writes or removes during a read can look like damage. So findings count
	// only if two reads in a row agree on them.
	for range planAttempts {
		plan, err := planRepair(ctx, dir, o, nil)
		if err != nil {
			return nil, err
		}
		before := report
		report = &plan.report
		report.Basis.epoch = plan.old.Epoch
		report.Basis.journaled = plan.journal.Batches
		confirmed := before != nil && slices.Equal(before.Findings, report.Findings)
		if len(report.Findings) == 0 || confirmed {
			return report, plan.checkSpace(o.Volume)
		}
	}
	return nil, errors.New("the log changed each time that it was read")
}

// repairPlan is the result of reading a log: which files stay, and what replaces the others.
//
// The goal of a repair is a log that can be taken over again, with as little loss as possible.
// planRepair reads the log and decides everything. Takeover.repair then only carries the plan out,
// so a dry run and a repair follow the same rules:
//
//   - Every intact batch keeps its offset. A damaged one is taken from the journal, if that has it.
//   - Offsets without an intact batch become a gap. They are reported as lost, unless the remote
//     store has them.
//   - No offset is used twice. If the end of the log is unknown, the log continues far above it.
//   - A transaction stays committed only with evidence; see DecideOutcome.
//   - Damaged bytes are saved beside the log before their file is replaced.
type repairPlan struct {
	report Repair

	dir     vfs.Dir
	config  SegmentConfig
	old     *manifest.Manifest // a substitute if rebuilt is set
	rebuilt bool               // the manifest is lost or damaged
	names   *logdir.Listing
	sources []*repairSource // ascending by offset
	journal journal.Records // the partition's batches in a journal
	saved   []FilePart      // damaged bytes that are to be preserved

	reached int64 // the end that is known from outside of the directory, or 0; see LogEnd
	exact   bool  // no offset from reached on needs to be skipped; see Options.ReachedIsExact

	jumpIsPrecaution bool // the log jumps only because it has no manifest; see sourceScan.endLog

	// The scan advances these with each batch that it accepts for the repaired log.
	next    int64 // offset after the last batch or gap
	epochs  manifest.LeaderEpochs
	mirror  manifest.Mirror
	scanned transactionScan
	trails  map[int64]producerTrail // by producer id; see noteCommit

	// unfinished are the producers with an aborted transaction that begins in the remote store,
	// and whose marker was in a lost file.
	unfinished []producers.Producer
	// finalAborts are the producers whose abort marker follows the log end; see closeRepaired.
	finalAborts []int64
}

// planRepair reads the whole log, and decides what a repair writes. It reads the manifest and the
// journal, chooses the sources, scans their batches, and then works out what the gaps have cost.
//
// c is nil for a dry run. Otherwise it is the repair's claim, which has fenced all lower epochs,
// and planRepair fences the journal too.
func planRepair(ctx context.Context, dir vfs.Dir, o Options, c *claim.Claim) (*repairPlan, error) {
	r := &repairPlan{dir: dir, config: o.Config, reached: o.Reached.Offset}
	if err := r.readManifest(); err != nil {
		return nil, err
	}
	if !r.rebuilt {
		bound := o.Reached.boundFor(r.old)
		r.reached = bound.Offset
		// The copy's records stay, because it may have been put back for their sake.
		if cause := bound.contradiction(r.old); cause != "" {
			r.damagedf(logdir.ManifestName(r.old.Epoch), -1, "%s", cause)
		}
	}
	// A leader between that of o.Reached and this repair could have used further offsets.
	r.exact = o.ReachedIsExact && (c == nil || c.Epoch == o.Reached.Epoch+1)
	if err := r.readJournals(o.Journals, o.Path, c != nil); err != nil {
		return nil, err
	}
	// If the leader has handed over since the dry run, the manifest no longer names the journal,
	// whose batches may be the only intact copy. The dry run's copy of them is used instead. It is
	// still right, because an offset is written once within an epoch.
	if o.Plan != nil && o.Plan.Basis.epoch == r.old.Epoch && len(r.journal.Batches) == 0 {
		r.journal.Batches = o.Plan.Basis.journaled
	}
	var err error
	// The listing follows the journal's fence, because until then the old leader can acknowledge
	// records in new segments; see listAfterFence.
	r.names, err = logdir.List(dir)
	if err != nil {
		return nil, err
	}
	if c != nil {
		if err := c.GiveWay(r.names); err != nil {
			return nil, err
		}
	}
	r.mirror = r.old.Mirror
	if r.rebuilt && o.Following {
		r.mirror.Phase = manifest.PhaseCopying
	}
	if r.rebuilt {
		r.guessSources()
		if err := r.attachStoredLog(ctx, o); err != nil {
			return nil, err
		}
	} else {
		r.listSources()
	}
	if err := r.scan(ctx); err != nil {
		return nil, err
	}
	r.decideNextOffset(o.Plan)
	r.useRemoteCopies(o)
	r.findIncomplete()
	return r, nil
}

// findIncomplete lists the open transactions that may have lost records. It can do so only if all
// losses are below the recovery point. The manifest knows every transaction that was open there,
// while a loss above it may hide a transaction completely.
func (r *repairPlan) findIncomplete() {
	lastLost := int64(-1)
	for _, lost := range r.report.Lost {
		lastLost = max(lastLost, lost.Last)
	}
	manifestCoversLoss := lastLost < r.old.RecoveryPoint && !r.rebuilt && !r.report.EndUnknown
	if lastLost < 0 || !manifestCoversLoss {
		return
	}
	r.report.IncompleteKnown = true
	for _, open := range producers.NewTransactions(r.scanned.producers).Ongoing {
		if open.First <= lastLost {
			r.report.Incomplete = append(r.report.Incomplete, open.ProducerID)
		}
	}
}

// A repair must leave 1/marginParts of its volume's margin free, as Volume.Spare requires.
const marginParts = 4

// wholeManifest is the FilePart.Size with which a damaged manifest is saved. It bounds the read and
// is not the size of the file, so checkSpace does not count it.
const wholeManifest = maxExamined

// checkSpace sets MissingBytes, by the limit at which Volume.Spare would stop the repair. It skips
// the placeholder volume of a log that was opened without one, which has no FS.
func (r *repairPlan) checkSpace(v *volume.Volume) error {
	if v.FS == nil || len(r.report.Findings) == 0 {
		return nil
	}
	if _, err := v.Measure(); err != nil {
		return err
	}
	free, _, m := v.Space.Left()
	needed := m.Margin / marginParts
	for _, part := range r.saved {
		if part.Size != wholeManifest {
			needed += part.Size
		}
	}
	for _, source := range r.sources {
		for _, part := range source.parts {
			if source.rewrite {
				needed += part.size + int64(len(part.batch))
			}
		}
	}
	r.report.MissingBytes = max(needed-free, 0)
	return nil
}

// readManifest sets r.old. Unless it returns an error, it has one of three outcomes:
//
//   - The highest manifest is sound, and becomes r.old.
//   - The highest manifest is damaged, and is to be saved. r.old is a substitute with its epoch.
//   - The current manifest is missing: there is none, or records show that a later one has existed.
//     r.old is a substitute with the highest epoch of any name.
//
// A substitute has nothing but its epoch, and r.rebuilt is set with it.
func (r *repairPlan) readManifest() error {
	names, m, err := manifest.ReadHighest(r.dir)
	if names != nil {
		if absent := names.CheckPresent(r.dir); absent != nil {
			return absent
		}
	}
	if m != nil {
		// Records of a later epoch than m's prove that a later manifest has existed.
		err = MissedManifest(r.dir, names, m.Epoch)
		successorLost := errors.As(err, new(*logdir.CorruptionError))
		if successorLost {
			m, err = nil, nil // m is outdated, so the manifest counts as missing
		}
	}
	damage := (*logdir.CorruptionError)(nil)
	switch {
	case errors.As(err, &damage):
		r.damagedf(damage.File, -1, "%s; %s", damage.Cause, rebuildNote(names))
		r.save(FilePart{damage.File, 0, wholeManifest})
		r.old = &manifest.Manifest{Epoch: names.Manifests[len(names.Manifests)-1]}
		r.rebuilt = true
	case err != nil:
		return err
	case m == nil:
		r.damagedf(logdir.ManifestPrefix+"*", -1, "the manifest is missing; %s", rebuildNote(names))
		r.old = &manifest.Manifest{Epoch: max(names.Highest, 0)}
		r.rebuilt = true
	default:
		r.old = m
	}
	return nil
}

func rebuildNote(names *logdir.Listing) string {
	if slices.ContainsFunc(names.Segments, func(s logdir.SegmentName) bool { return s.Suffix == logdir.LogSuffix }) {
		return "it is rebuilt from the segments, and records outside of them cannot be counted as lost"
	}
	return "no segment is left in the directory"
}

// readJournals sets r.journal from the journal that the manifest names. If the manifest is lost,
// the partition may have been bound to any journal, so readJournals searches all of them for path,
// by which entries name the partition. With fence, it fences each journal before it reads it.
func (r *repairPlan) readJournals(journals *ForeignJournals, path string, fence bool) error {
	switch {
	case r.old.Journal != nil && journals == nil:
		return fmt.Errorf("%s: %w", r.dir.Path(), ErrNeedsVolume)
	case r.old.Journal != nil:
		return r.readJournal(journals, *r.old.Journal, fence)
	case !r.rebuilt || journals == nil || path == "":
		return nil
	}
	return r.searchJournals(journals, path, fence)
}

// searchJournals sets r.journal from the journal with the partition's highest leader epoch. Among
// several of those, it chooses the one that reaches the highest offset.
//
// Damage in any of the journals counts, because it may hide the partition's last entries.
func (r *repairPlan) searchJournals(journals *ForeignJournals, path string, fence bool) error {
	names, err := journals.listJournals()
	if err != nil {
		return err
	}
	newest := int32(-1)
	for _, name := range names {
		var records journal.Records
		err := journals.read(name, fence, func(index *journal.Index) (err error) {
			epoch := index.LastEpoch(path)
			records, err = index.Read(path, epoch, 0)
			if epoch > newest || (epoch == newest && records.End > r.journal.End) {
				r.journal = records
				newest = epoch
			}
			return err
		})
		if err := r.noteJournalDamage(cmp.Or(err, hiddenEnd(name, records))); err != nil {
			return err
		}
	}
	if newest < 0 { // no journal has an entry of the partition
		r.journal = journal.Records{}
	}
	return nil
}

// readJournal sets r.journal from the named journal.
func (r *repairPlan) readJournal(journals *ForeignJournals, named manifest.JournalReference, fence bool) error {
	err := journals.read(named.Name, fence, func(index *journal.Index) (err error) {
		r.journal, err = index.Read(named.Partition, int32(r.old.Epoch), r.old.FirstLocal())
		return err
	})
	return r.noteJournalDamage(cmp.Or(err, hiddenEnd(named.Name, r.journal)))
}

// hiddenEnd returns the damage of a journal that may have cost a partition its last records, or nil.
func hiddenEnd(name string, records journal.Records) error {
	if !records.EndUnknown {
		return nil
	}
	return journalDamage(name, records.Damage)
}

// noteJournalDamage makes a finding of damage, after which the end of the log is unknown. It
// returns any other error.
func (r *repairPlan) noteJournalDamage(err error) error {
	damage := (*logdir.CorruptionError)(nil)
	if !errors.As(err, &damage) {
		return err
	}
	r.damagedf(damage.Dir+"/"+damage.File, damage.Offset, "%s", damage.Cause)
	r.report.EndUnknown = true
	return nil
}

// damagedf adds a finding, unless it repeats the last one. position is a byte position in the file,
// or -1 for the whole file.
func (r *repairPlan) damagedf(file string, position int64, format string, values ...any) {
	finding := Finding{file, position, fmt.Sprintf(format, values...), true}
	if position < 0 && slices.Contains(r.report.Findings, finding) {
		return // the scans before and after the recovery point both report the whole file
	}
	if n := len(r.report.Findings); n == 0 || r.report.Findings[n-1] != finding {
		r.report.Findings = append(r.report.Findings, finding)
	}
}

// save plans to preserve damaged bytes beside the log. Takeover.repair writes the copy.
func (r *repairPlan) save(part FilePart) {
	r.saved = append(r.saved, part)
	r.report.Saved = append(r.report.Saved, SavedName(part.Name, part.Position))
}
