package manifest

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// version is the version of the manifests that are written. Those of versions 1 to 3 only lack
// optional fields, so they need no reader of their own.
const version = 4

// maxManifest bounds what is read of a manifest: about 150 bytes for each live producer.
const maxManifest = 1 << 30

// ChainEntry names the files that one epoch contributed to the log: its segments with bases from
// First to LastSegment, and ValidBytes bytes of the last one. Anything that the epoch's writer left
// outside these bounds is garbage that is never read.
type ChainEntry struct {
	Epoch       logdir.Epoch `json:"epoch"`
	First       int64        `json:"first"`
	End         int64        `json:"end"` // exclusive
	LastSegment int64        `json:"lastSegment"`
	segment.IndexState
}

// Manifest is the authoritative state of one partition. The manifest of the highest epoch is
// current, whatever other files the directory has.
//
// Chain and the own epoch cover every offset from FirstLocal to RecoveryPoint, without a gap. All
// records below RecoveryPoint are synced. Later ones are the tail, which a takeover must verify. A
// leader writes only the manifest of its own epoch, so a fenced leader cannot change its
// successor's.
//
// Some fields were added without a new version. In their comments, "earlier releases" are those
// from before the field, which may still take the partition over.
type Manifest struct {
	Epoch    logdir.Epoch `json:"epoch"`
	LogStart int64        `json:"logStart"`
	// Chain holds the closed epochs, in order. The writer's own epoch is open and not in it: it
	// begins at OwnFirst and its segments are found by name, so that a roll writes no manifest.
	Chain    []ChainEntry `json:"chain"`
	OwnFirst int64        `json:"ownFirst"`
	// Compacted holds the files of compaction in order. Each replaces every other file that has an
	// offset in its range, of any epoch.
	Compacted []CompactedFile `json:"compacted,omitempty"`
	// Cleaned is the offset up to which compaction has seen every key; 0 without compacted files.
	Cleaned int64 `json:"cleaned,omitempty"`
	// RecoveryPoint is the offset from which a takeover scans. The records below it and their index
	// entries are synced.
	//
	// RecoverySegment is the base offset of the own epoch's last segment with batches below that
	// point, or OwnFirst if there is none. The point lies at byte Recovery.ValidBytes of that
	// segment.
	RecoveryPoint   int64              `json:"recoveryPoint"`
	RecoverySegment int64              `json:"recoverySegment"`
	Recovery        segment.IndexState `json:"recovery"`
	// Synced is an offset up to which the tail is known to be durable, such as the end of the
	// takeover's copy. A log that ends before it is damaged, not torn. Earlier releases ignore it.
	Synced int64 `json:"synced,omitempty"`
	// TailEpochs has the leader epoch of every offset from the recovery point on, if those are known; see
	// SetTailEpochs. Earlier releases ignore it, and drop it with their first manifest.
	TailEpochs LeaderEpochs `json:"tailEpochs,omitempty"`
	// Aborted has the length and checksum of each transaction index. Earlier releases ignore it.
	Aborted segment.AbortedSums `json:"abortedSums,omitzero"`
	// Modified has the time of the last append, in ms since 1970, by the name of a log file.
	// Retention judges a file without timestamps by its modification time, which a copy loses. So a
	// move to another volume, or a snapshot, lists such files here.
	Modified     map[string]int64     `json:"modified,omitempty"`
	LeaderEpochs LeaderEpochs         `json:"leaderEpochs"` // up to the recovery point
	Producers    []producers.Producer `json:"producers"`    // at the recovery point
	// Journal is set while the partition is bound: records of this epoch may be durable only there.
	Journal *JournalReference `json:"journal,omitempty"`
	// Mirror is the state at the recovery point. Earlier releases ignore it after a promotion.
	Mirror Mirror `json:"mirror,omitzero"`
	// Remote is set from before the first upload until the store has nothing left to delete.
	// Manifests share it, so it is replaced and never changed.
	Remote *RemoteState `json:"remote,omitempty"`
	// Damaged is the known damage by ascending end. Earlier releases ignore it, and drop it with their
	// first manifest. Manifests share it, so it is replaced and never changed.
	Damaged []Damage `json:"damaged,omitempty"`
	// LogID tells a log that OpenLog has created from an earlier one at its path. A broker's partitions
	// have their topic's id in the path instead. Earlier releases ignore and drop it.
	LogID string `json:"logId,omitempty"`
	// Segments has the length and the times of each segment below the recovery point, so that a
	// takeover need not measure the files. It does not decide which files count. Earlier releases
	// ignore it, and drop it with their first manifest, so it is never stale.
	Segments segment.Table `json:"segments,omitempty"`
}

// JournalReference names a journal, and the path by which its entries name this partition.
type JournalReference struct {
	Name      string `json:"name"`
	Partition string `json:"partition"`
}

// NamesJournal reports whether the partition is bound to that journal.
func (m *Manifest) NamesJournal(journal string) bool {
	return m.Journal != nil && m.Journal.Name == journal
}

// Encode returns the contents of the manifest's file.
func (m *Manifest) Encode() ([]byte, error) {
	body, err := m.marshal()
	if err != nil {
		return nil, fmt.Errorf("encode manifest: %w", err)
	}
	return seal(body), nil
}

// Decode is the inverse of Encode. It checks the version, the checksum and the fields.
func Decode(data []byte) (*Manifest, error) {
	e, err := unseal(data)
	if err != nil {
		return nil, fmt.Errorf("not a manifest: %w", err)
	}
	if e.Version > version {
		return nil, fmt.Errorf("manifest version %d, this software knows up to %d: %w", e.Version, version, logdir.ErrFutureVersion)
	}
	if e.Version < 1 {
		return nil, fmt.Errorf("manifest version %d", e.Version)
	}
	if sum := checksum(e.Body); sum != e.Checksum {
		return nil, fmt.Errorf("checksum %s, contents have %s", e.Checksum, sum)
	}
	m, err := unmarshal(e.Body)
	if err != nil {
		return nil, fmt.Errorf("manifest body: %w", err)
	}
	// v0.0.6 and earlier left an epoch without records in the manifests of remote objects.
	m.LeaderEpochs = m.LeaderEpochs.withoutEmpty()
	return m, m.Validate()
}

// Validate refuses values that no writer produces, so that later code need not check them again.
func (m *Manifest) Validate() error {
	if m.Epoch < 0 || m.LogStart < 0 || m.OwnFirst < 0 || !m.Recovery.Possible() {
		return errors.New("negative field")
	}
	if m.RecoveryPoint < m.OwnFirst || m.RecoveryPoint < m.LogStart {
		return fmt.Errorf("recovery point %d below own first offset %d or log start %d", m.RecoveryPoint, m.OwnFirst, m.LogStart)
	}
	if m.RecoverySegment < m.OwnFirst || m.RecoverySegment > m.RecoveryPoint {
		return fmt.Errorf("recovery segment %d is not in [%d, %d]", m.RecoverySegment, m.OwnFirst, m.RecoveryPoint)
	}
	if j := m.Journal; j != nil && (!journal.ValidName(j.Name) || j.Partition == "") {
		return fmt.Errorf("impossible journal %q for partition %q", j.Name, j.Partition)
	}
	if !m.Mirror.possible() {
		return errors.New("impossible mirror state")
	}
	if !m.Tiers().possible(m.RecoveryPoint) {
		return errors.New("impossible remote state")
	}
	if !m.LeaderEpochs.ascending() || !m.TailEpochs.ascending() {
		return errors.New("leader epochs are out of order")
	}
	if err := m.validateTransactions(); err != nil {
		return err
	}
	if err := m.validateChain(); err != nil {
		return err
	}
	return m.validateCompacted()
}

// validateChain requires the closed epochs to cover every offset from FirstLocal to OwnFirst. A gap
// would read as an empty log. The oldest epoch may begin below FirstLocal, and each later one must
// begin exactly where the one before it ends.
func (m *Manifest) validateChain() error {
	next, lastEpoch := m.FirstLocal(), logdir.NoEpoch
	for i, c := range m.Chain {
		epochInOrder := lastEpoch < c.Epoch && c.Epoch < m.Epoch
		offsetsInOrder := 0 <= c.First && c.First <= c.LastSegment && c.LastSegment < c.End
		if !epochInOrder || !offsetsInOrder || c.ValidBytes <= 0 || !c.Possible() {
			return fmt.Errorf("impossible chain entry of epoch %d", c.Epoch)
		}
		if c.First > next || (i > 0 && c.First < next) {
			return fmt.Errorf("chain does not go on at offset %d, but at %d", next, c.First)
		}
		next = c.End
		lastEpoch = c.Epoch
	}
	if m.OwnFirst > next || (len(m.Chain) > 0 && m.OwnFirst < next) {
		return fmt.Errorf("chain ends at %d, own epoch begins at %d", next, m.OwnFirst)
	}
	return nil
}

// validateTransactions requires each open transaction to begin at a distinct offset below the
// recovery point. A Start or a Marker of -1 stands for none.
func (m *Manifest) validateTransactions() error {
	starts := make(map[int64]bool)
	for _, p := range m.Producers {
		state := p.TransactionState()
		if state.Start < -1 || state.Start >= m.RecoveryPoint || state.Marker < -1 || starts[state.Start] {
			return fmt.Errorf("impossible transaction of producer %d", p.ID)
		}
		if state.Start >= 0 {
			starts[state.Start] = true
		}
	}
	return nil
}

// PruneFiles forgets what the log no longer needs: the epochs, compacted files and rows that end at
// or below the local start, the runs that end at or below the log start, and the epochs of which
// compaction has replaced all files. It removes no file.
func (m *Manifest) PruneFiles() {
	m.PruneRuns()
	m.pruneCompacted()
	m.Chain = slices.DeleteFunc(m.Chain, func(c ChainEntry) bool { return c.End <= m.FirstLocal() })
	if len(m.Chain) == 0 {
		m.Chain = nil
	}
	m.mergeCompactedEpochs()
	m.Segments = m.Segments.From(m.FirstLocal())
	if m.RecoveryPoint <= m.FirstLocal() {
		m.Segments = nil
	}
}

// Write durably replaces the manifest of m's epoch, with one rename. It needs no fence: no other
// leader ever has that epoch, and a successor's manifest has a higher one.
func (m *Manifest) Write(dir vfs.Dir) (int, error) {
	data, err := m.Encode()
	if err != nil {
		return 0, err
	}
	if err := vfs.WriteFileAtomic(dir, logdir.ManifestName(m.Epoch), data); err != nil {
		return 0, &logdir.StorageError{Op: "write manifest", Path: dir.Path(), Err: err}
	}
	return len(data), nil
}

// Read reads one epoch's manifest. An unreadable one is an error: to fall back to an older
// manifest would be to guess, and could bring back records that a reader has seen replaced.
func Read(dir vfs.Dir, e logdir.Epoch) (*Manifest, error) {
	return ReadIf(dir, e, func(int) error { return nil })
}

// ReadIf is Read, and first tells admit about how many producers a file of that size can have. It
// returns the error of admit.
func ReadIf(dir vfs.Dir, e logdir.Epoch, admit func(producers int) error) (*Manifest, error) {
	name := logdir.ManifestName(e)
	var refusal error
	data, err := vfs.ReadFileIf(dir, name, func(size int64) error {
		if size > maxManifest {
			return fmt.Errorf("%s: %w", name, vfs.ErrLimit)
		}
		refusal = admit(int(size / producerBytes))
		return refusal
	})
	if refusal != nil {
		return nil, refusal
	}
	if err != nil {
		return nil, &logdir.StorageError{Op: "read manifest", Path: dir.Path(), Err: err}
	}
	return decodeFile(dir, e, data)
}

// decodeFile is Decode with the errors of Read.
func decodeFile(dir vfs.Dir, e logdir.Epoch, data []byte) (*Manifest, error) {
	name := logdir.ManifestName(e)
	m, err := Decode(data)
	switch {
	case errors.Is(err, logdir.ErrFutureVersion):
		return nil, fmt.Errorf("%s/%s: %w", dir.Path(), name, err)
	case err != nil:
		return nil, &logdir.CorruptionError{Dir: dir.Path(), File: name, Offset: -1, Cause: err.Error()}
	case m.Epoch != e:
		return nil, &logdir.CorruptionError{Dir: dir.Path(), File: name, Offset: -1, Cause: fmt.Sprintf("holds epoch %d", m.Epoch)}
	}
	return m, nil
}

// Init writes the first manifest, unless dir has one; see storage.InitPartition.
func Init(dir vfs.Dir, first *Manifest) error {
	names, err := logdir.List(dir)
	if err != nil {
		return err
	}
	switch highest := names.HighestClaim(); {
	case highest == logdir.ClaimDeleted:
		return fmt.Errorf("prepare %s: %w", dir.Path(), logdir.ErrDeleted)
	case len(names.Manifests) > 0:
		return nil
	case names.Highest > logdir.NoEpoch:
		// A name with an epoch shows that the partition has had a leader, and thus a manifest. A
		// new one would present the log as empty.
		return fmt.Errorf("%s: %w", dir.Path(), logdir.ErrLostManifest)
	}
	return first.WriteFirst(dir)
}

// WriteFirst is Write for a new partition. Another process may create the same partition, and its
// first leader may then remove this call's temporary file as garbage. That is no error, as long as
// the directory has a manifest and is not being deleted.
func (m *Manifest) WriteFirst(dir vfs.Dir) error {
	_, err := m.Write(dir)
	if logdir.IsGone(err) {
		if names, listErr := logdir.List(dir); listErr == nil && len(names.Manifests) > 0 && names.HighestClaim() != logdir.ClaimDeleted {
			return nil // that leader has synced the directory
		}
	}
	return err
}

// ReadHighest lists dir, and reads the manifest of the highest epoch. The manifest is nil if the
// listing has none.
func ReadHighest(dir vfs.Dir) (*logdir.Listing, *Manifest, error) { return readHighest(dir, Read) }

func readHighest(dir vfs.Dir, read func(vfs.Dir, logdir.Epoch) (*Manifest, error)) (*logdir.Listing, *Manifest, error) {
	names, err := logdir.List(dir)
	if err != nil || len(names.Manifests) == 0 {
		return names, nil, err
	}
	m, err := read(dir, names.Manifests[len(names.Manifests)-1])
	return names, m, err
}

// Successor returns the first manifest of a new leader. The old epoch ends at its recovery point,
// and the new one begins there, with the takeover's copy of the tail. An old epoch without a batch
// below that point gets no entry, so a crash loop does not grow the chain. Journal, Synced and
// TailEpochs describe only the old epoch, and are not inherited.
func Successor(old *Manifest, epoch logdir.Epoch) *Manifest {
	m := &Manifest{
		Epoch:           epoch,
		LogStart:        old.LogStart,
		Chain:           slices.Clone(old.Chain),
		OwnFirst:        old.RecoveryPoint,
		RecoveryPoint:   old.RecoveryPoint,
		RecoverySegment: old.RecoveryPoint,
		LeaderEpochs:    slices.Clone(old.LeaderEpochs),
		Producers:       old.Producers,
		Compacted:       slices.Clone(old.Compacted),
		Cleaned:         old.Cleaned,
		Modified:        old.Modified,
		Aborted:         old.Aborted,
		Mirror:          old.Mirror,
		Remote:          old.Remote,
		Damaged:         old.inheritedDamage(),
		LogID:           old.LogID,
		Segments:        old.Segments,
	}
	if last, found := old.LastSegment(); found && old.RecoveryPoint > old.FirstLocal() {
		m.Chain = append(m.Chain, ChainEntry{Epoch: old.Epoch, First: old.OwnFirst, End: old.RecoveryPoint, LastSegment: last, IndexState: old.Recovery})
	}
	m.PruneFiles()
	return m
}

// LastSegment returns RecoverySegment, and whether the own epoch has any batch below the recovery
// point.
func (m *Manifest) LastSegment() (int64, bool) {
	return m.RecoverySegment, m.RecoveryPoint > m.OwnFirst
}

// InitEmpty is Init for a directory that the caller's own Mkdir has made. It saves the listing by
// which Init makes sure that the directory has had no leader, because that Mkdir proves the same. It
// also succeeds if another caller has initialized the partition meanwhile, and the first leader has
// removed this caller's temporary file as garbage.
func InitEmpty(dir vfs.Dir, floor logdir.Epoch) error {
	return (&Manifest{Epoch: floor}).WriteFirst(dir)
}
