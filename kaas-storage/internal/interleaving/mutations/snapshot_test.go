package mutations

func snapshotRule(name, test, file, old, replacement string) mutation {
	return one("snapshots: "+name, test, engine+file, old, replacement).in(interleaving)
}

var snapshots = []mutation{
	snapshotRule("appends pass the freeze", "TestBarrierOfTwoEngines", "snapshotgate.go", "if gate == nil {", "if gate == nil || p.err == nil {"),
	snapshotRule("maintenance passes the freeze", "TestBarrierOfTwoEngines", "snapshotgate.go", "case gate != nil:", "case gate != nil && due != nil:"),
	snapshotRule("an expired freeze counts", "TestBarrierOfTwoEngines", "snapshot.go", "s.drop(ErrHoldExpired, snapshotFrozen)", "_ = s.Release()"),
	snapshotRule("an append precedes the note", "TestSnapshotSchedules", "snapshotgate.go", "passLocked(!p.paused)", "passLocked(false)"),
	snapshotRule("maintenance precedes the link", "TestSnapshotSchedules", "snapshotgate.go", "case due != nil:", "case due != nil && gate != nil:"),
	snapshotRule("a growing segment is linked", "TestSnapshotSchedules", "snapshotgate.go", "n.grows = !last.Sealed", "n.grows = false"),
	snapshotRule("the live recovery point stays", "TestSnapshotSchedules", "snapshotlink.go", "RecoveryPoint < note.end", "RecoveryPoint < note.end && note.grows"),
	snapshotRule("the claim is not checked", "TestSnapshotPrograms/empty_log", "snapshotlink.go", "return l.p.claim.Check()", "return nil"),
	snapshotRule("the links are not synced", "TestSnapshotSchedules", "snapshotlink.go", "l.dir.Sync()", "error(nil)"),
	snapshotRule("copies are not synced", "TestSnapshotSchedules", "snapshotlink.go", "err = file.Sync()", "err = nil"),
	snapshotRule("later aborts count", "TestSnapshotHasTheStateOfItsInstant", "snapshotlink.go", "maps.Copy(m.Aborted, n.aborted)",
		"maps.Copy(m.Aborted, segment.AbortedSums{}.Add(l.segments, n.end))").in(enginetest),
	snapshotRule("a takeover truncates a link", "TestTakeoverTruncatesNoLink", "snapshotlink.go", "RecoveryPoint < note.end", "RecoveryPoint < 0").in(enginetest),
}
