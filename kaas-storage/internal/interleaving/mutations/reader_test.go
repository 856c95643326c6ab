package mutations

const (
	reader   = engine + "internal/reader/"
	topicdir = engine + "topicdir/"
)

func readerRule(name, test, file, old, replacement string) mutation {
	return one("reader: "+name, test, reader+file, old, replacement).in(interleaving)
}

// readsUpTo makes a view count the next batch of the tail, if the condition holds for its manifest m.
func readsUpTo(condition string) string {
	return `case v.manifest != nil && func(m *manifest.Manifest) bool {
		size, err := logdir.SizeOf(dir, logdir.SegmentName{Base: m.RecoverySegment, Epoch: m.Epoch, Suffix: logdir.LogSuffix})
		if err == nil && size > m.Recovery.ValidBytes && ` + condition + ` {
			m.RecoveryPoint, m.Recovery.ValidBytes = m.RecoveryPoint+1, size
		}
		return false
	}(v.manifest):
	case v.manifest == nil:`
}

var readers = []mutation{
	readerRule("the tail is read", "TestReaderSchedules/unsynced_record", "view.go", "case v.manifest == nil:", readsUpTo("true")),
	readerRule("a takeover's copy is read", "TestReaderSchedules/copied_tail", "view.go", "case v.manifest == nil:", readsUpTo("m.Synced > m.RecoveryPoint")),
	readerRule("an end that falls is an error", "TestReaderSchedules/late_manifest", "run.go", "case from < bounds.Start:", "case from < bounds.Start || from > bounds.End:"),
	readerRule("a lower epoch above the end is a restore", "TestReaderSchedules/late_manifest", "reader.go",
		"epoch < last.epoch && last.offset < m.RecoveryPoint", "epoch < last.epoch"),
	readerRule("there is one listing", "TestWriterRollsAfterEachListing", "view.go",
		"v.names, err = logdir.List(v.dir)", "_, err = logdir.List(v.dir)").in(reader),
	readerRule("missing files are left out", "TestReaderPrograms/compaction", "run.go",
		"if c.at.Next < c.end && !s.Compacted() {", "if false {").and(reader+"view.go", "v.segments, err = manifest.Place", "v.segments, _ = manifest.Place"),
	readerRule("a removed file is damage", "TestReaderPrograms/compaction", "reader.go", "v.equals(failed)", "v.equals(failed) || true"),
	readerRule("a new view begins at the first offset", "TestReaderPrograms/surviving_record", "reader.go", "from, progressed = run.end, true", "progressed = true"),
	readerRule("a replaced manifest is the same view", "TestManifestIsReplacedAgainAndAgain", "view.go", "!v.replaced && ", "").in(reader),
	readerRule("deleted records are skipped", "TestReaderPrograms/deletion", "run.go",
		"	bounds := v.bounds()\n", "	bounds := v.bounds()\n	from = max(from, bounds.Start)\n"),
	readerRule("an open transaction is read", "TestReaderPrograms/transactions", "view.go", "min(b.End, max(first, b.Start)), true", "b.End, true"),
	readerRule("an aborted transaction is read", "TestReaderPrograms/transactions", "run.go", "if transactional {", "if transactional && false {"),
	readerRule("aborts come from a later view", "TestReaderPrograms/two_compactions", "run.go", "if transactional {", `if transactional {
		v := &view{dir: v.dir}
		if v.load(sameDir{dir: v.dir}, "") != nil || v.findSegments() != nil {
			return errors.New("changed")
		}`).and(reader+"run.go", "// errBreak means", `type sameDir struct {
			vfs.FS
			dir vfs.Dir
		}
		func (d sameDir) OpenDir(string) (vfs.Dir, error) { return d.dir, nil }
		// errBreak means`),
	readerRule("a damaged transaction index is empty", "TestDamagedTransactionIndexIsAnError", "run.go",
		"run.end); err != nil {", "run.end); err != nil && false {").in(reader),
	readerRule("segments are read through the cache", "TestReaderPrograms/stale_pages", "run.go", "logdir.OpenDirect(v.dir, ", "v.dir.Open("),
	readerRule("checksums are not verified", "TestEachDamagedByteIsLocated", "../segment/check.go", "!b.ValidCRC()", "false").in(reader),
	readerRule("offsets are not verified", "TestEachDamagedByteIsLocated", "../segment/check.go", "base < at.Next || skips || ", "skips && false || ").in(reader),
	readerRule("remote records are skipped", "TestRemoteRecordsAreAnError", "run.go", "case from < bounds.LocalStart:", "case false:").in(reader),
	readerRule("a restore goes unnoticed", "TestRestoreIsNoticed", "reader.go", "if epoch > last.epoch || ", "if ").in(reader),
	readerRule("a new log goes unnoticed", "TestNewLogOfTheSameNameIsNoticed", "reader.go", "m.LogID != *id {", "false {").in(reader),
	readerRule("the copy of a failed move is read", "TestReaderFollowsMoves", "../../topicdir/copies.go", "if highest > c.Of {", "if highest >= c.Of {").in(topicdir),
	readerRule("the source of a move is read", "TestReaderFollowsMoves", "../../topicdir/reader.go", "c.Of > newest.Of && ", "current == nil && ").in(topicdir),
}

// and adds an edit.
func (m mutation) and(file, old, replacement string) mutation {
	m.edits = append(m.edits, edit{file, old, replacement})
	return m
}
