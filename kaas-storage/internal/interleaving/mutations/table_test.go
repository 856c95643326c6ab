package mutations

import "slices"

const (
	engine   = "kaas-storage/"
	journal  = "kaas-storage/internal/journal/"
	recovery = "kaas-storage/internal/recovery/"
)

var table = slices.Concat(creation, commits, overlap, buffers, unbinding, trimming, takeovers, sweeping, formats, mirrors, tiering, shareGroups, snapshots, lazyTakeovers, readers, clients)

func one(name, test, file, old, replacement string) mutation {
	return mutation{name: name, test: test, edits: []edit{{file, old, replacement}}}
}

var creation = []mutation{
	{name: "a journal appears before its claim", test: "TestJournalAppearsWithItsClaim", edits: []edit{
		{journal + "create.go", "prepare(parent, temporaryName(name))", "prepare(parent, name)"},
		{journal + "create.go", "parent.Rename(temporaryName(name), name)", "error(nil)"},
	}},
	one("the slots' journal lies outside of the cluster directory", "TestJournalMovesWithItsRoot",
		engine+"journals.go", `cmp.Or(root, ".")`, `cmp.Or(".", root)`),
	one("a journal is created on a volume that older releases accept", "TestJournalNeedsTheNewIdentityFile",
		engine+"journalset.go", "h.Volume.UpgradeIdentity()", "error(nil)").in(engine + "internal/enginetest"),
	one("binding does not check the partition's claim", "TestBindChecksThePartitionClaim",
		engine+"checkpointer.go", "c.p.claim.Check()", "error(nil)"),
}

var commits = []mutation{
	one("the journal is not synced", "TestAcknowledgedRecordsSurviveABlackout",
		journal+"writer.go", "w.current.Sync()", "error(nil)"),
	one("the name of a journal file is not synced", "TestAcknowledgedRecordsSurviveABlackout",
		journal+"writer.go", "return w.dir.Sync()", "return nil"),
	one("the journal's claim is not checked", "TestTakeoverFencesTheJournal/at_once",
		journal+"writer.go", "w.check()", "error(nil)"),
	one("a group is journaled after unflushed records", "TestMarkerCoversRecordsThatWereNotFlushed",
		engine+"commitplan.go", "!c.unsynced.unjournaled && ", ""),
	one("a group counts as written before it is copied", "TestAcks0BufferCanBeReused",
		engine+"commit.go", "	entry := journal.Entry{", "	g.written.reach(nil)\n	time.Sleep(time.Millisecond)\n	entry := journal.Entry{"),
	{name: "commits are acknowledged out of file order", test: "TestCommitsAreAcknowledgedInFileOrder", edits: []edit{
		{journal + "writer.go", "if err := w.commit(c); err != nil {", "if w.current != nil {\ngo w.commit(c)\n} else if err := w.commit(c); err != nil {"},
		{journal + "appendfile.go", "	f.size += int64(len(data))\n", ""},
		{journal + "appendfile.go", "if _, err := f.WriteAt(data, f.size)", "f.size += int64(len(data))\nif _, err := f.WriteAt(data, f.size-int64(len(data)))"},
	}},
	one("a journaled commit counts as synced", "TestCheckpointSyncsJournaledRecords",
		engine+"commit.go", "		// synced stays:", "		c.synced = g.end\n		// synced stays:"),
	one("a partition holds a permit while it waits for the journal", "TestWaitingForTheJournalHoldsNoPermit",
		engine+"commit.go", "stored.entry.Wait() == nil", "c.withPermit(c.newWatchdog(), stored.entry.Wait) == nil"),
	one("the journal has no deadline of its own", "TestHungJournalTimesOutBeforeThePartition",
		journal+"writer.go", "watchdog.Reset(w.options.Deadline)", ""),
	one("a failed journal ends the leadership", "TestFailedJournalEndsNoLeadership",
		engine+"commit.go", "stored.entry.Wait() == nil, nil", "stored.entry.Wait() == nil, stored.journal.Err()"),
}

var overlap = []mutation{
	one("commits are published as their checks return", "TestChecksFinishOutOfOrder/direct",
		engine+"committer.go", "c.inFlight[0].ended && ", "c.inFlight[len(c.inFlight)-1].ended && "),
	one("the journal acknowledges as its checks return", "TestChecksFinishOutOfOrder/two_partitions",
		journal+"writer.go", "previous.Wait()", "nil"),
	one("a check counts for all commits in flight", "TestCheckCoversNoLaterCommit/direct",
		engine+"committer.go", "c.inFlight[0].ended && ", ""),
	one("an overlapping commit of the journal does not wait for its check", "TestCheckCoversNoLaterCommit/two_partitions",
		journal+"writer.go", "return w.acknowledge(c, previous)", "close(c.durable); return w.check()"),
	one("a segment is written during its sync", "TestNothingIsWrittenDuringASync/direct",
		engine+"committer.go", "next := new(planned)", "c.writing = false\nnext := new(planned)"),
	one("a failed check fails only its own commit", "TestFailureEndsEveryCommitInFlight/second_check/direct",
		engine+"committer.go", "		c.fail(err)\n		return false\n", "		return false\n"),
	one("a failed check does not close the journal", "TestFailureEndsEveryCommitInFlight/first_check/journal",
		journal+"writer.go", "	err := w.check()\n", "	err := w.check()\n	err = nil\n"),
	one("a commit that the journal has failed is published", "TestFailureEndsEveryCommitInFlight/second_sync/journal",
		engine+"committer.go", " && !c.inFlight[0].repeat", ""),
	one("a roll does not wait for commits in flight", "TestCommitsDrain/before_a_roll",
		engine+"commitplan.go", "next.group.segment == last.group.segment && ", ""),
	one("a change of path does not wait for commits in flight", "TestCommitsDrain/before_the_direct_path",
		engine+"commitplan.go", " && next.kind == last.kind", ""),
	one("a new journal file does not wait for commits in flight", "TestCommitsDrain/before_a_new_journal_file",
		journal+"writer.go", " && w.awaitChecks(0) {", " {"),
	one("a group is journaled after one that the journal has refused", "TestJournalGetsNoGroupAfterARefusedOne",
		engine+"commitplan.go", "case last.repeat:", "case false:"),
	one("a full volume fails commits that are stored", "TestFullVolumeFailsNoCommitThatIsStored/direct",
		engine+"commitwrite.go", "c.confirming.Wait()", ""),
}

var unbinding = []mutation{
	one("an unbound partition commits to the journal", "TestUnboundPartitionDoesNotUseTheJournal/commit",
		engine+"journaling.go", "j.binding.Store(nil)", ""),
	one("an unbound partition checks the journal's claim", "TestUnboundPartitionDoesNotUseTheJournal/check",
		engine+"journaling.go", "j.binding.Store(nil)", ""),
	one("unbinding does not sync the segments", "TestUnbindSyncsTheSegments",
		engine+"journaling.go", "if err := j.p.checkpointer.checkpoint(ctx, func(m *manifest.Manifest) { m.Journal = next.reference(j.path) }); err != nil {",
		"m := j.p.checkpointer.manifest\nm.Journal = next.reference(j.path)\nif _, err := m.Write(j.p.dir); cmp.Or(err, j.p.claim.Check()) != nil {"),
	one("a move does not unbind", "TestPlannedChangesFenceNoJournal/move",
		engine+"move.go", "m.p.journaling.bind(serving, nil)", "error(nil)"),
	one("a handover does not unbind", "TestPlannedChangesFenceNoJournal/handover",
		engine+"leadership.go", "p.journaling.bind(ctx, nil)", "error(nil)"),
	one("a closed journal is removed with its entries", "TestEntriesOutliveTheirLeadership",
		engine+"journalset.go", "if j.Needed() {", "if false {"),
}

var trimming = []mutation{
	one("a file is trimmed before the segments are synced", "TestTrimWaitsForSegmentsAndTheirNames",
		journal+"trim.go", "w.syncSegments(file, unsynced)", ""),
	one("a file is trimmed before the segments' names are synced", "TestTrimWaitsForSegmentsAndTheirNames",
		engine+"commitwrite.go", "if directory {", "if directory && false {"),
	one("a segment with unsynced bytes is closed", "TestFailedWriteBackIsNoticed",
		engine+"commitwrite.go", "g.segment.Pinned = true\n\t\tpinned = true", ""),
	one("the journal has no size limit", "TestFullJournalCommitsDirectly",
		journal+"queue.go", " || w.size >= w.options.MaxBytes", ""),
	one("journaled bytes count once against free space", "TestJournaledBytesCountAgainstFreeSpace",
		engine+"internal/volume/space.go", "usage.Free - s.Journaled.Load()", "usage.Free"),
	one("the journal is not trimmed near the floor", "TestJournalIsEmptiedNearTheFloor",
		engine+"journalset.go", "current.Trim(!h.Volume.HasJournalSpace())", "current.Trim(false)"),
	one("commits are journaled near the floor", "TestJournalIsEmptiedNearTheFloor",
		engine+"commitplan.go", " && p.volume.HasJournalSpace()", ""),
}

// readBeforeFence indexes a journal first and fences it afterwards.
var readBeforeFence = []edit{
	{journal + "fence.go", "if err != nil || !open {", "if open || true {"},
	{recovery + "journals.go", "	fenced, closeFenced, err := f.fence(name)\n", `
		defer f.WithFenced(name, func(*journal.Fenced) error { return nil })
		parent, err := f.Volume.OpenDir(f.parentPath())
		if err != nil {
			return err
		}
		closeFenced := func() {}
		fenced, err := journal.Fence(parent, name, func(vfs.Dir, string) error { return nil })
`},
}

var takeovers = []mutation{
	{name: "the manifest is read before the claim is removed", test: "TestManifestIsReadAfterTheClaimIsRemoved", edits: []edit{
		{recovery + "takeover.go", "	names, err := t.Claim.FenceLowerEpochs()\n", "	_, early, _ := manifest.ReadHighest(dir)\n	names, err := t.Claim.FenceLowerEpochs()\n"},
		{recovery + "takeover.go", "	var journaled journal.Records\n", "	old = early\n	var journaled journal.Records\n"},
	}},
	{name: "the journal is not fenced", test: "TestTakeoverFencesTheJournal/at_once", edits: []edit{
		{journal + "fence.go", "removeClaim(dir, claimName)", "error(nil)"},
		readBeforeFence[0],
	}},
	one("the fence is not synced", "TestTakeoverFencesTheJournal/after_a_server_crash",
		journal+"fence.go", "err := dir.Sync()", "err := error(nil)"),
	one("the fence is not synced if the claim was gone", "TestFenceIsSyncedIfTheClaimWasGone",
		journal+"fence.go", "	for range fenceAttempts {\n", "	if files, open, err := Files(dir); !open {\nreturn files, err\n}\n	for range fenceAttempts {\n"),
	{name: "the journal is read before the fence", test: "TestOldLeaderWorksUntilTheFence/journals", edits: readBeforeFence},
	one("the cache decides where a journal ends", "TestJournalIsReadPastTheCache",
		journal+"index.go", "f.handle = vfs.Direct(file)", "f.handle = file"),
	one("the partition is not listed again", "TestOldLeaderWorksUntilTheFence/rolls",
		recovery+"takeover.go", "names, err = t.listAfterFence(dir)", "_, err = t.listAfterFence(dir)"),
	{name: "another takeover's fence after the listing counts", test: "TestListingOlderThanAnotherTakeoversFence", edits: []edit{
		{recovery + "takeover.go", "	var journaled journal.Records\n", "	fenced = t.journals.fencedJournals()\n	var journaled journal.Records\n"},
	}},
	{name: "the segments are scanned before the journal", test: "TestOldLeaderWorksUntilTheFence/trims", edits: []edit{
		{recovery + "takeover.go", "	if old.Journal != nil {\n", "	if false {\n"},
		{recovery + "takeover.go", "	if err := walk.finish(", "	if old.Journal != nil {\njournaled, _ = t.readJournal(dir, old)\n}\n	if err := walk.finish("},
	}},
	one("a replay does not skip what the segments have", "TestReplaySkipsWhatTheSegmentsHave",
		recovery+"tailwalk.go", "b.LastOffset() >= w.end", "b.LastOffset() >= 0"),
	one("a replay goes on after a gap", "TestReplayStopsAtAGap",
		recovery+"tailwalk.go", "	run, _ := reader.Run(w.end)\n", "	run := reader.Unread\n"),
	one("a replay takes entries of other epochs", "TestReplayIgnoresOtherEpochs",
		journal+"index.go", "at.epoch != epoch {", "false {"),
	one("a deletion does not fence the journal", "TestDeletionFencesTheJournal/readable_manifest",
		engine+"destroy.go", "case err == nil && m.Journal == nil:", "case err == nil:"),
	one("a deletion fences nothing without a manifest", "TestDeletionFencesTheJournal/unreadable_manifest",
		engine+"destroy.go", "return recovery.FenceJournals(root)", "return nil"),
}

var sweeping = []mutation{
	{name: "the sweeper reads before it fences", test: "TestSweeperFencesBeforeItReads", edits: readBeforeFence},
	one("the sweeper ignores manifests", "TestSweeperKeepsAJournalUntilEveryPartitionIsTaken",
		engine+"internal/manifest/manifest.go", "return m.Journal != nil && m.Journal.Name == journal", "return false"),
	one("the sweeper does not sync the manifest", "TestSweeperSyncsTheManifest",
		recovery+"journalsweep.go", "err := dir.Sync()", "err := error(nil)"),
	one("the sweeper ignores a takeover that is under way", "TestSweeperWaitsForATakeover/under_way",
		recovery+"journalsweep.go", "names.Highest <= m.Epoch", "true"),
	one("the sweeper trusts the name of a claim", "TestSweeperWaitsForATakeover/behind_a_claim_that_was_made_again",
		recovery+"journalsweep.go", "names.Highest <= m.Epoch", "names.Highest <= m.Epoch || slices.Contains(names.Claims, logdir.ClaimNumber(m.Epoch))"),
	one("the sweeper removes the files of an unfinished journal", "TestSweeperKeepsAJournalThatWasFinishedMeanwhile",
		recovery+"journalsweep.go", "remove = (*journal.Fenced).RemoveIfEmpty", ""),
}

func (m mutation) in(dir string) mutation {
	m.dir = dir
	return m
}

var formats = []mutation{
	one("moving the cluster directory fences no journal", "TestMoveKeepsTheLevelAndFencesJournals",
		engine+"clusterdir/move.go", "logtool.FenceJournals(m.from)", "logtool.FenceJournals(m.to)").in(engine + "clusterdir"),
	one("older releases accept the directory while the level is lowered", "TestVersionFollowsTheCeiling",
		engine+"clusterdir/identity.go", "case i.Format.Ceiling > BaseLevel:", "case i.Format.Target > BaseLevel:").in(engine + "clusterdir"),
	one("a broker starts beside others of a lower level", "TestStartBesideBrokersOfALowerLevelChangesNothing",
		"kaas-broker/internal/disk/stores/lock.go", "refuseOldFormat(clusterRoot)", "error(nil)").in("kaas-broker"),
}
